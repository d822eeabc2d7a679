/** Tests the pace at which a failover is replayed. */
import { createTape, createFold, leaderOf } from "@raftarium/observer";
import { ObservedCluster } from "@raftarium/simulator/testing";
import { expect, test } from "vitest";
import { failoverPace } from "./failover-pace.ts";

test("a failover replay starts before the crash, stretches the election over several seconds, and then ends", () => {
  const sim = new ObservedCluster(1, 3).run(1);
  const crashedUs = sim.cluster.nowUs;
  sim.act({ kind: "crash", nodeId: sim.leaderId });
  sim.run(1.5);
  const [tape, fold] = [createTape(), createFold()];
  for (const observation of sim.observations) tape.take(observation);
  const [previous, winner] = tape.model().bands.slice(-2);
  const untilWon = sim.observations.filter(({ timeUs }) => timeUs <= winner!.fromUs);
  for (const observation of untilWon) fold.apply(observation);
  expect(leaderOf(fold.snapshot())?.nodeId).toBe(sim.leaderId);
  const campaign = untilWon.findLast(
    ({ nodeId, body }) =>
      nodeId === sim.leaderId && body.kind === "role-changed" && body.role === "pre-candidate",
  )!;

  const { fromUs, pace } = failoverPace(fold.snapshot(), previous!, winner!);
  const seconds = Array.from({ length: 12 }, (_, second) => pace(second * 1_000_000));
  expect(fromUs).toBeLessThan(crashedUs);
  expect(seconds[0]).toBe(fromUs);
  const duringElection = seconds.filter(
    (us) => us !== null && us >= campaign.timeUs && us <= winner!.fromUs,
  );
  expect(duringElection.length).toBeGreaterThanOrEqual(3);
  expect(seconds.at(-1)).toBeNull();
});
