/** Tests which keys a read is reported to have returned. */
import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import type { ClientEvent } from "@raftarium/observer";
import {
  RangeRequestSchema,
  RangeRequest_SortOrder,
  RangeResponseSchema,
} from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import type { ClientConnection } from "./connection.ts";
import { reportRead, summarizeDecodedRange, summarizeEncodedRange } from "./reads.ts";
import { ClientReporter } from "./reporter.ts";

type Case = [
  string,
  MessageInitShape<typeof RangeRequestSchema>,
  string[],
  [string, string] | null,
];

test.each<Case>([
  ["a count", { countOnly: true }, [], null],
  ["the keys without values", { keysOnly: true }, ["b", "c", "d"], ["a", "z"]],
  ["the first page", { limit: 2n }, ["b", "c"], ["a", "c\0"]],
  ["the last key", { limit: 1n, sortOrder: RangeRequest_SortOrder.DESCEND }, ["d"], ["d", "d\0"]],
  ["a filter that matches nothing", { minModRevision: 9n }, [], null],
])("a read of %s covers only what it returned", (_title, options, keys, expected) => {
  const request = create(RangeRequestSchema, options);
  Object.assign(request, { key: Buffer.from("a"), rangeEnd: Buffer.from("z") });
  const kvs = keys.map((key) => ({ key: Buffer.from(key), modRevision: 2n }));
  const response = create(RangeResponseSchema, {
    header: { revision: 5n },
    kvs,
    count: 3n,
    more: request.limit > 0n,
  });
  const events: ClientEvent[] = [];
  const reporter = new ClientReporter((event) => events.push(event));
  const connection = { whenDelivered: (report) => report() } as ClientConnection;
  reportRead(
    { connection, reporter },
    request,
    summarizeEncodedRange(toBinary(RangeResponseSchema, response), request),
  );
  reportRead({ connection, reporter }, request, summarizeDecodedRange(response, 0));
  const returned = expected && { returned: { key: expected[0], rangeEnd: expected[1] } };
  const range = { key: "a", rangeEnd: "z" };
  const read = {
    kind: "read",
    range,
    revision: 5,
    serializable: false,
    partial: true,
    ...returned,
  };
  expect(events).toEqual([read, read]);
});
