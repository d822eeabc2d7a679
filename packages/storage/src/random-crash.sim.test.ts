/**
 * Randomized crash test. Each incarnation issues random writes, ends at a random point (by a kill,
 * a power loss or a failed fsync), and the next one continues from the recovered state. Add any
 * seed that fails to `REGRESSION_SEEDS`.
 */
import { expect, test } from "vitest";

import { SeededRng, StorageFixture, entry, hardStateOf } from "./testing/rig.ts";
import {
  beginWriteHistory,
  checkRecovery,
  compact,
  persist,
  snapshot,
  type WriteHistory,
  type StorageStep,
} from "./testing/reference-model.ts";

const REGRESSION_SEEDS: readonly number[] = [];
const SEEDS = 150;
const INCARNATIONS = 5;
const STEPS_MAX = 25;

/** The current state of the log, which constrains the next randomly generated write. */
interface Position {
  term: number;
  last: number;
  /**
   * The index of the newest requested snapshot. Entries up to this index must not be overwritten.
   */
  floor: number;
}

function positionOf(script: WriteHistory): Position {
  const { hardState, log } = script.states.at(-1)!;
  const floor = Math.max(0, ...script.requestedSnapshots.keys());
  const lastTerm = Math.max(log.at(-1)?.term ?? 0, script.requestedSnapshots.get(floor) ?? 0);
  const last = Math.max(floor, log.at(-1)?.index ?? 0);
  return { term: Math.max(hardState.term, lastTerm, 1), last, floor };
}

function append(rng: SeededRng, from: number, term: number): StorageStep {
  const count = rng.integer(1, 4);
  const list = Array.from({ length: count }, (_, at) => {
    const size = rng.integer(0, 30) === 0 ? 6000 : rng.integer(0, 900);
    return entry(from + at, term, size);
  });
  const hardState = rng.integer(0, 2) === 0 ? hardStateOf(term, rng.integer(1, 5)) : null;
  return persist(hardState, list);
}

function randomStep(rng: SeededRng, script: WriteHistory): StorageStep {
  const { term, last, floor } = positionOf(script);
  const choice = rng.integer(0, 15);
  if (choice < 7) return append(rng, last + 1, term);
  if (choice === 7) return append(rng, rng.integer(floor + 1, last + 1), term + 1);
  if (choice === 8) return persist(hardStateOf(term + 1, rng.integer(1, 5)), []);
  if (choice === 9) return persist(hardStateOf(term, null, last), []);
  if (choice === 10) return persist(null, []);
  if (choice === 11) return compact(floor);
  if (choice === 12) {
    const index = last + rng.integer(1, 20);
    return snapshot("received", index, term, rng.integer(0, 2000));
  }
  const { log } = script.states.at(-1)!;
  const index = rng.integer(floor + 1, Math.max(last, floor + 1));
  const known = log.find((one) => one.index === index)?.term;
  if (known === undefined) return compact(floor);
  if (choice === 13) return snapshot("received", index, rng.integer(0, 1) === 0 ? known : term + 1);
  return snapshot("local", index, known, rng.integer(0, 3000));
}

/**
 * Runs the test for one seed, which repeatedly writes to the storage, interrupts it and reopens it.
 * Returns how many of these rounds (incarnations) ended with disk changes not yet synced.
 */
function runSeed(seed: number): number {
  const rng = new SeededRng(seed);
  let rig = new StorageFixture();
  let storage = rig.open();
  let interrupted = 0;
  for (let incarnation = 1; incarnation <= INCARNATIONS; incarnation += 1) {
    const script = beginWriteHistory(storage.recovered);
    const steps = rng.integer(1, STEPS_MAX);
    const failsAt = rng.integer(0, 3) === 0 ? rng.integer(0, steps) : steps;
    for (let step = 0; step < steps; step += 1) {
      if (step === failsAt) rig.fault = ({ kind }) => (kind === "sync" ? "EIO" : null);
      randomStep(rng, script)(storage, script);
      for (let more = rng.integer(0, 12); more > 0 && rig.step(); more -= 1);
    }
    if (rng.integer(0, 3) === 0) rig.run();
    const next = rig.copy();
    if (rig.disk.pendingCount > 0) interrupted += 1;
    if (rng.integer(0, 3) > 0) next.disk.crash(rng);
    storage = checkRecovery(next, script, `seed ${seed}, incarnation ${incarnation}`);
    if (failsAt === steps) expect(rig.fatal).toEqual([]);
    rig = next;
  }
  return interrupted;
}

test("every acknowledged write is recovered across repeated random crashes", () => {
  let interrupted = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) interrupted += runSeed(seed);
  for (const seed of REGRESSION_SEEDS) runSeed(seed);
  expect(interrupted).toBeGreaterThan(SEEDS);
});
