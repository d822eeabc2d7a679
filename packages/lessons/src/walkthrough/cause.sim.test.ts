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
import { observeRun } from "@raftarium/simulator";
import { expect, test } from "vitest";
import { challengeSolutionOf } from "../challenges/challenge.ts";
import { CHALLENGES } from "../challenges/index.ts";
import { SETTLE_US } from "../challenges/moves.ts";
import { ObservedRun } from "../challenges/observed-run.ts";
import { WalkthroughRun } from "../testing/walkthrough-run.ts";
import {
  CauseFinder,
  failedCheckLineOf,
  linesAround,
  positionOf,
  WalkthroughBuilder,
} from "./index.ts";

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

type Edit = Partial<Core> & ThisType<Core>;

function editedRaft(methods: Edit, options: Partial<RaftOptions> = {}): typeof createRaft {
  return (given) => {
    const raft = createRaft({ ...given, ...options });
    Object.setPrototypeOf(
      raft.inside(),
      Object.assign(Object.create(Core.prototype) as object, methods),
    );
    return raft;
  };
}

function startEdited(
  methods: Edit,
  options: Partial<RaftOptions> = {},
  description: string | null = EDITED,
) {
  const settings = {
    nodeCount: 3,
    basicElections: options.checkQuorum === false,
    sabotage: { createRaft: editedRaft(methods, options), ...(description && { description }) },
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
  expect(textOf(run)).toContain(
    `Node ${b} would vote for node ${a}, although node ${a}'s log is shorter`,
  );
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
      line: "Read k: no such key",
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

/** Returns what Why? shows for the link to the first failing seed. */
function whyOfSeededRun(methods: Edit) {
  for (let seed = 1; seed <= 20; seed += 1) {
    const observations: Observation[] = [];
    const options = {
      seed,
      nodeCount: 3,
      seconds: 5,
      sabotage: { createRaft: editedRaft(methods) },
    };
    if (observeRun(options, (each) => observations.push(each)).violation === null) continue;
    const fold = createFold();
    for (const each of observations) fold.apply(each);
    const violation = fold.snapshot().violations[0]!;
    const finder = new CauseFinder(violation, EMPTY_VIEW);
    for (const each of observations) finder.take(each);
    const line = failedCheckLineOf(violation, finder.finish());
    if (line === null) return { invariant: violation.invariant };
    const builder = new WalkthroughBuilder(line.subject, EMPTY_VIEW);
    for (const each of observations) builder.take(each);
    return { ...builder.finish().steps.at(-1), note: line.note };
  }
  throw new Error("expected a seed to fail, but all passed");
}

test("a seeded run that ends before the reply leads to the failed check, which is not called the cause", () => {
  expect(
    whyOfSeededRun({
      logMatches() {
        throw new Error("planted");
      },
    }),
  ).toMatchObject({
    title: expect.stringMatching(/^Node \d handles node \d's AppendEntries\.$/),
    sentence: expect.stringMatching(/^Node \d threw: Error: planted\.$/),
    note: expect.stringContaining("failed during this step. The cause may be"),
    isBroken: false,
    code: undefined,
  });
});

test("a failed check's step is called the cause if it broke a rule with harm", () => {
  expect(
    whyOfSeededRun({
      replicatedIndex() {
        return this.log.durableIndex;
      },
    }),
  ).toMatchObject({
    failedInvariant: "committed is durable",
    rule: "commit-majority",
    note: expect.stringContaining("This step led to the violation."),
  });
});

test("a check that fails outside the nodes' steps names no step", () => {
  expect(whyOfSeededRun({ send() {}, sendWhenDurable() {} })).toEqual({ invariant: "progress" });
});

/** Returns a run in which a node with a stale log wins, because it counts a refusal as a vote. */
function winByRefusal(): { readonly run: WalkthroughRun; readonly winnerId: number } {
  const { run, leader, a } = startEdited(
    {
      observeRole(reason) {
        this.votes.set = (voterId) =>
          Map.prototype.set.call(this.votes, voterId, true) as Core["votes"];
        Core.prototype.observeRole.call(this, reason);
      },
    },
    { checkQuorum: false },
  );
  run.act({ kind: "crash", nodeId: a }).ask("put", leader).wait(0.3);
  run.act({ kind: "crash", nodeId: leader }, { kind: "restart", nodeId: a }).wait(0.02);
  return { run: run.act({ kind: "campaign", nodeId: a }).wait(0.1), winnerId: a };
}

test("a victory without the votes of a majority breaks a rule, whatever the winner counted", () => {
  const { run, winnerId } = winByRefusal();
  expect(why(run.observations)).toMatchObject({
    rule: "win-election",
    sentence: `Node ${winnerId} wins the election for term 2, although it needs 2 of 3 votes and has only 1.`,
  });
  expect(textOf(run)).toContain("It had only its own vote.");
});

test("a victory breaks no rule and gets no reason if the winner's observations are missing", () => {
  const { run } = winByRefusal();
  const line = run.lines().find(({ title }) => spansToText(title).includes("won term 2"))!;
  const { steps } = run.walkthroughOf(line, (each) =>
    each.body.kind === "timer-changed" ? { ...each, body: { kind: "gap", droppedCount: 1 } } : each,
  );
  expect(steps.find(({ title }) => title.includes("wins"))).toMatchObject({
    isBroken: false,
    sentence: expect.stringMatching(/wins the election for term 2\.$/),
  });
});

test("an edited voter that refuses an equal log is not said to have a newer one", () => {
  const { run, leader } = startEdited({ isUpToDate: ({ term }) => term === 1 });
  run.act({ kind: "crash", nodeId: leader }).wait(0.6);
  expect(textOf(run)).toMatch(/refuses node \d a PreVote\./);
  expect(textOf(run)).not.toMatch(/is shorter|older term/);
  const elections = run.view.nodes.flatMap(({ election }) => election ?? []);
  expect(elections.flatMap(({ rejected }) => rejected)).not.toEqual([]);
  expect(elections.flatMap(({ refusals }) => refusals)).toEqual([]);
});

test("an edited leader that counts unacknowledged entries is not said to have a majority", () => {
  let isCounting = false;
  const { run, leader, a, b } = startEdited({
    replicatedIndex() {
      if (isCounting)
        for (const peer of this.peers.values()) peer.matchIndex = this.log.durableIndex;
      return Core.prototype.replicatedIndex.call(this);
    },
  });
  isCounting = true;
  run
    .act({ kind: "partition", groups: [[leader], [a, b]] })
    .ask("put", leader)
    .wait(0.1);
  expect(textOf(run)).toContain("Entry 3 was committed");
  expect(textOf(run)).not.toMatch(/majority (has )?stored/);
});

test("an edited leader that steps down beside a reachable majority gets no reason", () => {
  let isDeaf = false;
  const { run, leader } = startEdited({
    quorum(...args) {
      return isDeaf ? 0 : Core.prototype.quorum.apply(this, args);
    },
  });
  const story = new Story();
  const fold = createFold();
  isDeaf = true;
  for (const each of run.wait(0.5).observations) {
    story.take(each, () => fold.glance());
    fold.apply(each);
  }
  const titles = story.linesAt(run.view).map(({ title }) => spansToText(title));
  expect(titles).toContain(`Node ${leader} stepped down`);
});
