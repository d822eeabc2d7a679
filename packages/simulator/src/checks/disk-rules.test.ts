import { createInvariantChecker } from "@raftarium/checker";
import { openStorage } from "@raftarium/storage";
import { MemoryDisk } from "@raftarium/storage/testing";
import type { StorageError } from "@raftarium/storage";
import { expect, test } from "vitest";
import { createDiskRules } from "./disk-rules.ts";
import { reportOf } from "../base/node-report.ts";

/** A directory with a few terms in its log, and what the rules say to what is done to it. */
function begin(): {
  disk: MemoryDisk;
  /** Does all that is asked of it. */
  work: () => void;
  complaints: (look: "removing" | "losingPower") => string[];
} {
  const due: (() => void)[] = [];
  const disk = new MemoryDisk({ schedule: (_operation, complete) => due.push(complete) });
  const options = { disk, cluster: "test", nodeId: 1, segmentBytes: 4096, reserveBytes: 4096 };
  const onFatal = (error: StorageError): never => {
    throw new Error(error.message);
  };
  const work = (): void => {
    for (let task = due.shift(); task !== undefined; task = due.shift()) task();
  };
  openStorage({ ...options, onFatal }, (_error, storage) => {
    for (const term of [1, 2, 3]) {
      const hardState = { term, votedFor: null, commitIndex: 0 };
      due.push(() => storage?.persist({ hardState, entries: [] }, () => undefined));
    }
  });
  work();
  return {
    disk,
    work,
    complaints(look) {
      const checker = createInvariantChecker({ voters: [1], durability: true });
      const rules = createDiskRules(disk, reportOf(checker, 1));
      if (look === "removing") rules.removing("log-0000000001");
      else rules.losingPower();
      return checker.violations.map(({ explanation }) => explanation);
    },
  };
}

test("the last segment with a beginning that is on disk must stay", () => {
  const { disk, complaints } = begin();
  expect(complaints("removing")).toEqual([
    "node 1 removes log-0000000001 while no other segment has a beginning that is surely on disk " +
      "(log-0000000002): without power it would have no log",
  ]);
  disk.place("log-0000000002", disk.content("log-0000000001"));
  expect(complaints("removing")).toEqual([]);
  // One that was only made ahead of time may go.
  disk.place("log-0000000001", new Uint8Array(4096));
  expect(complaints("removing")).toEqual([]);
});

test("what a frame calls durable was synced", () => {
  const { disk, work, complaints } = begin();
  expect(complaints("losingPower")).toEqual([]);
  const bytes = disk.content("log-0000000001");
  disk.unplace("log-0000000001");
  disk.open("log-0000000001", "create", (_error, file) => file?.write([bytes], 0, () => undefined));
  work();
  expect(complaints("losingPower")).toEqual([
    "node 1 has a frame in log-0000000001 that says that bytes 0 to 111 are on disk, " +
      "but no sync has covered byte 0",
  ]);
});
