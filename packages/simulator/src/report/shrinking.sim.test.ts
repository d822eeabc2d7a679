/** Tests replaying fault schedules and shrinking failing runs. */
import { CUT } from "@raftarium/faults";
import { expect, test } from "vitest";
import { describeFault } from "../fuzz/fault-actions.ts";
import { shrink } from "./shrinking.ts";
import { simulate, type SimulationOptions } from "../fuzz/simulation.ts";

test("replaying the injected faults as a schedule reproduces the trace hash", () => {
  let faults = 0;
  let changedRuns = 0;
  for (let seed = 1; seed <= 6; seed += 1) {
    const options: SimulationOptions = { seed, nodeCount: 5, seconds: 8 };
    const original = simulate(options);
    // Some seeds inject no faults.
    if (original.schedule.length === 0) continue;
    faults += original.schedule.length;
    const replayed = simulate({ ...options, schedule: original.schedule });
    expect(replayed.traceHash).toBe(original.traceHash);
    const none = simulate({ ...options, schedule: [] });
    // A fault may have no effect, such as a disk trap whose operation the node never performs.
    if (none.traceHash !== original.traceHash) changedRuns += 1;
    expect(none.violation).toBeNull();
  }
  expect(faults).toBeGreaterThan(20);
  expect(changedRuns).toBeGreaterThan(2);
});

test.each([
  [24, "runsLedger"],
  [102, "runsStatefulSet"],
  [10, "runsApiScripts"],
])("shrinking seed %i keeps its scenario, %s", (seed, scenario) => {
  // A node throws at its first observation, so every attempt fails in the same way.
  const onObservation = ({ nodeId }: { nodeId: number }): void => {
    if (nodeId > 0) throw new Error("planted");
  };
  const { options, result } = shrink({ seed, nodeCount: 3, seconds: 1, onObservation })!;
  expect(options.overrides).toBeDefined();
  expect(result.swarm).toEqual(simulate({ ...options, [scenario]: true }).swarm);
});

/** Returns a run that fails once the links of node 1 are cut, or else at `lateUs`. */
function failingWhenCut(lateUs: number): SimulationOptions {
  const links = [2, 3, 4, 5].map((target) => ({ ...CUT, source: 1, target }));
  let isCut = false;
  return {
    seed: 3,
    nodeCount: 5,
    seconds: 10,
    schedule: [
      { fault: "partition", atUs: 2_000_000, untilUs: 4_000_000, deed: { kind: "links", links } },
    ],
    onObservation({ timeUs, body }) {
      if (timeUs < 2_000_000) isCut = false;
      if (body.kind === "links-changed" && timeUs === 2_000_000) isCut = true;
      if (body.kind === "message-sent" && (isCut || timeUs > lateUs)) throw new Error("planted");
    },
  };
}

test("a run that is shrunk to three nodes has no fault on the other nodes", () => {
  const { options, isSmallest } = shrink(failingWhenCut(Infinity))!;
  expect(options.schedule!.map(describeFault)).toEqual(["partition: cut 1→2 1→3"]);
  expect(isSmallest).toBe(true);
});

test("shrinking keeps a fault without which the failure takes much longer", () => {
  const { result, isSmallest } = shrink(failingWhenCut(8_000_000))!;
  expect(result.simulatedUs).toBeLessThan(4_000_000);
  expect(isSmallest).toBe(false);
});

test("shrink returns null for a run without a violation", () => {
  expect(shrink({ seed: 1, nodeCount: 3, seconds: 2 })).toBeNull();
});
