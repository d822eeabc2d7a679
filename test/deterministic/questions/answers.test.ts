import {
  CLUSTER_STARTED_US,
  feasibilityOf,
  parseStartingLogs,
  type Goal,
} from "../../../packages/lessons/src/challenges/index.ts";
import {
  logLinesOf,
  practiceQuestionOf,
  QUESTION_KINDS,
  readQuestion,
  solveQuestion,
  wrongPartsOf,
  type SolvedQuestion,
} from "../../../packages/lessons/src/questions/index.ts";
import { createReferee } from "../../../packages/lessons/src/challenges/referee.ts";
import { expect, test } from "vitest";
import { checkDemonstrations } from "./check-demonstrations.ts";
import { AnswerChecker } from "./exhaustive.ts";

const referee = createReferee();
const FIGURE_7 =
  "1.1.1.4.4.5.5.6.6.6_1.1.1.4.4.5.5.6.6_1.1.1.4_1.1.1.4.4.5.5.6.6.6.6_1.1.1.4.4.5.5.6.6.6.7.7_1.1.1.4.4.4.4_1.1.1.2.2.2.3.3.3.3.3";
const FIGURE_8C = "1.2_1.2_1.2_1_1.3";

function solve(query: string): SolvedQuestion {
  return solveQuestion(readQuestion(Object.fromEntries(new URLSearchParams(`question=${query}`))));
}

test.each([
  { nodeCount: 3, termMax: 5, lengthMax: 2, elections: 3 },
  { nodeCount: 3, termMax: 3, lengthMax: 3, elections: 3 },
  { nodeCount: 4, termMax: 3, lengthMax: 2, elections: 2 },
])("every answer agrees with an exhaustive search within %j", (bounds) => {
  const { mismatches, checked, refused } = new AnswerChecker().checkAll(bounds);
  expect(mismatches).toEqual([]);
  // An even cluster also has entries on exactly half of its nodes, which are refused on purpose.
  const ratioMin = bounds.nodeCount % 2 === 0 ? 1 : 10;
  for (const kind of Object.keys(QUESTION_KINDS))
    expect(checked[kind], kind).toBeGreaterThan(ratioMin * (refused[kind] ?? 0));
});

test.each([
  [`next-leader&logs=${FIGURE_7}&down=1`, "yes,,yes,yes,,"],
  [`request-vote&logs=${FIGURE_7}&down=1&from=2`, "yes,,,yes,yes"],
  [
    "append-entries&logs=1.1.3_1_1.2_1.1.1_-&prev=1&count=1",
    "appends,overwrites,only accepts,rejects",
  ],
  ["append-entries&logs=1.2_1.1_-&prev=1&count=0", "only accepts,rejects"],
  [`next-leader&logs=${FIGURE_8C}`, "yes,yes,yes,,yes"],
  [`safe-entries&logs=${FIGURE_8C}`, "yes,,"],
  [`append-entries&logs=${FIGURE_8C}`, "appends,appends,rejects,rejects"],
  ["request-vote&logs=1.1.3_1.1.2.2", "yes"],
  ["possible-alone&logs=2.1_1.x.1_2.2.5", ",,yes"],
  ["possible-followers&logs=1.2.4_1.3.4_1.1.1.1_5", ",yes,yes"],
  ["possible-logs&logs=1.1.1_1.1.1_1.1", "yes"],
  ["possible-logs&logs=2_2.2.3_2.2.6", "yes"],
])("the answer to %s is %s, and the cluster demonstrates it", (query, answer) => {
  const question = solve(query);
  expect(wrongPartsOf(question, answer.split(","))).toEqual([]);
  expect(wrongPartsOf(question, [])).not.toEqual([]);
  checkDemonstrations(question);
});

test("only the premise of possible-logs rules out Figure 8 (c), and other kinds leave term 4 to its leader", () => {
  expect(solve(`possible-logs&logs=${FIGURE_8C}`).parts[0]).toMatchObject({
    verdict: "These logs cannot occur.",
    reason: expect.stringContaining("needs the premise that no node has gone beyond term 3"),
  });
  expect(solve(`request-vote&logs=${FIGURE_8C}`)).toMatchObject({
    message: { term: 5 },
    note: expect.stringContaining("cannot demonstrate"),
  });
});

test.each([
  [1, "yes", "rejects", "appends"],
  [2, "yes", "rejects", "rejects"],
  [3, "", "overwrites", "only accepts"],
  [4, "", "overwrites", "only accepts"],
  [5, "yes", "rejects", "rejects"],
  [6, "yes", "rejects", "rejects"],
])("the leader of Figure 7 and its follower %i can be asked about alone", (at, ...answers) => {
  const logs = FIGURE_7.split("_");
  const questions = ["request-vote", "append-entries", "append-entries&term=8&prev=9"].map((kind) =>
    solve(`${kind}&logs=${logs[0]}_${logs[at]}`),
  );
  expect(questions.flatMap(({ parts }) => parts.flatMap(({ accepted }) => accepted))).toEqual(
    answers,
  );
  questions.forEach(checkDemonstrations);
});

test.each([
  ["4.6.6", "appends"],
  ["4.6.6.7", "rejects"],
])(
  "if the sender already leads term 6, it has no no-op, and the follower %s %s",
  (log, outcome) => {
    expect(solve(`append-entries&logs=4.6.6.6_${log}&term=6&prev=3`)).toMatchObject({
      message: { term: 6, prevLogIndex: 3, "entries (terms)": "[6]" },
      parts: [{ accepted: [outcome] }],
      note: expect.stringContaining("cannot demonstrate"),
    });
  },
);

