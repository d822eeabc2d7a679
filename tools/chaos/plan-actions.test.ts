/** Tests the conversion of actions saved from the web UI into a fault schedule. */
import { CUT, NO_DISK_FAULT, NO_LINK_FAULT, type ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
import { planActions } from "./plan-actions.ts";
import { describeFault } from "./plan.ts";

/** Schedules one action per second and returns descriptions of the resulting faults. */
function planOf(...actions: readonly ClusterAction[]) {
  const timed = actions.map((action, at) => ({ atUs: at * 1_000_000, action }));
  const { tracks, skipped } = planActions(timed);
  const faults = tracks.flat().map(({ fromMs, untilMs, fault }) => {
    return `${fromMs / 1000} to ${untilMs / 1000}: ${describeFault(fault)}`;
  });
  return { faults, skipped };
}

test("each saved action becomes a fault that lasts until it is undone or the run ends", () => {
  const { faults, skipped } = planOf(
    { kind: "crash", nodeId: 1 },
    { kind: "partition", groups: [[2], [1, 3]] },
    { kind: "restart", nodeId: 1 },
    { kind: "heal" },
    { kind: "disk", nodeId: 3, disk: { ...NO_DISK_FAULT, full: true } },
    { kind: "step", step: { what: "next" } },
  );
  expect(faults).toEqual([
    "0 to 2: host 1 killed",
    "1 to 3: cut: 2 | 1 3",
    "4 to 10: disk of host 3 full",
  ]);
  expect(skipped).toEqual(["step"]);
});

test("a set of faulty links becomes a partition, a one-way cut or packet loss", () => {
  const link = (source: number, target: number, fault = CUT) => ({ ...fault, source, target });
  const both = [link(1, 2), link(2, 1), link(1, 3), link(3, 1), link(2, 3, NO_LINK_FAULT)];
  expect(planOf({ kind: "links", links: both }).faults).toEqual(["0 to 5: cut: 1 | 2 3"]);
  const inbound = [link(2, 1), link(3, 1)];
  expect(planOf({ kind: "links", links: inbound }).faults).toEqual([
    "0 to 5: one-way cut: 2 3 cannot reach 1",
  ]);
  const lossy = inbound.map((each) => ({ ...each, cut: false, dropRate: 0.2 }));
  expect(planOf({ kind: "links", links: lossy }).faults).toEqual(["0 to 5: 20 % of packets lost"]);
});

test("a crash that was aimed at the leader kills the leader of the chaos run", () => {
  const action = { kind: "crash", nodeId: 2, leaderId: 2 } as const;
  expect(planActions([{ atUs: 0, action }]).tracks).toMatchObject([
    [{ fault: { target: "leader" } }],
  ]);
});
