import type { MemoryDiskOperation } from "@raftarium/storage/testing";
import { expect, test } from "vitest";
import { DiskTrap } from "./disk-trap.ts";
import type { TrapPlace } from "./disk-trap.ts";

/** What was under way when the trap sprang; null: it did not. */
function caught(place: TrapPlace, count: number, operations: readonly string[]): string | null {
  const trap = new DiskTrap();
  let found: string | null = null;
  trap.set(place, count, (operation) => {
    found = operation;
  });
  for (const operation of operations) {
    const [kind, path = ""] = operation.split(" ") as [MemoryDiskOperation["kind"], string?];
    trap.watch({ kind, path, bytes: 0 })?.();
  }
  return found;
}

const SEGMENT = ["open log-2", "allocate log-2", "sync log-2", "write log-2", "sync log-2"];

test("segments: how they are made, begun and removed, and not what is written in between", () => {
  const life = [
    ...SEGMENT,
    "write log-2",
    "sync log-2",
    "sync log-1",
    "read log-1",
    "remove log-1",
  ];
  const steps = life.map((_, count) => caught("segment", count, life));
  expect(steps.filter((step) => step !== null)).toEqual([
    ...["open", "allocate", "sync", "write", "sync"].map((kind) => `${kind} of a segment`),
    "remove of a segment",
  ]);
});

test("snapshots: up to the sync that keeps their name", () => {
  const life = ["sync-directory", "write snapshot-local.tmp", "rename snapshot-local.tmp"];
  const all = [...life, "sync-directory", "sync-directory", "write log-1"];
  const steps = all.map((_, count) => caught("snapshot", count, all));
  expect(steps.filter((step) => step !== null)).toEqual([
    "write of a snapshot, own",
    "rename of a snapshot, own",
    "sync-directory of a snapshot, finished",
  ]);
});

test("springs once, and not when it was taken away", () => {
  const trap = new DiskTrap();
  let count = 0;
  const sprung = (): void => void (count += 1);
  const removal = { kind: "remove", path: "log-1", bytes: 0 } as const;
  trap.set("segment", 0, sprung);
  trap.watch(removal)?.();
  trap.watch(removal)?.();
  expect(count).toBe(1);
  trap.set("segment", 0, sprung);
  trap.set("segment", 0, null);
  expect(trap.watch(removal)).toBeNull();
});