test("an entry that every next leader has is unsafe if a voter's log can become less up to date", () => {
  const question = solve("safe-entries&logs=2_1.4_-_1.4_1.1.3");
  expect(question.parts[1]).toMatchObject({
    verdict: "The entry at index 1 (term 1) is not safe.",
    reason: expect.stringContaining("a later election"),
  });
  checkDemonstrations(question);
  const checker = new AnswerChecker();
  checker.checkSafeEntries(question.logs, 2);
  expect(checker.mismatches).toEqual([]);
});

test("any entry of a contradiction is accepted as its place, and no other", () => {
  expect(solve("possible-logs&logs=1.1.3_1.2.3_1").parts[0]!.accepted).toEqual([
    "1.2",
    "1.3",
    "2.2",
    "2.3",
  ]);
});

test.each([
  ["toString&logs=1_1", "one of the questions"],
  ["safe-entries&logs=1_1_-_-", "on exactly half of the nodes"],
  ["next-leader", "Expected logs"],
  ["next-leader&logs=2.1_1", "These logs are impossible"],
  ["next-leader&logs=1_1&down=3", "a crashed node to be a number from 1 to 2"],
  ["safe-entries&logs=1_1&down=1", "no 'down'"],
  ["request-vote&logs=1_1&down=1", "a running sender"],
  ["append-entries&logs=1_1.1_1.1", "a sender that can be elected"],
  ["next-leader&logs=1_2_3", "impossible in a cluster of 3 nodes"],
  ["request-vote&logs=1.3_2.3", "By Log Matching"],
  ["append-entries&logs=1.2_1&term=1", "term to be a number from 2 to 99"],
  ["append-entries&logs=1_1.1&term=1", "to have every entry of that term"],
  ["append-entries&logs=1_1.1_1.1&term=2", "a sender that can be elected"],
  ["append-entries&logs=1_1.2_1&term=1", "whether node 3 knows that node 1 is deposed"],
  ["append-entries&logs=1_1&term=1&count=1", "from 0 to 0"],
  ["append-entries&logs=1_1&count=2", "from 0 to 1"],
])("the question %s is rejected", (query, message) => {
  expect(() => solve(query)).toThrow(message);
});

test("practice is deterministic and starts small, and the cluster demonstrates its answers", () => {
  for (let position = 0; position < 10; position += 1) {
    const question = practiceQuestionOf(7, position);
    expect(practiceQuestionOf(7, position)).toEqual(question);
    expect(question.logs).toHaveLength(position < 5 ? 3 : 5);
    checkDemonstrations(question);
  }
});

test("most practice questions about safe entries have an unsafe entry on a majority", () => {
  const traps = Array.from({ length: 20 }, (_, seed) => practiceQuestionOf(seed, 3)).filter(
    ({ parts }) => parts.some(({ reason }) => reason.startsWith("It is on a majority, but")),
  );
  expect(traps.length).toBeGreaterThan(10);
});

test("a detour reaches a goal only if the goal is not limited to the next election", () => {
  const { end } = referee.demonstrate({
    logs: [[1], [1, 2], [1, 2]],
    steps: [
      { kind: "campaign", nodeId: 2 },
      { kind: "replicate", nodeIds: [1], length: 3 },
      { kind: "campaign", nodeId: 1 },
    ],
  });
  const goal = { kind: "elect", nodeId: 1, isNextElection: true } as const;
  expect(referee.checkGoal(end, { ...goal, isNextElection: false }, 0)).not.toBeNull();
  expect(referee.checkGoal(end, goal, 0)).toBeNull();
  expect(referee.isPastLimit(end, goal, 0)).toBe(true);
  expect(referee.checkGoal(end, { ...goal, nodeId: 2 }, 0)).not.toBeNull();
});

test("a run reaches the goal of producing logs only with exactly these logs", () => {
  const { end } = referee.demonstrate(solve("possible-logs&logs=1.1_1.2_-").parts[0]!.plan!);
  const goal = { kind: "produce-logs", logs: "1 1\n1 2\n-" } as const;
  expect(referee.checkGoal(end, goal, 0)).not.toBeNull();
  expect(referee.checkGoal(end, { ...goal, logs: "1 1\n1 2\n1" }, 0)).toBeNull();
  expect(referee.checkGoal(end, { ...goal, isNextElection: true }, 0)).toBeNull();
});

test.each<[string, Goal, string]>([
  ["1_1_1", { kind: "two-leaders" }, "impossible"],
  ["1_1.2_1.2", { kind: "elect", nodeId: 1 }, "possible"],
  ["1_1.2_1.2", { kind: "elect", nodeId: 1, isNextElection: true }, "impossible"],
  ["1.3_1_2", { kind: "overwrite-majority", isNextElection: true }, "possible"],
  ["1_1_-", { kind: "overwrite-majority", isNextElection: true }, "impossible"],
  ["1_1_-", { kind: "overwrite-majority" }, "unknown"],
  ["-_-_-", { kind: "produce-logs", logs: "1 1\n1 2\n-" }, "possible"],
  ["-_-_-", { kind: "produce-logs", logs: "1 3\n2 3\n-" }, "impossible"],
  ["1_1_-", { kind: "produce-logs", logs: "1 1\n1\n1" }, "impossible"],
  ["1_1_-", { kind: "produce-logs", logs: "2\n2\n2" }, "impossible"],
])("from the logs %s, the goal %j is %s", (text, goal, kind) => {
  const run = { seed: 1, nodeCount: 3, logs: parseStartingLogs(logLinesOf(text)), actions: [] };
  expect(feasibilityOf(goal, { run, atUs: CLUSTER_STARTED_US }).kind).toBe(kind);
});
