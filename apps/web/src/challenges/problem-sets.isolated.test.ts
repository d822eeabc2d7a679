/** Tests how a browser keeps the answers to a set, and that wrong answers get no credit. */
import {
  CHALLENGES,
  CLUSTER_STARTED_US,
  type Goal,
  type RunWithEndTime,
} from "@raftarium/lessons/challenges";
import { createReferee } from "@raftarium/lessons/referee";
import type { ClusterAction } from "@raftarium/faults";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { compress } from "../sources/simulation-url.ts";
import type { Simulation } from "../state/simulation.ts";
import { encodeExercise, encodeSolution } from "./links.ts";
import {
  adoptAnswers,
  changeSubmission,
  checkSetSize,
  decodeItem,
  encodeSet,
  encodeSubmission,
  gradeAnswers,
  IMPOSSIBLE,
  openSet,
  recordAnswer,
} from "./problem-sets.ts";
import { saveStudentName } from "./progress.ts";

const visit = (link: string | URL): void => void vi.stubGlobal("location", new URL(link));

beforeEach(() => {
  const items: Record<string, string> = Object.create({
    getItem: (key: string) => items[key] ?? null,
    setItem: (key: string, value: string) => (items[key] = value),
  }) as Record<string, string>;
  vi.stubGlobal("localStorage", items);
  vi.stubGlobal("history", { replaceState: (_: null, __: string, url: URL) => visit(url) });
  visit("http://localhost/");
});

describe("saved answers", () => {
  const queries = ["1.2_1_1", "1_1.2_1"].map((logs) => `question=next-leader&logs=${logs}`);
  const own = { name: "Ann", answers: [["a"], ["b"]] };

  async function visitSet(title: string, submission?: object) {
    const answers = submission && `&answers=${await compress(JSON.stringify(submission))}`;
    visit((await encodeSet({ title, queries })) + (answers ?? ""));
    return openSet(new URLSearchParams(location.search));
  }

  const linked = { name: "Bo", answers: [["a"], null] };

  test("a link's answers are read-only, even if they extend the saved ones", async () => {
    await visitSet("Week 1", linked);
    await changeSubmission((before) => ({ ...before, name: "Cy" }));
    expect(await recordAnswer(1, ["d"])).toMatchObject({ place: "link", submission: linked });
    expect((await visitSet("Week 1")).submission).toEqual({ name: "", answers: [null, null] });
  });

  test("a set starts with the name that was entered for a challenge", async () => {
    saveStudentName("Zoë");
    await visitSet("Week 1");
    expect((await recordAnswer(0, ["a"])).saved).toEqual({ name: "Zoë", answers: [["a"], null] });
  });

  test("adoption replaces only the saved answers that the student was told about", async () => {
    const { saved: stale } = await visitSet("Week 1");
    await changeSubmission(() => own);
    await visitSet("Week 1", linked);
    expect(await adoptAnswers(stale)).toMatchObject({ place: "link", saved: own });
    expect(await adoptAnswers(own)).toMatchObject({ place: "browser", submission: linked });
    await Promise.all([
      ...["An", "Ann"].map((name) => changeSubmission((before) => ({ ...before, name }))),
      recordAnswer(1, ["b"]),
    ]);
    expect(location.search).not.toContain("answers");
    expect((await visitSet("Week 1")).submission).toEqual(own);
  });

  test("without storage, adopted answers are editable in the address, but not in the hand-in link", async () => {
    vi.stubGlobal("localStorage", undefined);
    await adoptAnswers((await visitSet("Week 1", linked)).saved);
    const { submission } = await recordAnswer(1, ["b"]);
    expect(submission.answers).toEqual(own.answers);
    expect(await openSet(new URLSearchParams(location.search))).toMatchObject({
      place: "address",
      submission,
    });
    const { searchParams } = new URL(await encodeSubmission(submission));
    expect(await openSet(searchParams)).toMatchObject({ place: "link", submission });
  });

  test("a set keeps its answers under a new title", async () => {
    await visitSet("Week 1");
    await changeSubmission(() => own);
    expect((await visitSet("Week 2")).submission).toEqual(own);
  });

  test.each(["Week 1", "Week 2"])(
    "answers that 0.16.0 saved open under the title %s",
    async (title) => {
      const set = await compress(JSON.stringify({ title: "Week 1", queries }));
      localStorage.setItem(`raftarium.set.${set}`, await compress(JSON.stringify(own)));
      expect((await visitSet(title)).submission).toEqual(own);
    },
  );

  test("a set accepts 20 problems, and refuses the 21st", async () => {
    const check = (count: number) =>
      checkSetSize({ title: "", queries: Array.from({ length: count }, () => queries[0]!) });
    expect((await check(20)).queries).toHaveLength(20);
    await expect(check(21)).rejects.toThrow("at most 20 problems");
  });
});

