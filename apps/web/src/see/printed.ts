/** What a program printed: a file, a text, or addresses that go on sending. It can be read again and again. */
import type { Reader } from "@raftarium/any-raft";
import { encodingOf } from "@raftarium/protocol/file-text";
import { unpacked } from "@raftarium/recording/gzip";

export interface Printed {
  /** How people call it: "run.log". */
  readonly name: string;
  /** Where others find it; none: it is a file. */
  readonly addresses: readonly string[];
  /** Mostly one, or one a node; each call begins at its beginning. */
  readonly parts: readonly ((signal: AbortSignal) => Promise<ReadableStream<Uint8Array>>)[];
}

export function printedFile(file: Blob, name: string): Printed {
  return { name, addresses: [], parts: [() => unpacked(file)] };
}

async function fetched(address: string, signal: AbortSignal): Promise<ReadableStream<Uint8Array>> {
  const response = await fetch(address, { signal });
  if (response.ok && response.body !== null) return response.body;
  throw new Error(
    `expected what a program printed at ${address}, got status ${response.status}: ` +
      "has 'raftarium see' ended?",
  );
}

export function printedAt(addresses: readonly string[]): Printed {
  const parts = addresses.map((address) => (signal: AbortSignal) => fetched(address, signal));
  return { name: "", addresses, parts };
}

/** A text, a piece after the other; null: it is over. */
function piecesOf(open: Printed["parts"][number], signal: AbortSignal) {
  let decoder: TextDecoder | null = null;
  let reading: ReadableStreamDefaultReader<Uint8Array> | null = null;
  return async (): Promise<string | null> => {
    reading ??= (await open(signal)).getReader();
    const { done, value } = await reading.read();
    signal.throwIfAborted();
    if (done) return null;
    decoder ??= new TextDecoder(encodingOf(value));
    return decoder.decode(value, { stream: true });
  };
}

/**
 * Gives it to a reader, each text as far as it is needed.
 *
 * @param taken called after each piece; the next one comes once that is done.
 */
export async function readPrinted(
  printed: Printed,
  reader: Reader,
  signal: AbortSignal,
  taken: () => Promise<void> | void,
): Promise<void> {
  const texts = printed.parts.map((part) => piecesOf(part, signal));
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
    const piece = await texts[source]?.();
    if (piece === undefined || piece === null) reader.end(source);
    else reader.read(piece, source);
    await taken();
  }
}
