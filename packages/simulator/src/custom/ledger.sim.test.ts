/** Tests upgrades, divergence and repairs of a custom state machine in the simulator. */
import { Replica } from "@raftarium/node";
import { expect, test, vi } from "vitest";
import { simulate } from "../fuzz/simulation.ts";

const run = (seed: number) =>
  simulate({ seed, nodeCount: 2 + (seed % 2), seconds: 10, runsLedger: true });

test("the ledger keeps its guarantees through switches, ties, divergence and repairs", () => {
  const missing = new Set([
    "switch to a later version",
    "tie",
    "divergence",
    "repair",
    "source named",
  ]);
  for (let seed = 1; seed <= 10 || (seed <= 200 && missing.size > 0); seed += 1) {
    const { violation, faults } = run(seed);
    expect(violation, `seed ${seed}`).toBeNull();
    for (const [kind] of faults) missing.delete(kind.replace("replicas: ", ""));
  }
  expect([...missing]).toEqual([]);
});

test("a repair that keeps the wrong state is found", () => {
  using _ = vi.spyOn(Replica.prototype, "replaceState").mockReturnValue({ write() {}, end() {} });
  const seeds = Array.from({ length: 200 }, (_item, at) => at + 1);
  expect(seeds.some((seed) => run(seed).violation?.explanation.includes("to be verified"))).toBe(
    true,
  );
});