describe("grades of exercises", () => {
  const referee = createReferee();
  const simulation = {
    referee: async (method, ...args) => Reflect.apply(referee[method], null, args) as never,
  } as Pick<Simulation, "referee">;

  /** Grades an answer as Grade does, with the exercise and the run both decoded from links. */
  async function grade(goal: Goal, start: RunWithEndTime, answer: string): Promise<boolean | null> {
    const exercise = { title: "Exercise", text: "", goal, hints: [] };
    const item = await decodeItem(new URL(await encodeExercise(exercise, start)).search);
    return (await gradeAnswers([item], [[answer]], simulation))[0]!;
  }

  const answerOf = async (start: RunWithEndTime, end: RunWithEndTime): Promise<string> =>
    new URL(await encodeSolution(start, end)).searchParams.get("solution")!;

  /** Performs the actions at the start, and waits for 100 ms. */
  function play(start: RunWithEndTime, ...actions: ClusterAction[]): Promise<string> {
    const timed = [
      ...start.run.actions,
      ...actions.map((action) => ({ atUs: start.atUs, action })),
    ];
    return answerOf(start, { run: { ...start.run, actions: timed }, atUs: start.atUs + 100_000 });
  }

  test.each(CHALLENGES)("only the whole solution of $name gets credit", async ({ name, goal }) => {
    const [start, end] = [referee.start(name), referee.solution(name)];
    const { atUs } = referee.checkGoal(end, goal, start.atUs)!;
    const actions = end.run.actions.filter(
      (timed, at) => timed.atUs < atUs || at < start.run.actions.length,
    );
    const early = { run: { ...end.run, actions }, atUs: Math.max(start.atUs, atUs - 1) };
    const solution = await answerOf(start, end);
    expect(await grade(goal, start, solution)).toBe(true);
    expect(await grade(goal, start, await answerOf(start, early))).toBe(false);
    expect(await grade(goal, start, IMPOSSIBLE)).toBe(false);
    expect(await grade(goal, referee.withMissingRule(start, null), solution)).toBe(false);
  });

  test.each<[Goal, string]>([
    [{ kind: "elect", nodeId: 1 }, "impatient-leader"],
    [{ kind: "commit-write" }, "confident-reader"],
    [{ kind: "converge" }, "confident-reader"],
  ])("the goal %j gets no credit for what the setup of %s did", async (goal, name) => {
    const start = referee.start(name);
    expect(referee.checkGoal(start, goal, 0)).not.toBeNull();
    expect(await grade(goal, start, await play(start))).toBe(false);
  });

  test("an election counts only for its winner, and only from logs with which it can win", async () => {
    const startWith = (logs: number[][]): RunWithEndTime => ({
      run: { seed: 1, nodeCount: 3, basicElections: true, logs, actions: [] },
      atUs: CLUSTER_STARTED_US,
    });
    const [ahead, behind] = [startWith([[1, 1], [1], [1]]), startWith([[1], [1, 1], [1, 1]])];
    const goal = { kind: "elect", nodeId: 1, isNextElection: true } as const;
    const answer = await play(ahead, { kind: "campaign", nodeId: 1 });
    expect([
      await grade(goal, ahead, answer),
      await grade({ ...goal, nodeId: 2 }, ahead, answer),
      await grade(goal, behind, answer),
      await grade(goal, ahead, IMPOSSIBLE),
      await grade(goal, behind, IMPOSSIBLE),
    ]).toEqual([true, false, false, false, true]);
  });
});
