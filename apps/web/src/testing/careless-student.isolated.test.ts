/**
 * A careless student takes every lesson: with one bad habit in each step, and despite any warning.
 * Every result, headline and verdict on a prediction must be true of the simulated run, only the student's own actions may tick
 * a task, and the lesson must still reach its end.
 */
import type { ClientRequest } from "@raftarium/faults";
import {
  LESSONS,
  NEW_STEP_ATTEMPT,
  checklistOf,
  currentStepOf,
  isStepComplete,
  choosePrediction,
  obstacleOf,
  predictionChoiceOf,
  stepStartOf,
  stepViewOf,
  stepsOf,
  type Lesson,
  type LessonMove,
  type LessonProgress,
  type Task,
} from "@raftarium/lessons";
import { spansToText } from "@raftarium/narration";
import { createRng, type ReplayedRun } from "@raftarium/sim-cluster/testing";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { REQUEST_DEFAULTS } from "../commands/types.ts";
import { sendUntilCanceled, stopWaiting } from "../panels/client/send-request.ts";
import { findFalseClaims } from "./lesson-claims.ts";
import { LessonPage } from "./lesson-page.ts";

// These modules need a browser.
vi.mock("../state/failures.ts", () => ({}));
vi.mock("../state/selections.ts", () => ({}));
vi.mock("../state/compression.ts", () => ({
  createCompressor: () => () => new Promise(() => {}),
  whenCompressed: () => Promise.resolve(),
}));
vi.mock("../state/lesson-navigation.ts", () => ({
  lessonNavigation: { get: () => ({ shown: "lesson" }), change() {} },
}));
vi.mock("../state/challenge-navigation.ts", () => ({}));
vi.mock("../lessons/saved-progress.ts", () => ({ restoreProgress: () => null, saveProgress() {} }));

beforeEach(
  () =>
    void vi.useFakeTimers({
      toFake: ["setTimeout", "setInterval", "clearInterval", "performance"],
    }),
);
afterEach(() => void vi.useRealTimers());

const SEED = Number(process.env["STUDENT_SEED"] ?? 1);
/** The cluster seconds that outlast a node's wait for a leader. */
const TOO_LONG_S = 5.5;
/** The cluster seconds that outlast an election and a lease. */
const LONG_S = 3;
/** The cluster seconds that outlast an election. */
const A_WHILE_S = 1;
/** The cluster seconds after which an election may still be in progress. */
const A_MOMENT_S = 0.15;

/** At this speed, `A_WHILE_S` outlasts a timeout that was computed at real time. */
const SLOW_SPEED = 0.05;

type Rng = ReturnType<typeof createRng>;

/** How the student departs from a step's checklist. */
interface Habit {
  /** The speed that the student selects. The default is a seeded choice. */
  readonly speed?: number;
  /** The cluster seconds for which the student lets time run before the first item. */
  readonly unfreezesForS?: number;
  /** The cluster seconds that the student waits after each action. */
  readonly waitsS?: number;
  /** Reorders the indexes of the items, given those that are actions. */
  readonly order?: (items: number[], actions: readonly number[], rng: Rng) => readonly number[];
  readonly picksAnotherNode?: true;
  /** If true, the student repeats the first action at once. */
  readonly repeats?: true;
  /** If true, the student knows the next step, and does its items before pressing Next. */
  readonly isAhead?: true;
  /** Selects the tasks that the student leaves out. */
  readonly skips?: (task: Task) => boolean;
  /** The student's reaction to a pending request. "Later" means at the start of the next step. */
  readonly whilePending?: "slows down" | "stops waiting" | "stops waiting later";
}

const beginsWith = (position: number): Habit => ({
  waitsS: A_WHILE_S,
  unfreezesForS: 0,
  order: (items, actions) => [...new Set([actions[position] ?? actions.at(-1) ?? 0, ...items])],
});

const isOptionalAction = (task: Task): boolean => task.isOptional === true && "moves" in task;

