/**
 * Crash-consistency tests. A script of writes runs on a MemoryDisk. After each disk operation the
 * disk is cloned, loses power in many ways (each unsynced sector and directory entry is kept or
 * lost), and is reopened by the production code. The recovered state must equal the state after
 * some prefix of the writes that includes every acknowledged write.
 *
 * As in the ALICE and CrashMonkey papers, a crash state is a subset of the unsynced changes. These
 * tests try none, all, each single change kept or lost, and some random subsets.
 */
import { describe, expect, test } from "vitest";

import type { OpenedStorage } from "./storage.ts";
import {
  beginWriteHistory,
  checkRecovery,
  checkRecoveryIsDurable,
  compact,
  persist,
  snapshot,
  type WriteHistory,
  type StorageStep,
} from "./testing/reference-model.ts";
import { SeededRng, StorageFixture, entries, entry, hardStateOf } from "./testing/rig.ts";

/**
 * Yields one RNG for each power-loss outcome to test. `choices` is roughly the number of unsynced
 * changes.
 */
function* crashOutcomes(choices: number, randomCount: number, seed: number) {
  yield { name: "all unsynced changes lost", integer: (min: number) => min };
  if (choices === 0) return;
  yield { name: "all unsynced changes kept", integer: (_: number, max: number) => max };
  for (let at = 0; at < Math.min(choices, 6); at += 1) {
    let seen = 0;
    yield { name: `only change ${at} kept`, integer: () => Number(seen++ === at) };
    let counted = 0;
    yield { name: `only change ${at} lost`, integer: () => Number(counted++ !== at) };
  }
  for (let one = 0; one < randomCount; one += 1) {
    const rng = new SeededRng(seed * 1000 + one);
    yield { name: `random outcome ${one}`, integer: rng.integer.bind(rng) };
  }
}

interface Plan {
  readonly name: string;
  readonly steps: readonly StorageStep[];
  /** The number of steps of the plan that are issued before any disk operation completes. */
  readonly inFlight: number;
}

/** Runs the plan and calls `onCrashPoint` after every disk operation. */
function runPlan(
  plan: Plan,
  onCrashPoint: (rig: StorageFixture, script: WriteHistory) => void,
): void {
  const script = beginWriteHistory({
    hardState: hardStateOf(0, null),
    snapshot: null,
    entries: [],
  });
  const rig = new StorageFixture();
  const opened: OpenedStorage[] = [];
  rig.startOpen((_, storage) => opened.push(storage!));
  while (opened.length === 0 && rig.step()) onCrashPoint(rig, script);
  for (let at = 0; at < plan.steps.length; at += plan.inFlight) {
    for (const step of plan.steps.slice(at, at + plan.inFlight)) step(opened[0]!, script);
    onCrashPoint(rig, script);
    for (const _tick of ["busy", "calm", "marked"]) {
      while (rig.step()) onCrashPoint(rig, script);
      rig.tick();
    }
  }
}

const votes = [
  persist(hardStateOf(1, 3), []),
  persist(null, entries(1, 3, 1)),
  persist(hardStateOf(1, 3, 2), []),
  persist(hardStateOf(2, null), [entry(3, 2, 900)]),
  persist(hardStateOf(3, 1), []),
  persist(null, entries(4, 6, 3, 400)),
];
const growing = Array.from({ length: 14 }, (_, at) =>
  persist(at % 3 === 0 ? hardStateOf(at + 1, (at % 5) + 1) : null, [entry(at + 1, at + 1, 700)]),
);

const large = Array.from({ length: 14 }, (_, at) => persist(null, [entry(at + 1, at + 1, 1700)]));

const plans: readonly Plan[] = [
  {
    name: "votes and overwritten entries written one at a time survive power loss",
    steps: votes,
    inFlight: 1,
  },
  {
    name: "votes and overwritten entries written concurrently survive power loss",
    steps: votes,
    inFlight: 9,
  },
  { name: "a log that spans many segments survives power loss", steps: growing, inFlight: 2 },
  {
    name: "local snapshots and compaction survive power loss",
    steps: [
      ...large,
      snapshot("local", 8, 8),
      compact(8),
      persist(hardStateOf(20, 2), [entry(15, 20, 600)]),
      snapshot("local", 12, 12, 2000),
      compact(12),
      persist(null, [entry(14, 21, 600), entry(15, 21, 300)]),
    ],
    inFlight: 3,
  },
  {
    name: "a received snapshot beyond the end of the log, and later entries, survive power loss",
    steps: [
      persist(hardStateOf(2, 1), entries(1, 5, 2, 200)),
      snapshot("received", 30, 2),
      persist(null, entries(31, 33, 2, 500)),
      persist(hardStateOf(4, null), [entry(32, 4, 900)]),
      compact(30),
      snapshot("received", 60, 4),
      persist(null, entries(61, 61, 4)),
    ],
    inFlight: 2,
  },
  {
    name: "a received snapshot that matches or conflicts with the log survives power loss",
    steps: [
      persist(hardStateOf(2, 1), entries(1, 9, 2, 100)),
      snapshot("received", 4, 2),
      persist(null, entries(10, 10, 2)),
      snapshot("received", 8, 3),
      persist(hardStateOf(3, null), entries(9, 10, 3)),
    ],
    inFlight: 1,
  },
];

describe("power loss after every disk operation", () => {
  for (const plan of plans) {
    test(
      plan.name,
      () => {
        let crashPoints = 0;
        let crashCount = 0;
        runPlan(plan, (rig, script) => {
          crashPoints += 1;
          const choices = rig.disk.pendingCount;
          for (const outcome of crashOutcomes(choices, 4, crashPoints)) {
            const crashed = new StorageFixture(rig);
            crashed.disk.crash(outcome);
            crashCount += 1;
            const label = `crash point ${crashPoints}, ${outcome.name}`;
            const before = crashCount % 3 === 0 ? new StorageFixture(crashed) : null;
            checkRecovery(crashed, script, label);
            if (before !== null) checkRecoveryIsDurable(before, label);
          }
        });
        expect(crashCount).toBeGreaterThan(200);
      },
      60_000,
    );
  }

  test("acknowledged writes survive a second power loss during recovery", () => {
    let crashCount = 0;
    runPlan(plans[3]!, (rig, script) => {
      if (rig.disk.pendingCount === 0) return;
      const rng = new SeededRng(rig.completed);
      const first = new StorageFixture(rig);
      first.disk.crash(rng);
      first.startOpen(() => undefined);
      for (let step = 0; first.step(); step += 1) {
        if (first.disk.pendingCount === 0 && step % 4 !== 0) continue;
        const second = new StorageFixture(first);
        second.disk.crash(rng);
        crashCount += 1;
        checkRecovery(second, script, `operation ${rig.completed}, then ${step} of recovery`);
      }
    });
    expect(crashCount).toBeGreaterThan(200);
  });

  test("kill -9 after any disk operation loses no acknowledged write", () => {
    runPlan(plans[3]!, (rig, script) => {
      const crashed = new StorageFixture(rig);
      checkRecovery(crashed, script, `operation ${rig.completed}`);
      checkRecoveryIsDurable(new StorageFixture(rig), `operation ${rig.completed}`);
    });
  });
});
