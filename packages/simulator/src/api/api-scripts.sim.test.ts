/** Tests that every API script runs to its end, and that a script notices a wrong response. */
import { createKv } from "@raftarium/kv";
import { expect, test } from "vitest";
import { RELIABLE_NETWORK } from "../base/swarm-settings.ts";
import { simulate, type SimulationOptions } from "../fuzz/simulation.ts";

const CALM = {
  faults: [],
  network: RELIABLE_NETWORK,
  priorities: false,
  lateFounderUs: 0,
  syncUsMin: 200,
  syncJitterUs: 1000,
  snapshotReadUsMax: 0,
};
const SEEDS_MAX = 60;

function run(seed: number, options: Partial<SimulationOptions>) {
  return simulate({
    seed,
    nodeCount: 3,
    seconds: 16,
    runsApiScripts: true,
    overrides: CALM,
    ...options,
  });
}

test("every script completes in a cluster without faults", () => {
  const unseen = new Set([
    "Authenticate",
    "Defragment",
    "MemberRemove",
    "LeaseLeases",
    "Campaign",
    "Unlock",
    "Hash at",
    "RangeStream at",
    "is not provided",
    "not confirmed",
  ]);
  const onEvent = (_timeUs: number, text: string): void =>
    unseen.forEach((marker) => text.includes(marker) && unseen.delete(marker));
  for (let seed = 1; seed <= SEEDS_MAX && unseen.size > 0; seed += 1) {
    const { violation, acknowledgedCount } = run(seed, { onEvent });
    expect(violation, `seed ${seed}`).toBeNull();
    expect(acknowledgedCount, `seed ${seed}`).toBeGreaterThanOrEqual(3);
  }
  expect([...unseen]).toEqual([]);
});

const withoutReadPermissions: typeof createKv = (options) => ({
  ...createKv(options),
  authorize: () => null,
});

test("the scripts detect a store that lets everyone read", () => {
  let explanation: string | undefined;
  for (let seed = 1; seed <= SEEDS_MAX && explanation === undefined; seed += 1) {
    explanation = run(seed, { sabotage: { createKv: withoutReadPermissions } }).violation
      ?.explanation;
  }
  expect(explanation).toMatch(/permission denied|refusal of a watch/);
});
