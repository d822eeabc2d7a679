/** Tests which logs and snapshots a definition and a byte-level state machine accept. */
import type { RecoveredState } from "@raftarium/raft";
import { expect, test } from "vitest";
import { BATCH_TYPE, toCommandNumber } from "./base/batch-format.ts";
import {
  EMPTY_CHECKPOINT,
  checkpointEntry,
  timestampedEntry,
  versionSwitchEntry,
} from "./base/entries.ts";
import { INITIAL_REPLICA_STATE } from "./base/snapshot-header.ts";
import { WriterCheck } from "./writer-check.ts";

const ENTRIES: Record<string, Uint8Array> = {
  v4: versionSwitchEntry({ clusterVersion: 4, version: 1 }, 9, 0),
  v5: versionSwitchEntry({ clusterVersion: 5, version: 1 }, 9, 0),
  command: timestampedEntry(1, Uint8Array.of(1)),
  checkpoint: checkpointEntry(EMPTY_CHECKPOINT),
  /** Confirms the outcome of the third entry of a log without a snapshot. */
  confirmation: checkpointEntry({ ...EMPTY_CHECKPOINT, firstIndex: 3, checksums: [7] }),
  batch: Uint8Array.of(0, BATCH_TYPE, ...new Uint8Array(64)),
};

const SNAPSHOT_INDEX = 10;
/** The cluster version, the command number and the stored hash of each snapshot. */
const SNAPSHOTS = {
  "version 4": [4, 0, 7],
  "definition of version 4": [4, 0, 0],
  wrapper: [5, 0, 7],
  "restored wrapper": [5, SNAPSHOT_INDEX, 7],
  definition: [5, 500, 0],
  backup: [5, SNAPSHOT_INDEX, 0],
} as const;

test.for([
  [null, "v5 checkpoint", "both"],
  [null, "v5 command", "byte-level"],
  [null, "v5 checkpoint batch", "definition"],
  [null, "v4 command checkpoint command", "both"],
  [null, "v4 checkpoint command v5 command checkpoint", "both"],
  [null, "v4 command v5 checkpoint command", "byte-level"],
  [null, "v5 command checkpoint batch", "definition"],
  ["version 4", "checkpoint command", "both"],
  [null, "v4 v5 command confirmation", "byte-level"],
  [null, "v4 command v5 command confirmation", "both"],
  ["version 4", "v5 command", "byte-level"],
  ["version 4", "command v5 checkpoint", "both"],
  ["version 4", "v5 command checkpoint batch", "definition"],
  ["definition of version 4", "v5 command", "both"],
  ["wrapper", "checkpoint", "byte-level"],
  ["wrapper", "checkpoint batch", "definition"],
  ["restored wrapper", "command checkpoint", "byte-level"],
  ["definition", "command checkpoint", "definition"],
  ["definition", "checkpoint command", "byte-level"],
  ["backup", "checkpoint", "both"],
  ["backup", "checkpoint command", "byte-level"],
] as const)("the snapshot %s with the log '%s' opens for %s", ([name, log, expected]) => {
  const open = (isDefined: boolean) => (): void => {
    const check = new WriterCheck(isDefined);
    const index = name === null ? 0 : SNAPSHOT_INDEX;
    const entries = log
      .split(" ")
      .map((each, at) => ({ kind: "command", index: index + at + 1, data: ENTRIES[each] }));
    check.checkLog({ snapshot: name && { index }, entries } as unknown as RecoveredState);
    if (name === null) return;
    const [clusterVersion, number, hash] = SNAPSHOTS[name];
    const numbers = { clusterVersion, commandIndex: index, commandNumber: toCommandNumber(number) };
    check.checkSnapshot({ ...INITIAL_REPLICA_STATE, ...numbers }, hash, index);
  };
  expect(open(expected !== "byte-level")).not.toThrow();
  if (expected === "both") expect(open(false)).not.toThrow();
  else expect(open(expected === "byte-level")).toThrow("restoreFrom");
});
