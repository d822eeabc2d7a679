/** Tests the log lines of snapshot transfers. */
import { foundingConfiguration } from "@raftarium/node";
import { expect, test } from "vitest";
import { SnapshotLog } from "./snapshot-log.ts";

test("each transfer logs its start once, and then its end or its interruption", () => {
  const lines: unknown[][] = [];
  const record = (...line: unknown[]): void => void lines.push(line);
  const log = new SnapshotLog({ info: record, warn: record });
  const send = (index: number, offset: number): void => {
    const snapshot = {
      index,
      term: 1,
      configuration: foundingConfiguration([]),
      configurationIndex: 0,
    };
    const chunk = { snapshot, offset, data: new Uint8Array(4), done: false };
    log.observe("sending", 2, { type: "install-snapshot", term: 1, ...chunk });
  };
  for (const offset of [0, 0, 4]) send(7, offset);
  log.tick(100);
  const response = { term: 1, snapshotIndex: 7, nextOffset: 8, done: true };
  log.observe("receiving", 2, { type: "install-snapshot-response", ...response });
  send(7, 4);
  send(9, 0);
  log.tick(60_000);
  expect(lines).toMatchObject([
    [{ peerId: 2, snapshotIndex: 7 }, "started sending a snapshot"],
    [{ bytes: 8, durationMs: 100 }, "finished sending a snapshot"],
    [{ snapshotIndex: 9 }, "started sending a snapshot"],
    [{ snapshotIndex: 9, bytes: 4 }, "stopped sending an incomplete snapshot"],
  ]);
});