const HABITS: Readonly<Record<string, Habit>> = {
  "unfreezes first at real time": { speed: 1, unfreezesForS: 0 },
  "unfreezes first and waits too long": { speed: 1, unfreezesForS: LONG_S },
  "waits too long after each action": { speed: 1, waitsS: TOO_LONG_S },
  "begins with the second action": beginsWith(1),
  "begins with the third action": beginsWith(2),
  "swaps the last two actions": {
    waitsS: A_WHILE_S,
    order(items, actions) {
      const [a = 0, b = a] = actions.slice(-2);
      return items.with(a, b).with(b, a);
    },
  },
  "shuffles the items in a hurry": {
    order: (items, _, rng) =>
      items
        .map((item) => ({ item, rank: rng.integer(0, 1000) }))
        .toSorted((a, b) => a.rank - b.rank)
        .map(({ item }) => item),
  },
  "picks another node": { picksAnotherNode: true },
  "acts before pressing Next": { isAhead: true, speed: 1 },
  "skips the optional actions": { skips: isOptionalAction },
  "does the first action twice": { repeats: true },
  "acts at once, without waiting": { speed: 1, order: (_, actions) => actions },
  "acts after a moment, without waiting": {
    speed: 1,
    waitsS: A_MOMENT_S,
    order: (_, actions) => actions,
  },
  "does only the first action": {
    speed: 1,
    waitsS: TOO_LONG_S,
    order: (_, actions) => actions.slice(0, 1),
  },
  "slows down while a request is pending": { speed: 1, whilePending: "slows down" },
  "stops waiting for each request": { whilePending: "stops waiting" },
  "stops waiting in the next step": { whilePending: "stops waiting later" },
};

/** The habits that have exposed a false statement of a lesson. */
const HABIT_IN_CI: Readonly<Record<string, string>> = {
  "new-members": "does only the first action",
  "a-stale-read": "slows down while a request is pending",
  "no-answer": "stops waiting in the next step",
  "a-lock-that-expired": "stops waiting for each request",
};

/** Redirects a move that names a node to the next one. */
function toAnotherNode(move: LessonMove, nodeCount: number): LessonMove {
  if (move.kind !== "act") return move;
  const { action } = move;
  const other = (nodeId: number | null): number => ((nodeId ?? 0) % nodeCount) + 1;
  if (action.kind === "request") {
    const request = { ...action.request, nodeId: other(action.request.nodeId) };
    return { kind: "act", action: { ...action, request } };
  }
  return "nodeId" in action
    ? { kind: "act", action: { ...action, nodeId: other(action.nodeId) } }
    : move;
}

function withNewRequestId(move: LessonMove): LessonMove {
  if (move.kind !== "act" || move.action.kind !== "request") return move;
  const request = { ...move.action.request, requestId: `${move.action.request.requestId}-again` };
  return { kind: "act", action: { kind: "request", request } };
}

/** The kinds of the moves that the student has made since the previous step's result. */
const ownMoves = new Set<string>();

function kindOf(move: LessonMove): string {
  if (move.kind !== "act") return move.kind;
  return move.action.kind === "step" ? "campaign" : move.action.kind;
}

/** Returns the ticked tasks whose kind of move the student has not made. */
function findFalseTicks(progress: LessonProgress, start: LessonProgress): readonly string[] {
  const { title, tasks } = currentStepOf(progress);
  const context = { view: start.start, names: start.names };
  const ticked = checklistOf(progress).flatMap(({ text, isDone }) =>
    isDone ? spansToText(text) : [],
  );
  const texts = checklistOf({ ...progress, results: [], attempt: NEW_STEP_ATTEMPT }).map(
    ({ text }) => spansToText(text),
  );
  return texts
    .filter((text) => ticked.includes(text))
    .filter((text) =>
      tasks[texts.indexOf(text)]!.moves?.(context).some((move) => !ownMoves.has(kindOf(move))),
    )
    .map((text) => `${title}: ticked '${text}'`);
}

async function findFalseHeadline(page: LessonPage): Promise<readonly string[]> {
  const moment = page.momentAt(page.view.timeUs);
  const headline = stepViewOf(page.progress).headlineOf?.(page.view);
  await page.frame();
  return headline === undefined ? [] : findFalseClaims(headline, page.replay(moment));
}

/** The ids of the student's requests for which the page still waits. */
const pendingIds = new Set<string>();
/** The student's requests whose line shows no response, with the branch that has this line. */
const unansweredIds = new Map<string, number>();

/** Sends a request as the client form does. */
async function send({ timeline, simulation }: LessonPage, sent: ClientRequest): Promise<void> {
  const request = { ...sent, timeoutMs: REQUEST_DEFAULTS.timeoutMs };
  const services = { timeline, simulation, source: simulation };
  const { currentBranchId } = simulation.state.get();
  pendingIds.add(request.requestId);
  const { response, isCanceled } = await sendUntilCanceled(
    services,
    simulation.commands.sendRequest,
    request,
  );
  pendingIds.delete(request.requestId);
  if (isCanceled === true || response.outcome === "unknown")
    unansweredIds.set(request.requestId, currentBranchId);
}

