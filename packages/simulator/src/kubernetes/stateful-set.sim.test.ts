/** Tests the Kubernetes reconciliation in the simulator, and that its bugs are found. */
import { nextJoinStep, nextPodStep, planPodStart } from "@raftarium/services/kubernetes";
import { expect, test } from "vitest";
import type { Sabotage } from "../base/environment.ts";
import { simulate } from "../fuzz/simulation.ts";

type Rules = NonNullable<Sabotage["kubernetes"]>;

/** The seeds that are known to expose the bugs come first. The others serve if those runs change. */
const SEEDS = [...new Set([1, 13, 35, ...Array.from({ length: 100 }, (_, at) => at + 1)])];

const violationOf = (seed: number, kubernetes: Rules = {}) =>
  simulate({ seed, nodeCount: 3, seconds: 10, runsStatefulSet: true, sabotage: { kubernetes } })
    .violation;

test.each<[string, Rules]>([
  [
    "a founder's id comes only from peers",
    {
      planPodStart: (pod, file, known, volume) =>
        planPodStart(pod, file, known !== null && "isFounder" in known ? null : known, volume),
    },
  ],
  [
    "an empty volume founds a cluster",
    {
      planPodStart: (pod, file, ...volume) =>
        planPodStart(pod, { ...file, bootstrap: true }, ...volume),
    },
  ],
  [
    "a founder resumes with a blank log",
    {
      planPodStart: (pod, file, known, volume) =>
        planPodStart(pod, file, known, volume === "blank" ? "used" : volume),
    },
  ],
  [
    "a pod takes the id of its predecessor",
    { nextJoinStep: (address, members) => nextJoinStep(address, members, true) },
  ],
  [
    "a pod assumes that it is listed",
    { nextPodStep: (status) => nextPodStep(status, [status.id]) },
  ],
  [
    "a leaving pod trusts an uncommitted configuration",
    {
      nextLeaveStep(_, node) {
        const { id, configuration } = node.status();
        return configuration.addresses[id] ? "remove" : "forget";
      },
    },
  ],
])("a seed fails only if %s", (_, bug) => {
  const seed = SEEDS.find((candidate) => violationOf(candidate, bug) !== null);
  expect(seed).toBeDefined();
  expect(violationOf(seed!)).toBeNull();
});
