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
  beginScript,
  check,
  checkAfterwards,
  compact,
  persist,
  snapshot,
} from "./testing/model.ts";
import type { Script, Step } from "./testing/model.ts";
import { Chances, Rig, entries, entry, hard } from "./testing/rig.ts";

/**
 * Yields one RNG for each power-loss outcome to test. `choices` is roughly the number of unsynced
 * changes.
 */
function* waysToCrash(choices: number, randomCount: number, seed: number) {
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
    const chances = new Chances(seed * 1000 + one);
    yield { name: `random outcome ${one}`, integer: chances.integer.bind(chances) };
  }
}

interface Plan {
  readonly name: string;
  readonly steps: readonly Step[];
  /** The number of steps that are issued before any disk operation completes. */
  readonly inFlight: number;
}

/** Runs the plan and calls `onCrashPoint` after every disk operation. */
function play(plan: Plan, moment: (rig: Rig, script: Script) => void): void {
  const script = beginScript({ hardState: hard(0, null), snapshot: null, entries: [] });
  const rig = new Rig();
  const opened: OpenedStorage[] = [];
  rig.begin((_, storage) => opened.push(storage!));
  while (opened.length === 0 && rig.step()) moment(rig, script);
  for (let at = 0; at < plan.steps.length; at += plan.inFlight) {
    for (const step of plan.steps.slice(at, at + plan.inFlight)) step(opened[0]!, script);
    moment(rig, script);
    for (const _tick of ["busy", "calm", "marked"]) {
      while (rig.step()) moment(rig, script);
      rig.tick();
    }
  }
}

const votes = [
  persist(hard(1, 3), []),
  persist(null, entries(1, 3, 1)),
  persist(hard(1, 3, 2), []),
  persist(hard(2, null), [entry(3, 2, 900)]),
  persist(hard(3, 1), []),
  persist(null, entries(4, 6, 3, 400)),
];
const growing = Array.from({ length: 14 }, (_, at) =>
  persist(at % 3 === 0 ? hard(at + 1, (at % 5) + 1) : null, [entry(at + 1, at + 1, 700)]),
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
      persist(hard(20, 2), [entry(15, 20, 600)]),
      snapshot("local", 12, 12, 2000),
      compact(12),
      persist(null, [entry(14, 21, 600), entry(15, 21, 300)]),
    ],
    inFlight: 3,
  },
  {
    name: "a received snapshot beyond the end of the log, and later entries, survive power loss",
    steps: [
      persist(hard(2, 1), entries(1, 5, 2, 200)),
      snapshot("received", 30, 2),
      persist(null, entries(31, 33, 2, 500)),
      persist(hard(4, null), [entry(32, 4, 900)]),
      compact(30),
      snapshot("received", 60, 4),
      persist(null, entries(61, 61, 4)),
    ],
    inFlight: 2,
  },
  {
    name: "a received snapshot that matches or conflicts with the log survives power loss",
    steps: [
      persist(hard(2, 1), entries(1, 9, 2, 100)),
      snapshot("received", 4, 2),
      persist(null, entries(10, 10, 2)),
      snapshot("received", 8, 3),
      persist(hard(3, null), entries(9, 10, 3)),
    ],
    inFlight: 1,
  },
];

describe("power loss after every disk operation", () => {
  for (const plan of plans) {
    test(
      plan.name,
      () => {
        let moments = 0;
        let images = 0;
        play(plan, (rig, script) => {
          moments += 1;
          const choices = rig.disk.pendingCount;
          for (const way of waysToCrash(choices, 4, moments)) {
            const image = new Rig(rig);
            image.disk.crash(way);
            images += 1;
            const label = `crash point ${moments}, ${way.name}`;
            const before = images % 3 === 0 ? new Rig(image) : null;
            check(image, script, label);
            if (before !== null) checkAfterwards(before, label);
          }
        });
        expect(images).toBeGreaterThan(200);
      },
      60_000,
    );
  }

  test("acknowledged writes survive a second power loss during recovery", () => {
    let images = 0;
    play(plans[3]!, (rig, script) => {
      if (rig.disk.pendingCount === 0) return;
      const chances = new Chances(rig.completed);
      const first = new Rig(rig);
      first.disk.crash(chances);
      first.begin(() => undefined);
      for (let step = 0; first.step(); step += 1) {
        if (first.disk.pendingCount === 0 && step % 4 !== 0) continue;
        const second = new Rig(first);
        second.disk.crash(chances);
        images += 1;
        check(second, script, `operation ${rig.completed}, then ${step} of recovery`);
      }
    });
    expect(images).toBeGreaterThan(200);
  }, 60_000);

  test("kill -9 after any disk operation loses no acknowledged write", () => {
    play(plans[3]!, (rig, script) => {
      const image = new Rig(rig);
      check(image, script, `operation ${rig.completed}`);
      checkAfterwards(new Rig(rig), `operation ${rig.completed}`);
    });
  });
});