/** Returns the requests whose client has a response in the run, although their line shows none. */
function findFalseLines({ simulation }: LessonPage, run: ReplayedRun): readonly string[] {
  return run.actions.flatMap(({ action, result }) =>
    action.kind === "request" &&
    unansweredIds.get(action.request.requestId) === simulation.state.get().currentBranchId &&
    result?.outcome === "ok"
      ? `The line of ${action.request.key} shows no response`
      : [],
  );
}

async function perform(
  page: LessonPage,
  move: LessonMove,
  { whilePending }: Habit = {},
): Promise<void> {
  const { commands } = page.simulation;
  ownMoves.add(kindOf(move));
  if (move.kind === "act" && move.action.kind === "request") {
    void send(page, move.action.request);
    if (whilePending === "stops waiting") {
      // In running time, a frame would outlast the request.
      if (page.view.frozen) await page.frame();
      stopWaiting(move.action.request.requestId);
    } else if (whilePending === "slows down") {
      await commands.setSpeed(SLOW_SPEED);
      await page.wait(A_WHILE_S, () => pendingIds.size === 0);
    }
  } else if (move.kind === "act") void commands.act(move.action);
  else if (move.kind === "deliver") page.controller.deliver(move.delivery);
  else if (move.kind === "freeze" || move.kind === "thaw") void commands[move.kind]();
  await page.frame();
}

/** Does every item of a step, until the page says that the step is done. */
async function doItems(
  page: LessonPage,
  habit: Habit,
  rng: Rng,
  at = page.progress.at,
): Promise<void> {
  const isDone = (): boolean => page.progress.results.length > at;
  const { tasks } = stepsOf(page.progress.lesson)[at]!;
  const speed = habit.speed ?? [0.2, 0.5, 1][rng.integer(0, 2)]!;
  const isSlow = habit.whilePending === "slows down" && pendingIds.size > 0;
  await page.simulation.commands.setSpeed(isSlow ? SLOW_SPEED : speed);
  if (habit.whilePending === "stops waiting later") for (const id of pendingIds) stopWaiting(id);
  if (habit.unfreezesForS !== undefined && !isDone()) {
    await perform(page, { kind: "thaw" });
    await page.wait(habit.unfreezesForS, isDone);
  }
  const items = [...tasks.keys()];
  const actions = items.filter((index) => tasks[index]!.moves !== undefined);
  for (const index of habit.order?.(items, actions, rng) ?? items) {
    if (habit.skips?.(tasks[index]!) === true) continue;
    const { view, progress } = page;
    const context = { view, names: progress.names, deliveries: progress.attempt.deliveries };
    const moves = tasks[index]!.moves?.(context);
    const again = habit.repeats === true && index === actions[0] ? moves : undefined;
    for (const move of again ?? []) await perform(page, withNewRequestId(move));
    for (const move of moves ?? (view.frozen ? [{ kind: "thaw" } as const] : [])) {
      if (isDone()) return;
      const isAstray = habit.picksAnotherNode === true && index === actions[0];
      await perform(page, isAstray ? toAnotherNode(move, view.nodes.length) : move, habit);
    }
    if (isDone()) return;
    const isTicked = (): boolean =>
      isDone() || (page.progress.attempt.tasks[index] ?? null) !== null;
    // A long wait would only cost time under a load, or while the page insists on a rewind.
    const isFutile = obstacleOf(page.progress)?.wayOut === "restart";
    const limitS = page.view.load?.requestsPerSecond ? 0 : isFutile ? A_WHILE_S : Infinity;
    if (moves === undefined) await page.wait(isFutile ? A_WHILE_S : LONG_S, isTicked);
    else await page.wait(Math.min(habit.waitsS ?? 0, limitS), isDone);
  }
}

/** Returns the answers that the page calls right, and its explanation for each node of a selection. */
function listPredictionVerdicts(progress: LessonProgress): readonly string[] {
  const { options = [], nodes } = currentStepOf(progress).prediction ?? {};
  const asked = nodes?.(stepStartOf(progress)) ?? [];
  const rightIds = asked.filter(({ isExpected }) => isExpected).map(({ nodeId }) => nodeId);
  const mistakes = asked.map(({ nodeId, isExpected }) =>
    isExpected ? rightIds.filter((id) => id !== nodeId) : [...rightIds, nodeId],
  );
  return [...options.keys(), ...mistakes].flatMap((answer) => {
    const { text, isRight, misconception } = predictionChoiceOf(
      choosePrediction(progress, answer),
    )!;
    // The explanation of a wrong option states a rule of Raft, and nothing about the run.
    if (typeof answer === "number") return isRight === true ? `Right: ${spansToText(text)}` : [];
    return spansToText(misconception);
  });
}

