/** Tests the disk operations at which a disk trap fires. */
import type { MemoryDiskOperation } from "@raftarium/storage/testing";
import { expect, test } from "vitest";
import { DiskTrap, type TrapTarget } from "./disk-trap.ts";

/**
 * Runs the disk operations past an armed trap. Returns the name of the step at which the trap
 * fired, or null if it did not fire.
 */
function triggeredStep(
  target: TrapTarget,
  count: number,
  operations: readonly string[],
): string | null {
  const trap = new DiskTrap();
  let found: string | null = null;
  trap.set(target, count, (operation) => {
    found = operation;
  });
  for (const operation of operations) {
    const [kind, path = ""] = operation.split(" ") as [MemoryDiskOperation["kind"], string?];
    trap.inspect({ kind, path, bytes: 0 })?.();
  }
  return found;
}

const SEGMENT = ["open log-2", "allocate log-2", "sync log-2", "write log-2", "sync log-2"];

test("a disk trap for WAL segments fires on segment creation and removal, but not on appends", () => {
  const operations = [
    ...SEGMENT,
    "write log-2",
    "sync log-2",
    "sync log-1",
    "read log-1",
    "remove log-1",
  ];
  const steps = operations.map((_, count) => triggeredStep("segment", count, operations));
  expect(steps.filter((step) => step !== null)).toEqual([
    ...["open", "allocate", "sync", "write", "sync"].map((kind) => `${kind} of a segment`),
    "remove of a segment",
  ]);
});

test("a disk trap for snapshots can fire on each step, up to the directory fsync after the rename", () => {
  const operations = ["sync-directory", "write snapshot-local.tmp", "rename snapshot-local.tmp"];
  const all = [...operations, "sync-directory", "sync-directory", "write log-1"];
  const steps = all.map((_, count) => triggeredStep("snapshot", count, all));
  expect(steps.filter((step) => step !== null)).toEqual([
    "write of a snapshot, own",
    "rename of a snapshot, own",
    "sync-directory of a snapshot, finished",
  ]);
});

test("a disk trap fires only once, and never after it is disarmed", () => {
  const trap = new DiskTrap();
  let count = 0;
  const onTriggered = (): void => void (count += 1);
  const removal = { kind: "remove", path: "log-1", bytes: 0 } as const;
  trap.set("segment", 0, onTriggered);
  trap.inspect(removal)?.();
  trap.inspect(removal)?.();
  expect(count).toBe(1);
  trap.set("segment", 0, onTriggered);
  trap.set("segment", 0, null);
  expect(trap.inspect(removal)).toBeNull();
});
