/** Tests the generation of fault schedules from a seed. */
import { expect, test } from "vitest";
import { describeFault, FAULT_KINDS, planFaults } from "./plan.ts";

const hostCount = 5;
const totalMs = 600_000;

test("the same seed gives the same fault schedule, and another seed gives a different one", () => {
  const plan = planFaults({ seed: 7, hostCount, totalMs });
  expect(planFaults({ seed: 7, hostCount, totalMs })).toEqual(plan);
  expect(planFaults({ seed: 8, hostCount, totalMs })).not.toEqual(plan);
});

test("a ten-minute schedule contains every kind of fault, with no overlap within a track", () => {
  const tracks = planFaults({ seed: 1, hostCount, totalMs });
  const kinds = new Set(tracks.flat().map(({ fault }) => fault.kind));
  expect([...kinds].toSorted()).toEqual(FAULT_KINDS.toSorted());
  for (const track of tracks) {
    let lastMs = 0;
    for (const { fromMs, untilMs } of track) {
      expect(fromMs).toBeGreaterThanOrEqual(lastMs);
      expect(untilMs).toBeGreaterThan(fromMs);
      expect(untilMs).toBeLessThanOrEqual(totalMs);
      lastMs = untilMs;
    }
  }
});

test.each([3, 4, 9])(
  "a partition of %i hosts has hosts on each side, and only a 'bridge' fault puts one host on both sides",
  (count) => {
    const kinds = ["partition", "bridge", "one-way"] as const;
    const all = Array.from({ length: count }, (_, index) => index + 1);
    const faults = planFaults({ seed: 3, hostCount: count, totalMs, kinds }).flat();
    expect(faults.length).toBeGreaterThan(10);
    for (const { fault } of faults) {
      const [left = [], right = []] =
        fault.kind === "one-way"
          ? [fault.sources, fault.targets]
          : "sides" in fault
            ? fault.sides
            : [];
      const both = left.filter((host) => right.includes(host));
      expect(both).toHaveLength(fault.kind === "bridge" ? 1 : 0);
      expect([...new Set([...left, ...right])].toSorted((a, b) => a - b)).toEqual(all);
      expect(Math.min(left.length, right.length)).toBeGreaterThan(both.length);
    }
  },
);

test("describeFault names the host that was actually affected, which may differ from the planned one", () => {
  const fault = { kind: "pause", target: 2 } as const;
  expect(describeFault(fault)).toBe("host 2 paused");
  expect(describeFault(fault, 3)).toBe("host 3 paused");
  expect(describeFault({ kind: "kill", target: "leader" })).toBe("the leader killed");
});
