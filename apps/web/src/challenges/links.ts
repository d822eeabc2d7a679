/**
 * Encodes exercises and solutions as links. An exercise is a link to its first moment with an
 * `exercise` parameter. A solution is the link of a challenge or an exercise with a `solution` parameter.
 */
import type { TimedAction } from "@raftarium/faults";
import { readActions } from "@raftarium/faults/read-actions";
import {
  CHALLENGES,
  EXERCISE_LIMITS,
  feasibilityOf,
  readExercise,
  type Challenge,
  type Exercise,
  type RunWithEndTime,
} from "@raftarium/lessons/challenges";
import { messageOf } from "../commands/types.ts";
import {
  compress,
  decodeRunUrl,
  decompress,
  encodeRunUrl,
  URL_LENGTH_MAX,
} from "../sources/simulation-url.ts";

/**
 * The maximum cluster time of an exercise's setup and of its solution. They are limited because
 * opening a link simulates each several times.
 */
const DURATION_US_MAX = 600_000_000;

/**
 * Fills in `isLegacy` where an action's meaning changed after its release. New links state it, so
 * an action without it comes from an older link.
 */
function withLegacyDefault(actions: readonly TimedAction[], isLegacy: boolean): TimedAction[] {
  return actions.map(({ atUs, action }) =>
    action.kind === "partition" ||
    action.kind === "add-node" ||
    action.kind === "wipe" ||
    action.kind === "link" ||
    action.kind === "links"
      ? { atUs, action: { isLegacy, ...action } }
      : { atUs, action },
  );
}

function checkDuration(what: string, us: number): void {
  if (us <= DURATION_US_MAX) return;
  throw new Error(
    `Expected ${what} of at most ${DURATION_US_MAX / 1e6} seconds of cluster time, but it has ${Math.ceil(us / 1e6)}.`,
  );
}

function checkGradable({ goal, mayBeImpossible }: Exercise, start: RunWithEndTime): void {
  if (mayBeImpossible !== true || feasibilityOf(goal, start).kind !== "unknown") return;
  throw new Error(
    "Raftarium cannot prove whether this goal can be reached, so it cannot grade “impossible”. Let students answer only with a run.",
  );
}

export async function withParameter(
  base: string,
  name: string,
  value: unknown,
  advice: string,
  lengthMax = URL_LENGTH_MAX,
): Promise<string> {
  const url = new URL(base);
  url.searchParams.set(name, await compress(JSON.stringify(value)));
  if (url.href.length <= lengthMax) return url.href;
  throw new Error(
    `Expected a link of at most ${lengthMax} characters, but it has ${url.href.length}. ${advice}`,
  );
}

export async function readParameter<Result>(
  text: string,
  read: (input: unknown) => Result,
): Promise<Result> {
  const input: unknown = await decompress(text)
    .then((json): unknown => JSON.parse(json))
    .catch((error: unknown) => {
      throw new Error("This link is damaged, or was cut off. Ask for it again.", { cause: error });
    });
  try {
    return read(input);
  } catch (error) {
    throw new Error(`This link is damaged. ${messageOf(error)}`, { cause: error });
  }
}

/** Returns the ids that the nodes of a run can have at its end. */
export function nodeIdsOf({ run }: RunWithEndTime): readonly number[] {
  const added = run.actions.filter(
    ({ action }) => action.kind === "add-node" || action.kind === "wipe",
  );
  return Array.from({ length: run.nodeCount + added.length }, (_, at) => at + 1);
}

export async function encodeExercise(exercise: Exercise, start: RunWithEndTime): Promise<string> {
  checkDuration("a start", start.atUs);
  checkGradable(exercise, start);
  const advice = "Shorten the text, or prepare the moment with fewer actions.";
  const run = { ...start.run, actions: withLegacyDefault(start.run.actions, false) };
  const base = await encodeRunUrl({ ...start, run, traceHash: null }, location.href);
  if (base === null) throw new Error(`This moment does not fit into a link. ${advice}`);
  return withParameter(base, "exercise", exercise, advice);
}

export async function decodeExercise(
  parameters: URLSearchParams,
): Promise<{ exercise: Exercise; start: RunWithEndTime }> {
  const { run, atUs } = await decodeRunUrl(parameters);
  if (atUs === null || run.actions.some((timed) => timed.atUs > atUs)) {
    throw new Error(
      "This link is damaged: expected 'at' to give the time at which the exercise starts.",
    );
  }
  checkDuration("a start", atUs);
  const start = {
    run: { ...run, actions: withLegacyDefault(run.actions, true), beginsUs: atUs },
    atUs,
  };
  const exercise = await readParameter(parameters.get("exercise") ?? "", (input) =>
    readExercise(input, nodeIdsOf(start)),
  );
  checkGradable(exercise, start);
  return { exercise, start };
}

export function findChallenge(name: string): Challenge {
  const challenge = CHALLENGES.find((each) => each.name === name);
  if (challenge !== undefined) return challenge;
  throw new Error(
    `There is no challenge '${name}'. There are: ${CHALLENGES.map((each) => each.name).join(", ")}.`,
  );
}

export interface Solution extends RunWithEndTime {
  /** The student's name. The answers to a set, and links up to 0.19.0, have none. */
  readonly name?: string;
  /** True for the answer that the goal cannot be reached, which has no actions. */
  readonly isImpossible?: boolean;
}

/** Returns true if "impossible" is the correct answer to an exercise. */
export function isProvenImpossible(item: {
  readonly exercise: Exercise;
  readonly start: RunWithEndTime;
}): boolean {
  return feasibilityOf(item.exercise.goal, item.start).kind === "impossible";
}

/** Returns the link of this page's challenge, with the actions that lead from `start` to `end`. */
export function encodeSolution(
  start: RunWithEndTime,
  end: Solution,
  base = location.href,
): Promise<string> {
  const actions = withLegacyDefault(end.run.actions, false)
    .slice(start.run.actions.length)
    .map(({ atUs, action }) => ({ atUs: atUs - start.atUs, action }));
  const durationUs = end.atUs - start.atUs;
  checkDuration("a solution", durationUs);
  const solution = { actions, durationUs, name: end.name, isImpossible: end.isImpossible };
  return withParameter(base, "solution", solution, "Solve it with fewer actions.");
}

/** Returns only the `solution` parameter of a solution's link. */
export async function encodeAnswer(start: RunWithEndTime, end: Solution): Promise<string> {
  return new URL(await encodeSolution(start, end, location.origin)).searchParams.get("solution")!;
}

/**
 * Decodes a solution. It holds only the learner's actions, so it cannot change the starting state
 * or which rule is missing.
 */
export function decodeSolution(text: string, start: RunWithEndTime): Promise<Solution> {
  return readParameter(text, (input) => {
    const fields = (input ?? {}) as Readonly<Record<string, unknown>>;
    const actions = withLegacyDefault(readActions(fields["actions"]), true);
    const { durationUs, name, isImpossible } = fields;
    if (
      typeof durationUs !== "number" ||
      !Number.isSafeInteger(durationUs) ||
      durationUs < (actions.at(-1)?.atUs ?? 0)
    ) {
      throw new Error("Expected the solution to end after its last action, but it does not.");
    }
    checkDuration("a solution", durationUs);
    const shifted = actions.map(({ atUs, action }) => ({ atUs: start.atUs + atUs, action }));
    return {
      run: { ...start.run, actions: [...start.run.actions, ...shifted] },
      atUs: start.atUs + durationUs,
      ...(typeof name === "string" && { name: name.slice(0, EXERCISE_LIMITS.title) }),
      ...(isImpossible === true && { isImpossible }),
    };
  });
}
