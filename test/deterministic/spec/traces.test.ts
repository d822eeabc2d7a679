/** Validates a few traces of the core against its specification, as `pnpm spec` does for many. */
import { nodeCountOf } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { LATE_VOTE_MUTANTS } from "../../../tools/mutants/late-votes.ts";
import { loadMutant } from "../../../tools/mutants/load.ts";
import { loadSpecification } from "../../../tools/spec/specification.ts";
import type { CoreTrace } from "../../../tools/spec/trace.ts";
import { describeRejection, validateSeed } from "../../../tools/spec/validate.ts";
import { readSeeds } from "../../../tools/mutants/seeds.ts";
import { sampleInCi } from "../../support/repetitions.ts";
import { loadInspectableCore } from "../explore/inspectable-core.ts";

const FIRST_SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);
/** Seed 18 excludes a node, and seeds 52 and 53 have the pre-vote tie-break. */
const SEEDS = new Set([...sampleInCi(FIRST_SEEDS, 10), 18, 52, 53]);

test("the specification allows every step of seeds that take every kind of action", () => {
  const spec = loadSpecification();
  const taken = new Set<string>();
  const onStep = ({ actions }: CoreTrace) => actions.forEach(({ tag }) => taken.add(tag));
  for (const seed of SEEDS) {
    const { rejection, violation } = validateSeed(spec, seed, { onStep });
    expect(rejection && describeRejection(seed, rejection)).toBeNull();
    expect(violation).toBeNull();
  }
  expect([...taken].toSorted().join(" ")).toBe(
    "Apply BecomeLeader BeginRead Commit Compact Confirm CountOwnVote EndRead Exclude Ignore Install " +
      "Propose Receive Reconfigure Restore Send Serve StartElection StartPreVote StepDown Sync " +
      "TakeSnapshot Withdraw Write",
  );
});

describe.each(LATE_VOTE_MUTANTS)("if $bug", (mutant) => {
  const seed = readSeeds().get(mutant.bug)!.seed;

  test("trace validation names the seed, the step, the rule and the fields", async () => {
    const spec = loadSpecification();
    const createRaft = await loadInspectableCore(mutant.patches);
    const { rejection } = validateSeed(spec, seed, { createRaft });
    const report = rejection && describeRejection(seed, rejection);
    expect(report).toMatch(/^Seed \d+, step \d+: node \d breaks the rule ".+"\./);
    expect(report).toMatch(/differs: votes is Set\(.+\) in the core, and Set\(.*\) in the spec/);
  });

  test("the simulator reports a violation of an internal invariant", async () => {
    const { simulate } = await loadMutant(mutant);
    const { violation } = simulate({ seed, nodeCount: nodeCountOf(seed), seconds: 20 });
    expect(violation?.invariant).toBe("internal state");
    expect(violation?.explanation).toMatch(/both votes and lateVotes|that node \d has not cast/);
  });
});
