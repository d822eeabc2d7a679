/** Tests the scheduled compactions of a quiet cluster. */
import { bytesOf, createKv, encodePut } from "@raftarium/kv";
import { expect, test } from "vitest";
import { startRetention } from "./auto-compaction.ts";

const PERIODIC = { historyMsMin: 20_000, retainedRevisions: 0 };

test.each([
  [
    "compacts once the retention has passed",
    "leader",
    PERIODIC,
    2,
    [{ atMs: 20_000, revision: 3 }],
  ],
  [
    "keeps a number of revisions",
    "leader",
    { historyMsMin: 0, retainedRevisions: 4 },
    5,
    [{ atMs: 0, revision: 2 }],
  ],
  ["writes nothing to an empty store", "leader", PERIODIC, 0, []],
  ["writes nothing without a configured retention", "leader", { historyMsMin: 20_000 }, 2, []],
  ["writes nothing as a follower", "follower", PERIODIC, 2, []],
])("a quiet node %s", (_, role, settings, putCount, expected) => {
  const machine = createKv();
  for (let index = 1; index <= putCount; index += 1)
    machine.apply(encodePut(bytesOf("a"), bytesOf("1")), index);
  let atMs = 0;
  const compactions: object[] = [];
  const listeners: (() => void)[] = [];
  const node = {
    basicStatus: () => ({ role }),
    propose(command: Uint8Array, done: () => void): void {
      machine.apply(command, putCount + 1);
      compactions.push({ atMs, revision: machine.stats().compactedRevision });
      done();
    },
  };
  const onTimeAdvance = (listener: () => void) => listeners.push(listener);
  const host = { ...settings, clusterMs: () => atMs, onTimeAdvance };
  startRetention({ host, hosted: { node, machine } } as never);
  for (; atMs < 100_000; atMs += 100) listeners[0]!();
  expect(compactions).toEqual(expected);
});
