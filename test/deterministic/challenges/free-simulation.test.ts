/** Tests that a simulation without a goal reports every violation that a challenge reports. */
import { invariantName } from "@raftarium/narration";
import { EMPTY_VIEW } from "@raftarium/observer";
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import { REMOVABLE_RULES, type RemovableRule } from "@raftarium/sim-cluster/variants";
import { expect, test } from "vitest";
import { checkResponses } from "../../../packages/lessons/src/challenges/goal-tracker.ts";
import {
  CHALLENGES,
  CLUSTER_STARTED_US,
  propertyBrokenBy,
  type RunWithEndTime,
} from "../../../packages/lessons/src/challenges/index.ts";
import { SETTLE_US } from "../../../packages/lessons/src/challenges/moves.ts";
import { ObservedRun } from "../../../packages/lessons/src/challenges/observed-run.ts";
import { createReferee } from "../../../packages/lessons/src/challenges/referee.ts";
import { ChallengeScript } from "../../../packages/lessons/src/challenges/script.ts";
import { CauseFinder } from "../../../packages/lessons/src/walkthrough/index.ts";

const referee = createReferee();
const normalized = (name: string): string => name.toLowerCase().replaceAll("-", " ");

/** Returns the properties that a free simulation reports as violated, and whether Why? finds a cause. */
function simulate({ run, atUs }: RunWithEndTime) {
  const driver = new SessionDriver();
  checkResponses(driver.session);
  driver.begin(run, atUs + SETTLE_US, { speed: 1, frozen: true });
  const { violations } = driver.view;
  const observations = driver.received.flatMap((message) =>
    message.kind === "observations" ? message.observations : [],
  );
  const hasCause = violations.some((violation) => {
    const finder = new CauseFinder(violation, EMPTY_VIEW);
    for (const observation of observations) finder.take(observation);
    return finder.finish() !== null;
  });
  const properties = violations.map(({ invariant }) => normalized(invariantName(invariant)));
  return { properties, hasCause };
}

test.each(REMOVABLE_RULES)(
  "a simulation without %s names the broken property and its cause",
  (rule) => {
    const { name, goal } = CHALLENGES.find(({ missingRule }) => missingRule === rule)!;
    const solution = referee.solution(name);
    const { properties, hasCause } = simulate(solution);
    expect(properties).toContain(normalized(propertyBrokenBy(goal)!));
    expect(hasCause).toBe(true);
    const correct = referee.withMissingRule(solution, null);
    expect(simulate({ ...correct, atUs: correct.atUs + 1_000_000 }).properties).toEqual([]);
  },
);

/** Each script gets five nodes with PreVote and CheckQuorum, whose leader has stored an apple. */
const SCRIPTS: readonly [RemovableRule, (script: ChallengeScript, run: ObservedRun) => void][] = [
  [
    "confirm-reads",
    (script, { cluster }) => {
      const nodeId = cluster.leaderId!;
      script.isolate(nodeId).act({ kind: "pause", nodeId });
      cluster.run(cluster.nowUs + 2_000_000);
      script.put("plum").rest().act({ kind: "resume", nodeId }).get(nodeId);
    },
  ],
  [
    "deduplicate",
    (script, { cluster }) => {
      script.put("pear", { once: true }).crash(cluster.leaderId!);
      while (cluster.leaderId === null) cluster.next();
      script.put("plum");
      cluster.run(cluster.nowUs + 2_000_000);
    },
  ],
];

test.each(SCRIPTS)("the default cluster violates linearizability only without %s", (rule, play) => {
  const propertiesWith = (options: { readonly missingRule?: RemovableRule }) => {
    const run = new ObservedRun({ seed: 42, nodeCount: 5, ...options, actions: [] });
    run.cluster.run(CLUSTER_STARTED_US + 2_000_000);
    play(new ChallengeScript(run).put("apple", { once: true }).rest(), run);
    return simulate(run.moment).properties;
  };
  expect(propertiesWith({ missingRule: rule })).toEqual(["linearizability"]);
  expect(propertiesWith({})).toEqual([]);
});