/** Returns the false statements of the result that the page has just shown, its marks and its prediction. */
function checkResult(page: LessonPage, progress: LessonProgress): readonly string[] {
  const { title, freezes, sketch } = currentStepOf(progress);
  if (sketch !== undefined) return [];
  const { pieces, view } = progress.results[progress.at]!;
  // A step that freezes is checked where the simulation stands, because the next one starts there.
  const moment = page.momentAt(freezes === true ? null : view.timeUs);
  const marks = stepViewOf(progress)
    .marksOf(view)
    .flatMap((mark) =>
      mark.kind === "node" ? `Node ${mark.nodeId}: ${mark.text}, ${mark.detail}` : [],
    );
  const text = [spansToText(pieces), ...marks].join("\n");
  const run = page.replay(moment);
  return [text, ...listPredictionVerdicts(progress)]
    .flatMap((each) => findFalseClaims(each, run))
    .concat(findFalseLines(page, run))
    .map((claim) => `${title}: ${claim}`);
}

/** Takes a whole lesson, and returns its false statements and ticks. */
async function takeLesson(lesson: Lesson, habit: Habit, rng: Rng): Promise<readonly string[]> {
  const page = new LessonPage(lesson, () => rng.integer(50, 400));
  const { controller } = page;
  const untrue: string[] = [];
  let resultCount = 0;
  controller.state.subscribe(() => {
    const { progress } = controller.state.get();
    if (progress === null) return;
    const isNew = progress.results.length > resultCount;
    resultCount = progress.results.length;
    if (isNew) untrue.push(...checkResult(page, progress));
  });
  await page.idle();
  for (const each of [ownMoves, pendingIds, unansweredIds]) each.clear();
  for (const [at, { title, sketch }] of stepsOf(lesson).entries()) {
    const start = page.progress;
    await doItems(page, habit, rng);
    untrue.push(...findFalseTicks(page.progress, start));
    if (sketch === undefined) untrue.push(...(await findFalseHeadline(page)));
    // 'Do it for me' follows the lesson's advice, and takes the rewind that it offers.
    controller.performStep();
    await page.idle();
    const { problem } = controller.state.get();
    expect(page.progress.results.length, `${title}: ${problem}`).toBe(at + 1);
    ownMoves.clear();
    if (habit.isAhead === true && at < lesson.steps.length) await doItems(page, habit, rng, at + 1);
    controller.next();
    await page.idle();
  }
  return untrue;
}

describe.each(LESSONS)("lesson $name", (lesson) => {
  const tasks = stepsOf(lesson).flatMap((step) => step.tasks);
  const names = Object.keys(HABITS).filter((name) => tasks.some(HABITS[name]!.skips ?? Boolean));
  // The lessons take the habits in turn. The nightly suite runs all combinations.
  const sampled = [HABIT_IN_CI[lesson.name] ?? names[LESSONS.indexOf(lesson) % names.length]!];
  test.each(process.env["TEST_SCALE"] === undefined ? sampled : names)(
    "shows only what is true to a student who %s",
    async (name) => {
      const rng = createRng(SEED)
        .fork(LESSONS.indexOf(lesson))
        .fork(Object.keys(HABITS).indexOf(name));
      expect(await takeLesson(lesson, HABITS[name]!, rng)).toEqual([]);
    },
  );
});

test("a put that is slower than its prediction shows its own duration, and no verdict", async () => {
  const page = new LessonPage(
    LESSONS.find(({ name }) => name === "two-data-centers")!,
    () => 50,
  );
  await page.idle();
  while (page.progress.at < 3) {
    page.controller.performStep();
    await page.idle();
    page.controller.next();
    await page.idle();
  }
  await doItems(page, { speed: 1, order: () => [0, 1, 2] }, createRng(SEED));
  const disk = { delayMs: 130, fail: false, full: false };
  for (const { nodeId } of page.view.nodes)
    await perform(page, { kind: "act", action: { kind: "disk", nodeId, disk } });
  await doItems(page, { speed: 1, order: () => [3], waitsS: A_WHILE_S }, createRng(SEED));
  expect(checkResult(page, page.progress)).toEqual([]);
  expect(spansToText(page.progress.results[3]!.pieces)).toContain("Yours took 210 ms.");
  expect(predictionChoiceOf(choosePrediction(page.progress, 1))!.isRight).toBeNull();
});

