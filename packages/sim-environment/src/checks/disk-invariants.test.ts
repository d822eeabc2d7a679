/** Tests the WAL durability invariants. */
import { createInvariantChecker } from "@raftarium/checker";
import { openStorage, type StorageError } from "@raftarium/storage";
import { MemoryDisk } from "@raftarium/storage/testing";
import { expect, test } from "vitest";
import { createDiskInvariants } from "./disk-invariants.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";

/** Creates a data directory with a short WAL, and a helper that runs a check on it. */
function setUp(): {
  disk: MemoryDisk;
  /** Completes all pending disk operations. */
  work: () => void;
  complaints: (check: "removing" | "losingPower") => string[];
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
    complaints(check) {
      const checker = createInvariantChecker({ voters: [1], durability: true });
      const rules = createDiskInvariants(disk, createViolationReporter(checker, 1));
      if (check === "removing") rules.removing("log-0000000001");
      else rules.losingPower();
      return checker.violations.map(({ explanation }) => explanation);
    },
  };
}

test("removing the last WAL segment that has a durable header is reported", () => {
  const { disk, complaints } = setUp();
  expect(complaints("removing")).toEqual([
    "node 1 removes log-0000000001 while no other segment has a durable header " +
      "(log-0000000002): a power loss would leave it without a WAL",
  ]);
  disk.place("log-0000000002", disk.content("log-0000000001"));
  expect(complaints("removing")).toEqual([]);
  // A segment that is only preallocated may be removed.
  disk.place("log-0000000001", new Uint8Array(4096));
  expect(complaints("removing")).toEqual([]);
});

test("a WAL frame that marks unsynced bytes as durable is reported", () => {
  const { disk, work, complaints } = setUp();
  expect(complaints("losingPower")).toEqual([]);
  const bytes = disk.content("log-0000000001");
  disk.unplace("log-0000000001");
  disk.open("log-0000000001", "create", (_error, file) => file?.write([bytes], 0, () => undefined));
  work();
  expect(complaints("losingPower")).toEqual([
    "node 1 has a frame in log-0000000001 that marks bytes 0 to 111 as durable, " +
      "but no fsync has covered byte 0",
  ]);
});
