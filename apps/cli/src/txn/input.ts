/**
 * Reads a transaction in the format of `etcdctl txn`: three sections, each terminated by an empty
 * line.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { CompareSchema, RequestOpSchema } from "@raftarium/protocol/etcd";
import type { CliIo } from "../io.ts";
import { utf8Of } from "../text.ts";
import { parseCompare, parseOperation } from "./parser.ts";
import { TxnSyntaxError } from "./tokenizer.ts";

/** The time for which an open pipe is given to deliver input that is not expected. */
const INPUT_WAIT_MS = 250;
const LINE_FEED = 0x0a;

export interface Transaction {
  readonly compare: MessageInitShape<typeof CompareSchema>[];
  readonly success: MessageInitShape<typeof RequestOpSchema>[];
  readonly failure: MessageInitShape<typeof RequestOpSchema>[];
}

const HEADINGS = [
  "compares:",
  "success requests (get, put, del):",
  "failure requests (get, put, del):",
] as const;

/**
 * Matches the lines to skip: comments, and the prompts that etcdctl prints and its manual shows.
 */
const IGNORED_LINE = /^(#|compares:$|(success|failure) requests \(.*\):$)/;

/**
 * Reads lines until the third section ends, or the user of a terminal ends the input. Without a prompt,
 * it then waits briefly for further lines, which would be lost.
 *
 * @param prompt is called with the heading of the next section, or is null without prompts
 * @throws TxnSyntaxError as soon as an invalid line is read
 */
export async function readTransaction(
  io: Pick<CliIo, "readLines" | "inputTerminal">,
  prompt: ((heading: string) => void) | null,
): Promise<Transaction> {
  const transaction: Transaction = { compare: [], success: [], failure: [] };
  const sectionParsers = [
    (line: string) => transaction.compare.push(parseCompare(line)),
    (line: string) => transaction.success.push(parseOperation(line)),
    (line: string) => transaction.failure.push(parseOperation(line)),
  ];
  const stop = new AbortController();
  let section = 0;
  prompt?.(HEADINGS[0]);
  for await (const line of io.readLines(stop.signal)) {
    const content = utf8Of(line)?.trim();
    if (content === undefined)
      throw new TxnSyntaxError(
        'expected UTF-8, got other bytes; escape them, as in put name "caf\\xe9"',
      );
    if (IGNORED_LINE.test(content)) continue;
    if (content !== "") {
      const parse = sectionParsers[section];
      if (parse === undefined)
        throw new TxnSyntaxError(
          `expected nothing after the third empty line, got '${content}'; separate the sections by one empty line`,
        );
      parse(content);
      continue;
    }
    // Blanks without a line break may be the indentation of a request that was cut off.
    if (line.at(-1) !== LINE_FEED) break;
    section += 1;
    const heading = HEADINGS[section];
    if (heading !== undefined) prompt?.(heading);
    else if (prompt !== null) break;
    // A program may keep the pipe open while it waits for the result.
    else if (section === HEADINGS.length) setTimeout(() => stop.abort(), INPUT_WAIT_MS).unref();
  }
  if (Object.values(transaction).every((requests) => requests.length === 0)) {
    throw new TxnSyntaxError(
      "expected conditions, success requests and failure requests on standard input, separated by " +
        "empty lines; got nothing (or use --if, --then and --else)",
    );
  }
  if (section < HEADINGS.length && !io.inputTerminal) {
    throw new TxnSyntaxError(
      `expected an empty line after each of the three sections, got ${section}, so the input may have been cut off; ` +
        String.raw`end it as in: printf 'CONDITION\n\nSUCCESS\n\nFAILURE\n\n', or 'CONDITION\n\nSUCCESS\n\n\n'`,
    );
  }
  return transaction;
}
