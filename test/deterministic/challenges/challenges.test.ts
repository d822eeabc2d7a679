/** Plays every challenge on its variant of Raft and on correct Raft. */
import { describe, expect, test } from "vitest";
import { CUT } from "@raftarium/faults";
import { createFeed, spansToText } from "@raftarium/narration";
import { alignWithLeader, createFold, type Observation } from "@raftarium/observer";
import { createRng } from "@raftarium/simulator";
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import { REMOVABLE_RULES, type RemovableRule } from "@raftarium/sim-cluster/variants";
import {
  CHALLENGES,
  challengeViewOf,
  createStartingForm,
  GOALS,
  type Goal,
  type GoalKind,
  type RunWithEndTime,
} from "../../../packages/lessons/src/challenges/index.ts";
import { ObservedRun } from "../../../packages/lessons/src/challenges/observed-run.ts";
import { createReferee, trackGoal } from "../../../packages/lessons/src/challenges/referee.ts";
import { ChallengeScript } from "../../../packages/lessons/src/challenges/script.ts";
import { RuleTracer } from "../../../packages/lessons/src/rules/index.ts";

const referee = createReferee();

/** The decision at which the replay of each solution on correct Raft stops. */
const SAVED_BY: Readonly<Record<RemovableRule, RegExp>> = {
  "one-vote": /^Node 3 refuses node [12] a vote, .* already voted in term 1, for node [12]\.$/,
  "persist-vote": /^Node 3 refuses node 2 a vote, .* term 1: it restarted with votedFor = 1 /,
  "stale-replies": /^Node 1 ignores the vote of node 3: it is from term 1, .* now in term 2\.$/,
  "up-to-date": /^Node [12] refuses node 3 a vote, .* shorter .* \(last index 2 against 3,/,
  "terms-first": /^Node [23] refuses node 1 .*\(last term 1 against 2, .* 5 entries against 4\)/,
  "consistency-check": /^Node 1 rejects .* entry 3 is not from term 2 \(it is from term 1\)\.$/,
  "truncate-on-conflict": /^Node 2 already has entry 3\. Nothing conflicts, so it keeps entry 4\.$/,
  "commit-majority": /^Node 1 has entry 3 on its own disk, but does not commit it before 2 of 3 /,
  "commit-current-term": /^Node 1 does not commit entry 3, although nodes 1 and 2 have it: /,
  "confirm-reads": /^Node 1 does not serve the read before 2 of 3 nodes have confirmed /,
  "joint-consensus": /^Node 4 .* a majority of the old voters \(1, 2, 3\)/,
  deduplicate: /^Node 2 does not execute entry 8 \(fruit = pear\): .* a retry of entry 5\.$/,
};

const later = (end: RunWithEndTime, us: number): RunWithEndTime => ({
  ...end,
  atUs: end.atUs + us,
});

function violatedRulesOf(end: RunWithEndTime): readonly string[] {
  const tracer = new RuleTracer();
  new ObservedRun(end.run, tracer).replay(end);
  return tracer.decisions.flatMap(({ effect, rules }) => (effect === "violated" ? [rules[0]] : []));
}

/** Runs a script from the start of a challenge, like a learner who tries another solution. */
function play(start: RunWithEndTime, act: (script: ChallengeScript) => void): RunWithEndTime {
  const observed = new ObservedRun(start.run).replay(start);
  act(new ChallengeScript(observed));
  return observed.moment;
}

test("every rule that can be removed has a challenge", () => {
  expect(CHALLENGES.map(({ missingRule }) => missingRule).toSorted()).toEqual(
    REMOVABLE_RULES.toSorted(),
  );
});

describe.each(CHALLENGES)("$name", ({ name, goal, missingRule, level }) => {
  test("a challenge's initial state violates no invariant, and waiting does not reach the goal", () => {
    const start = referee.start(name);
    expect(new ObservedRun(start.run).replay(start).view.violations).toEqual([]);
    expect(referee.checkGoal(later(start, 1_000_000), goal, start.atUs)).toBeNull();
  });

  test("a challenge's solution reaches the goal without the rule, and violates only that rule", () => {
    const [start, solution] = [referee.start(name), referee.solution(name)];
    const { atUs } = referee.checkGoal(solution, goal, start.atUs)!;
    expect(referee.lastViolation({ ...solution, atUs })?.rules[0]).toBe(missingRule);
    expect(new Set(violatedRulesOf(solution))).toEqual(new Set([missingRule]));
    if (level === "easy") expect(referee.countMoves(start, solution)).toBeLessThan(6);
  });

  test("on correct Raft a challenge's solution does not reach the goal, and its replay stops at the rule's decision", () => {
    const [start, solution] = [referee.start(name), referee.solution(name)];
    const correct = later(referee.withMissingRule(solution, null), 1_000_000);
    expect(referee.checkGoal(correct, goal, start.atUs)).toBeNull();
    expect(violatedRulesOf(correct)).toEqual([]);
    const { decision, end } = referee.replayWithRule(start, solution, goal);
    expect(decision?.text).toMatch(SAVED_BY[missingRule]);
    expect(end.atUs).toBe(decision?.atUs);
  });
});

test.each(CHALLENGES.filter(({ controls }) => controls))(
  "$name is won from its starting form, in which only the fields that it names must change",
  (challenge) => {
    const { name, text, hints } = challenge;
    const requests = referee
      .solution(name)
      .run.actions.slice(referee.start(name).run.actions.length)
      .flatMap(({ action }) => (action.kind === "request" ? [action.request] : []));
    const { key, value, nodeId, serializable, once } = createStartingForm(challenge);
    expect(requests[0]).toMatchObject({ key, value });
    const advice = [text, ...hints].join(" ");
    for (const request of requests) {
      expect(request).toMatchObject({ key, serializable, once });
      if (request.nodeId !== nodeId) expect(advice).toContain(`Endpoint node ${request.nodeId}`);
      if (request.operation === "put" && request.value !== value) expect(advice).toContain("Value");
    }
  },
);

test("a simulation session that plays the moves of a solution reproduces its run exactly", () => {
  const [start, solution] = [referee.start("replica-counter"), referee.solution("replica-counter")];
  const driver = new SessionDriver();
  driver.begin(start.run, start.atUs, { speed: 1, frozen: true });
  for (const { actions, untilUs } of referee.describeMoves(start, solution)) {
    driver.send({ kind: "play", id: 1, actions, untilUs, speed: 1 }).wait(0.2);
  }
  expect(driver.view.frozen).toBe(true);
  expect(driver.moment()).toEqual(solution);
});

/** Returns the lines of the event feed for a run. */
function eventsOf(end: RunWithEndTime): readonly string[] {
  const [feed, fold] = [createFeed(), createFold()];
  const take = (observation: Observation): void => {
    feed.take(observation, () => fold.glance());
    fold.apply(observation);
  };
  new ObservedRun(end.run, { take }).replay(end);
  return feed.lines().map(({ words }) => spansToText(words));
}

/** Opens a run in a frozen session that tracks a goal, as the web UI's worker does. */
function openWithGoal({ run, atUs }: RunWithEndTime, goal: Goal): SessionDriver {
  const driver = new SessionDriver();
  trackGoal(driver.session, goal, 0, () => undefined);
  driver.begin(run, atUs, { speed: 1, frozen: true });
  return driver;
}

test("the view and the feed show that the eager eraser deleted a committed entry", () => {
  const end = play(referee.start("eager-eraser"), (script) =>
    script
      .duplicate({ kind: "append", from: 1, to: 2 })
      .deliver({ kind: "append", from: 1, to: 2 })
      .deliver({ kind: "append", from: 1, to: 2 })
      .deliver({ kind: "append", from: 2, to: 1, isReply: true, isNewest: true })
      .deliver({ kind: "append", from: 1, to: 2 }),
  );
  const { nodes } = alignWithLeader(new ObservedRun(end.run).replay(end).view);
  expect(nodes[1]).toMatchObject({ lastIndex: 3, commitIndex: 2 });
  expect(eventsOf(end)).toContain(
    "Node 2 truncated indexes 3 to 4, including a committed entry, although node 1's log matches there",
  );
});

test("the feed does not attribute the confident reader's read to a leader lease", () => {
  expect(eventsOf(referee.solution("confident-reader"))).toContain(
    "Node 1 served a linearizable read without waiting for any follower",
  );
});

test("a session stops running toward a condition when the goal is reached", () => {
  const end = play(referee.start("double-voter"), (script) => script.timeOut(1));
  const driver = openWithGoal(end, { kind: "elect", nodeId: 1 });
  driver.send({ kind: "run-until", id: 1, condition: "commit" });
  while (driver.session.advance());
  expect(driver.view.nodes[0]).toMatchObject({ role: "leader", commitIndex: 0 });
});

test("a running session freezes at the instant of the goal, and can then run on", () => {
  const goal = { kind: "two-leaders" } as const;
  const end = play(referee.start("double-voter"), (script) => script.timeOut(1).timeOut(2));
  const { atUs } = referee.checkGoal(later(end, 1_000_000), goal, 0)!;
  const driver = openWithGoal(end, goal);
  const thaw = () => driver.send({ kind: "speed", speed: { speed: 1, frozen: false } }).wait(0.2);
  expect(thaw().view.frozen).toBe(true);
  expect(driver.moment().atUs).toBe(atUs);
  expect(thaw().view.frozen).toBe(false);
});

test("when the blind voter's run goes on, the write disappears from every log, and the view says so", () => {
  const goal = { kind: "lose-write" } as const;
  const end = later(referee.solution("blind-voter"), 200_000);
  const state = { reached: referee.checkGoal(end, goal, 0), hasRunOn: true, decision: null };
  const { view } = new ObservedRun(end.run).replay(end);
  expect(challengeViewOf(goal, null, end, state).marksOf(view)).toContainEqual({
    kind: "column",
    index: 3,
    text: "pear was committed here, and is gone from every log",
  });
});

test("a duplicate is a second pending message, which is delivered separately", () => {
  const start = referee.start("eager-eraser");
  const run = new ObservedRun(start.run).replay(start);
  const toNode2 = () =>
    run.messages
      .filter(({ target }) => target === 2)
      .map(({ message }) => message.prevLogIndex + 1);
  const script = new ChallengeScript(run).duplicate({ kind: "append", from: 1, to: 2 });
  expect([toNode2(), run.view.nodes[1]?.lastIndex]).toEqual([[3, 4, 3], 2]);
  script.deliver({ kind: "append", from: 1, to: 2, isNewest: true });
  expect([toNode2(), run.view.nodes[1]?.lastIndex]).toEqual([[3, 4], 3]);
});

test.each(CHALLENGES.filter(({ deadEnd }) => deadEnd))(
  "$name reports a dead end once the cluster has recovered, but not on the way to its solution",
  ({ name, deadEnd, extraAction }) => {
    const start = referee.start(name);
    const run = new ObservedRun(start.run).replay(start);
    for (const { actions, untilUs } of referee.describeMoves(start, referee.solution(name))) {
      expect(deadEnd!.isReached(run.view.nodes)).toBe(false);
      run.replay({ run: { ...start.run, actions }, atUs: untilUs });
    }
    const recovered = later(
      play(start, (script) => script.restart(3).act(extraAction?.action ?? { kind: "heal" })),
      1_500_000,
    );
    expect(deadEnd!.isReached(new ObservedRun(start.run).replay(recovered).view.nodes)).toBe(true);
  },
);

test("random actions after a win halt some nodes, but never show the text of an exception", () => {
  const lines = CHALLENGES.flatMap(({ name }) =>
    Array.from({ length: Number(process.env["CHALLENGE_SEEDS"] ?? 2) }, (_, seed) => {
      const [rng, win] = [createRng(seed + 1), referee.solution(name)];
      const run = new ObservedRun(win.run).replay(win);
      const script = new ChallengeScript(run);
      for (let count = 0; count < 60; count += 1) {
        const nodeId = rng.pick(run.cluster.nodeIds);
        const verb = rng.pick([
          "timeOut",
          "timeOut",
          "crash",
          "restart",
          "restart",
          "isolate",
          "reconnect",
          "reconnect",
          "get",
        ] as const);
        script.put(`v${count}`, { nodeId: rng.pick(run.cluster.nodeIds) })[verb](nodeId);
        const what = rng.pick(["deliver", "drop", "copy", "hold"] as const);
        if (run.messages.length > 0)
          run.act({ kind: "step", step: { what, messageId: rng.pick(run.messages).id } });
        run.cluster.run(run.cluster.nowUs + rng.pick([0, 15_000, 60_000]));
      }
      return eventsOf(run.moment);
    }).flat(),
  );
  expect(
    lines.filter((line) => /Error|exception|threw|assert|stderr|undefined|\n/u.test(line)),
  ).toEqual([]);
  expect(lines.join()).toContain("halted");
});

test("undo reverts one Step at a time, and does not mistake an action or a wait for a Step", () => {
  const start = referee.start("double-voter");
  const observed = new ObservedRun(start.run).replay(start);
  observed.act({ kind: "campaign", nodeId: 1 });
  observed.cluster.settle();
  expect(referee.withoutLastStep(start, observed.moment)).toBeNull();
  for (let count = 0; count < 6; count += 1) {
    const { run, atUs } = observed.moment;
    observed.cluster.next();
    observed.cluster.settle();
    expect(referee.withoutLastStep(start, observed.moment)).toEqual({ run, atUs });
  }
  expect(referee.withoutLastStep(start, later(observed.moment, 5000))).toBeNull();
});

test("undo reverts one wait, reconnect or action at a time, but never the challenge's setup", () => {
  const start = referee.start("trusting-follower");
  const undone: string[] = [];
  let end: RunWithEndTime | null = referee.solution("trusting-follower");
  for (; end !== null; end = referee.withoutLastMove(start, end)) {
    undone.push(
      referee
        .describeMoves(start, end)
        .at(-1)
        ?.text.replace(/\d+ ms/, "time") ?? "start",
    );
  }
  expect(undone).toEqual([
    "Let time pass",
    "Reconnect node 1",
    "Let time pass",
    "Time out node 3",
    "start",
  ]);
});

test.each([
  ["1>3 3>1 2>3 3>2", "", "Cut the links 1–3 and 2–3"],
  ["1>3 3>1 2>3 3>2 4>3 3>4 5>3 3>5", "", "Isolate node 3"],
  ["3>1 3>2 3>4 3>5", "", "Cut the links from 3 to 1, from 3 to 2, from 3 to 4 and from 3 to 5"],
  ["1>3 3>1 4>5 5>4", "", "Cut the links 1–3 and 4–5"],
  ["1>3 3>1 2>3 3>2", "2>3", "Cut the links 1–3 and from 3 to 2; heal the link from 2 to 3"],
  ["", "1>3 3>1", "Heal the link 1–3"],
])("cutting '%s' and healing '%s' is listed as '%s'", (cuts, heals, text) => {
  const start = referee.start("two-majorities");
  const end = play(start, (script) => {
    for (const [names, cut] of [
      [cuts, true],
      [heals, false],
    ] as const) {
      for (const [, source, target] of names.matchAll(/(\d)>(\d)/g))
        script.act({
          kind: "link",
          link: { ...CUT, cut, source: Number(source), target: Number(target) },
        });
    }
  });
  expect(referee.describeMoves(start, end).map((move) => move.text)).toEqual([text]);
});

test("the replay on correct Raft skips earlier uses of the rule that do not affect the goal", () => {
  const start = referee.start("impatient-leader");
  const win = play(start, (script) =>
    script.put("fig").rest().isolate(1).put("pear").timeOut(2).waitForLeader(2),
  );
  const { decision } = referee.replayWithRule(start, win, { kind: "lose-write" });
  expect(decision?.text).toMatch(/^Node 1 has entry 4 on its own disk/);
});

test("the replay on correct Raft names a refused PreVote", () => {
  const run = { seed: 42, nodeCount: 3, missingRule: "up-to-date", actions: [] } as const;
  const start = play({ run, atUs: 10_000 }, (script) =>
    script.timeOut(1).waitForLeader(1).rest().crash(3).put("pear").rest().crash(1),
  );
  const goal = { kind: "lose-write" } as const;
  const restart = { atUs: start.atUs + 2_000_000, action: { kind: "restart", nodeId: 3 } } as const;
  const timeOut = {
    ...restart,
    action: { kind: "step", step: { what: "fire-timer", nodeId: 3 } },
  } as const;
  const actions = [...start.run.actions, restart, timeOut];
  const end = { run: { ...start.run, actions }, atUs: restart.atUs + 1_000_000 };
  const { atUs } = referee.checkGoal(end, goal, start.atUs)!;
  expect(referee.replayWithRule(start, { ...end, atUs }, goal).decision?.text).toMatch(
    /^Node 2 refuses node 3 a PreVote, because node 3's log is shorter/,
  );
});

test("a retry directly after its first attempt violates deduplication but does not reach the repeat-write goal", () => {
  const start = referee.start("echo");
  const end = play(start, (script) =>
    script.put("pear", { once: true }).crash(1).rest().rest().rest().rest().rest(),
  );
  expect(violatedRulesOf(end)).toContain("deduplicate");
  expect(referee.checkGoal(end, { kind: "repeat-write" }, start.atUs)).toBeNull();
});

describe("goals of exercises on correct Raft", () => {
  const logs = [
    [1, 2, 4],
    [1, 2],
    [1, 3],
  ];
  const start = {
    run: { seed: 42, nodeCount: 3, logs, basicElections: true, actions: [] },
    atUs: 10_000,
  };
  const reachedBy = (act: (script: ChallengeScript) => void): readonly string[] => {
    const end = play(start, act);
    const goals = (Object.keys(GOALS) as GoalKind[]).map((kind): Goal =>
      kind === "elect"
        ? { kind, nodeId: 3 }
        : kind === "produce-logs"
          ? { kind, logs: "1\n1\n1" }
          : { kind },
    );
    return goals
      .filter((goal) => referee.checkGoal(end, goal, start.atUs) !== null)
      .map(({ kind }) => kind);
  };

  test("electing node 3 reaches the goal of overwriting an entry that is on a majority", () => {
    expect(reachedBy((script) => script.timeOut(3).rest())).toEqual([
      "elect",
      "converge",
      "overwrite-majority",
    ]);
  });

  test.each<[Goal, boolean]>([
    [{ kind: "elect", nodeId: 3 }, true],
    [{ kind: "elect", nodeId: 2 }, false],
    [{ kind: "converge" }, true],
    [{ kind: "commit-write" }, false],
  ])("some time after node 3 was elected, the goal %j is already met: %s", (goal, isMet) => {
    const moment = play(start, (script) => script.timeOut(3).rest());
    expect(referee.isGoalMet(moment, goal)).toBe(isMet);
  });

  test("a write while node 3 is down reaches the commit-write goal, but not the converge goal", () => {
    expect(
      reachedBy((script) => script.crash(3).timeOut(1).rest().put("pear").rest().get(2).rest()),
    ).toEqual(["commit-write"]);
  });
});
