import { shown, visible } from "@raftarium/bytes";

/**
 * Goes on when output can't be written: the terminal was closed, or the disk with the log is full.
 */
export function outliveOutput(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
}

const KEPT = "\n\t";

/**
 * Writes lines for people. Users' text in them, such as a name in a file, can't steer the terminal, nor
 * whoever shows a log.
 */
export function say(stream: NodeJS.WriteStream, text: string): void {
  stream.write(`${printed(text, stream)}\n`);
}

/** The same text as `say` writes it. */
export function printed(text: string, stream: { readonly isTTY?: boolean }): string {
  return stream.isTTY === true ? shown(text, KEPT) : visible(text, KEPT);
}

/** For commander's `configureOutput`: what it complains of repeats what was typed. */
export const saidErrors = { writeErr: (text: string) => say(process.stderr, text.trimEnd()) };