describe("a write at real time, with a frame every 400 ms", () => {
  async function putAfterUnfreeze(isReal: boolean): Promise<LessonPage> {
    const page = new LessonPage(
      LESSONS.find(({ name }) => name === "a-write")!,
      () => 400,
      isReal,
    );
    await page.idle();
    await doItems(page, { speed: 1, unfreezesForS: 0 }, createRng(SEED));
    await page.wait(A_WHILE_S);
    return page;
  }

  /** Checks that the second step begins as its text says, and thus reaches its own result. */
  async function expectUncommittedStart(page: LessonPage): Promise<void> {
    expect(obstacleOf(page.progress)).toBeNull();
    page.controller.performStep();
    await page.idle();
    expect(spansToText(page.progress.results[1]!.pieces)).toContain("have the entry on disk");
  }

  test("a simulation stops at the append, and a change of speed leaves it there", async () => {
    const page = await putAfterUnfreeze(false);
    await page.simulation.commands.setSpeed(0.5);
    await page.wait(A_WHILE_S);
    expect(isStepComplete(page.progress)).toBe(true);
    expect(page.view).toMatchObject({ speed: 0.5, frozen: true });
    expect([...page.view.requests.values()].map(({ outcome }) => outcome)).toEqual([null]);
  });

  test("a step is not checked until the history of real processes has loaded", async () => {
    const page = new LessonPage(
      LESSONS.find(({ name }) => name === "a-write")!,
      () => 50,
      true,
    );
    await page.idle();
    const { progress, timeline } = page;
    timeline.begin([], performance.now(), 1);
    await page.frame();
    expect(page.progress).toBe(progress);
  });

  test("real processes say what happened instead, and Next continues without a result", async () => {
    const page = await putAfterUnfreeze(true);
    expect(spansToText(obstacleOf(page.progress)!.text)).toContain("Time ran on");
    page.controller.next();
    await page.idle();
    expect(page.progress).toMatchObject({ at: 1, results: [{ skipped: true }] });
    await expectUncommittedStart(page);
  });

  test("real processes return to a frozen result that time has left before Next", async () => {
    const page = new LessonPage(
      LESSONS.find(({ name }) => name === "a-write")!,
      () => 50,
      true,
    );
    await page.idle();
    page.controller.performStep();
    await page.idle();
    await perform(page, { kind: "thaw" });
    await page.wait(A_WHILE_S);
    page.controller.next();
    await page.idle();
    await expectUncommittedStart(page);
  });

  test("real processes replay a step that the student continues from before its event", async () => {
    const page = new LessonPage(
      LESSONS.find(({ name }) => name === "a-write")!,
      () => 50,
      true,
    );
    await page.idle();
    await perform(page, { kind: "act", action: { kind: "crash", nodeId: 2 } });
    page.controller.continueWithoutResult();
    await page.idle();
    page.controller.performStep();
    await page.idle();
    expect(page.progress.results.map(({ skipped }) => skipped)).toEqual([true, undefined]);
  });
});

describe("log repair on real processes", () => {
  const lesson = LESSONS.find(({ name }) => name === "log-repair")!;

  test("the question shows no entry of the first round, whose keys need no consent", async () => {
    const confirm = vi.fn(() => true);
    vi.stubGlobal("confirm", confirm);
    const page = new LessonPage(lesson, () => 50, true);
    await page.idle();
    while (page.progress.at < lesson.steps.length) {
      page.controller.next();
      await page.idle();
    }
    const { fromIndex = 1 } = stepViewOf(page.progress);
    const teas = page.view.nodes
      .flatMap(({ entries }) => entries)
      .filter(({ description }) => description === "drink=tea");
    const indexes = [...new Set(teas.map(({ index }) => index))].toSorted((a, b) => a - b);
    expect(indexes.map((index) => index >= fromIndex)).toEqual([false, true]);
    expect(confirm).not.toHaveBeenCalled();
  });

  test.each([
    ["few keys", 0],
    ["more keys than a view holds", 100],
  ])("the user's key survives a refusal, in a store with %s", async (_, otherCount) => {
    vi.stubGlobal("confirm", () => false);
    const page = new LessonPage(lesson, () => 50, true);
    await page.idle();
    const { commands } = page.simulation;
    for (const key of [...Array.from({ length: otherCount }, (_each, at) => `a${at}`), "fruit"]) {
      const put = { operation: "put", key, value: "fig", requestId: `page-${key}` } as const;
      void commands.act({ kind: "request", request: { ...REQUEST_DEFAULTS, ...put } });
    }
    await perform(page, { kind: "thaw" });
    await page.wait(A_WHILE_S);
    const lastIndexes = page.view.nodes.map(({ lastIndex }) => lastIndex);
    page.controller.restartStep();
    await page.idle();
    expect(page.controller.state.get().problem).toContain("would delete the key fruit.");
    expect(page.view.nodes.map(({ lastIndex }) => lastIndex)).toEqual(lastIndexes);
  });
});
