/** Tests which experiments of a shared link are accepted. */
import { expect, test } from "vitest";
import { NO_LINK_FAULT } from "./link.ts";
import { readExperiments } from "./read-experiments.ts";

const EXPERIMENT = {
  conditions: {
    nodes: [
      { nodeId: 1, isDown: false, disk: { delayMs: 20, fail: false, full: true }, clockRate: 1 },
      { nodeId: 2, isDown: true, disk: { delayMs: 0, fail: true, full: false }, clockRate: 0.5 },
    ],
    timing: { heartbeatMs: 50, electionTimeoutMinMs: 300, electionTimeoutMaxMs: 600 },
    sites: { groups: [{ nodeIds: [1] }, { nodeIds: [2] }], roundTripMs: 80 },
    links: [{ ...NO_LINK_FAULT, source: 1, target: 2, delayMs: 30 }],
    hopMs: 15,
    hasLoad: false,
  },
  options: { extraDelayMs: 5, preVoteTieBreak: false },
  limitMs: 10_000,
};

test("a link's experiments keep all their settings", () => {
  const conditions = { ...EXPERIMENT.conditions, sites: null };
  const experiments = [EXPERIMENT, { ...EXPERIMENT, conditions, options: {} }];
  expect(readExperiments(experiments)).toEqual(experiments);
});

test.each([
  ["three experiments", [EXPERIMENT, EXPERIMENT, EXPERIMENT]],
  ["no nodes", [{ ...EXPERIMENT, conditions: { ...EXPERIMENT.conditions, nodes: [] } }]],
  ["a limit of an hour", [{ ...EXPERIMENT, limitMs: 3_600_000 }]],
])("a link with %s is rejected", (_, input) => {
  expect(readExperiments(input)).toBeNull();
});
