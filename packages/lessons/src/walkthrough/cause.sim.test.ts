/** Tests the way from a violation to its cause, and what is said about nodes with edited code. */
import {
  Story,
  headlineOf,
  nodeLabel,
  nodeOutcomesOf,
  sharedBugOf,
  spansToText,
} from "@raftarium/narration";
import {
  EDITED,
  EMPTY_VIEW,
  VIOLATIONS_IN_VIEW_MAX,
  createFold,
  type Observation,
} from "@raftarium/observer";
import { createRaft, type RaftOptions } from "@raftarium/raft";
import { Core } from "@raftarium/raft/core";
import { expect, test } from "vitest";
import { challengeSolutionOf } from "../challenges/challenge.ts";
import { CHALLENGES } from "../challenges/index.ts";
import { SETTLE_US } from "../challenges/moves.ts";
import { ObservedRun } from "../challenges/observed-run.ts";
import { WalkthroughRun } from "../testing/walkthrough-run.ts";
import { CauseFinder, linesAround, positionOf, WalkthroughBuilder } from "./index.ts";

/** Returns the step behind the first violation, or behind one that is detected only at the end. */
function why(observations: readonly Observation[], lateInvariant?: string) {
  const [story, fold] = [new Story(), createFold()];
  for (const each of observations) {
    story.take(each, () => fold.glance());
    fold.apply(each);
  }
  const view = fold.snapshot();
  const late = lateInvariant && { invariant: lateInvariant, explanation: "", atUs: view.timeUs };
  const finder = new CauseFinder(late || view.violations[0]!, EMPTY_VIEW);
  for (const each of observations) finder.take(each);
  const cause = finder.finish();
  if (cause === null) return null;
  for (const { title, subject } of linesAround(cause, story, view)) {
    const builder = new WalkthroughBuilder(subject, EMPTY_VIEW);
    for (const each of observations) builder.take(each);
    const { steps } = builder.finish();
    const step = steps[positionOf(cause, steps)];
    if (step !== undefined) return { ...step, line: title, nodeId: cause.nodeId };
  }
  return null;
}

function startEdited(
  methods: Partial<Core> & ThisType<Core>,
  options: Partial<RaftOptions> = {},
  description: string | null = EDITED,
) {
  const create: typeof createRaft = (given) => {
    const raft = createRaft({ ...given, ...options });
    Object.setPrototypeOf(
      raft.inside(),
      Object.assign(Object.create(Core.prototype) as object, methods),
    );
    return raft;
  };
  const settings = {
    nodeCount: 3,
    basicElections: options.checkQuorum === false,
    sabotage: { createRaft: create, ...(description && { description }) },
  };
  const run = new WalkthroughRun(settings);
  const [leader = 0, a = 0, b = 0] = run.nodeIds;
  return { run, leader, a, b };
}

function textOf(run: WalkthroughRun): string {
  return run
    .lines()
    .flatMap((line) => [
      ...line.steps,
      line.caveat,
      ...run.walkthroughOf(line).steps.map(({ sentence }) => sentence),
    ])
    .join("\n");
}

test.each(CHALLENGES)("the cause in the solution of $name breaks its missing rule", (challenge) => {
  const { run, atUs } = challengeSolutionOf(challenge);
  const observations: Observation[] = [];
  new ObservedRun(run, { take: (each) => observations.push(each) }).replay({
    run,
    atUs: atUs + SETTLE_US,
  });
  const rule = challenge.missingRule;
  // Only the playground of real nodes checks linearizability.
  const isLate = rule === "confirm-reads" || rule === "deduplicate";
  expect(why(observations, isLate ? "linearizability" : undefined)).toMatchObject({
    rule,
    code: undefined,
  });
});

test("a vote that is not on disk has no cause until its voter forgets it", () => {
  const run = new WalkthroughRun({ missingRule: "persist-vote" });
  expect(run.view.violations[0]?.invariant).toBe("persist before promise");
  expect(why(run.observations)).toBeNull();
});

test("a leader without a committed entry leads to the vote for it, and its PreVote is not excused", () => {
  const { run, leader, a, b } = startEdited({ isUpToDate: () => true });
  run.act({ kind: "crash", nodeId: a }).ask("put", leader).wait(0.3);
  run.act({ kind: "crash", nodeId: leader }, { kind: "crash", nodeId: b });
  run.act({ kind: "restart", nodeId: a }).wait(0.25).act({ kind: "restart", nodeId: b }).wait(1);
  expect(why(run.observations)).toMatchObject({
    line: `Node ${a} won term 2`,
    nodeId: b,
    rule: "up-to-date",
    code: "grant-vote",
  });
  expect(textOf(run)).toContain(`Node ${b} would vote for node ${a}, although its own log ends`);
  expect(textOf(run)).not.toMatch(/because[^\n]*up-to-date/);
});

test("a lost write leads to its own commit, although the next leader commits alone too", () => {
  const { run, leader, a, b } = startEdited({
    replicatedIndex() {
      return this.log.durableIndex;
    },
  });
  run
    .act({ kind: "partition", groups: [[leader], [a, b]] })
    .ask("put", leader)
    .wait(1.5);
  run.ask("put", a).wait(0.3);
  expect(why(run.observations, "leader completeness")).toMatchObject({
    line: "Committed k = v1",
    nodeId: leader,
    code: "commit",
  });
  expect(textOf(run).match(/The write is lost/g)).toHaveLength(1);
  expect(nodeOutcomesOf(run.view).map(({ row }) => row?.isStale)).toEqual([false, false, false]);
});

test.each([EDITED, null])(
  "a stale read leads to that read, and gets no lease, if the bug is %s",
  (bug) => {
    const { run, leader, a, b } = startEdited(
      {
        confirmedRound() {
          return this.reads.round;
        },
      },
      { checkQuorum: false },
      bug,
    );
    run.ask("get", leader).wait(0.1);
    expect(why(run.observations, "linearizability")).toBeNull();
    run.act({ kind: "partition", groups: [[leader], [a, b]] }).wait(1.5);
    run.ask("put", a).wait(0.3).ask("get", leader).wait(0.1).ask("get", run.leaderId).wait(0.1);
    expect(why(run.observations, "linearizability")).toMatchObject({
      line: "Read k",
      nodeId: leader,
      code: "confirm-by-round",
    });
    expect(why(run.observations, "determinism")).toBeNull();
    expect(textOf(run)).not.toMatch(/lease|every write/);
  },
);

test("a harmless edit is not called a bug, and its lease read breaks no rule", () => {
  const { run, leader } = startEdited({}, { leaseReads: true });
  const { steps } = run.ask("get", leader).wait(0.2).replay(/Read/);
  expect(steps.map(({ isBroken }) => isBroken)).toEqual([false, false]);
  expect(textOf(run)).toContain("because it holds a leader lease");
  expect(sharedBugOf(run.view)).toBeUndefined();
  expect(nodeLabel(run.view.nodes[0]!)).not.toContain("bug");
});

test("the headline and the view keep the first violation, however many follow", () => {
  const run = new WalkthroughRun({ missingRule: "commit-majority", nodeCount: 3 });
  for (let count = 0; count <= VIOLATIONS_IN_VIEW_MAX; count += 1)
    run.ask("put", run.leaderId).wait(0.06);
  expect(run.view.violations).toHaveLength(VIOLATIONS_IN_VIEW_MAX);
  expect(spansToText(headlineOf(run.view))).toContain("commits index 3,");
});
