/**
 * Reads a transaction in the format of `etcdctl txn`: three sections, each terminated by an empty
 * line.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { CompareSchema, RequestOpSchema } from "@raftarium/protocol/etcd";
import { parseCompare, parseOperation } from "./parser.ts";
import { TxnSyntaxError } from "./tokenizer.ts";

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
 * Reads lines until the third section or the input ends.
 *
 * @param prompt is called with the heading of the next section
 * @throws TxnSyntaxError as soon as an invalid line is read
 */
export async function readTransaction(
  lines: AsyncIterable<string>,
  prompt: (heading: string) => void,
): Promise<Transaction> {
  const transaction: Transaction = { compare: [], success: [], failure: [] };
  const sectionParsers = [
    (line: string) => transaction.compare.push(parseCompare(line)),
    (line: string) => transaction.success.push(parseOperation(line)),
    (line: string) => transaction.failure.push(parseOperation(line)),
  ];
  let section = 0;
  prompt(HEADINGS[0]);
  for await (const line of lines) {
    const content = line.trim();
    if (IGNORED_LINE.test(content)) continue;
    if (content !== "") {
      sectionParsers[section]!(content);
      continue;
    }
    section += 1;
    const heading = HEADINGS[section];
    if (heading === undefined) break;
    prompt(heading);
  }
  if (Object.values(transaction).every((requests) => requests.length === 0)) {
    throw new TxnSyntaxError(
      "expected conditions, success requests and failure requests on standard input, separated by " +
        "empty lines; got nothing (or use --if, --then and --else)",
    );
  }
  return transaction;
}
