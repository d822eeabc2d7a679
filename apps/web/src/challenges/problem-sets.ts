/**
 * Encodes problem sets and a student's answers as links. A set lists the query strings of its
 * questions and exercises. No link contains a grade, so answers are checked whenever it is opened.
 */
import {
  EXERCISE_LIMITS,
  feasibilityOf,
  type Exercise,
  type RunWithEndTime,
} from "@raftarium/lessons/challenges";
import {
  fail,
  readQuestion,
  solveQuestion,
  wrongPartsOf,
  type Answer,
  type SolvedQuestion,
} from "@raftarium/lessons/questions";
import { decodeExercise, decodeSolution, readParameter, withParameter } from "./links.ts";
import { URL_LENGTH_MAX } from "../sources/simulation-url.ts";
import type { Simulation } from "../state/simulation.ts";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";

const ITEMS_MAX = 20;
/** The rest of a link is reserved for the student's answers. */
const SET_LENGTH_MAX = 5000;
const DRAFT_KEY = "raftarium.set-draft";
/** The answer to an exercise is this word, or the `solution` parameter of a solution's link. */
export const IMPOSSIBLE = "impossible";

export interface ProblemSet {
  readonly title: string;
  readonly queries: readonly string[];
}

export type SetItem =
  | SolvedQuestion
  | { readonly exercise: Exercise; readonly start: RunWithEndTime };

export interface Submission {
  readonly name: string;
  /** The answer to each item, or null if there is none yet. */
  readonly answers: readonly (Answer | null)[];
}

export interface OpenSet extends ProblemSet {
  readonly items: readonly SetItem[];
  readonly submission: Submission;
}

function isTextList(value: unknown): value is string[] {
  return (
    Array.isArray(value) &&
    value.every((each) => typeof each === "string" && each.length <= URL_LENGTH_MAX)
  );
}

function readSet(input: unknown): ProblemSet {
  const { title, queries } = (input ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof title !== "string" || title.length > EXERCISE_LIMITS.title || !isTextList(queries))
    fail("a short title and a list of problems", "the set has something else");
  if (queries.length === 0 || queries.length > ITEMS_MAX)
    fail(`1 to ${ITEMS_MAX} problems in a set`, `there are ${queries.length}`);
  return { title, queries };
}

function readSubmission(input: unknown, count: number): Submission {
  const { name, answers } = (input ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof name !== "string" || name.length > EXERCISE_LIMITS.title)
    fail(`a name of at most ${EXERCISE_LIMITS.title} characters`, "there is none");
  if (
    !Array.isArray(answers) ||
    answers.length !== count ||
    !answers.every((each) => each === null || isTextList(each))
  )
    fail(`answers to the ${count} problems of this set`, "they do not match it");
  return { name, answers };
}

export function solveQuery(query: string): SolvedQuestion {
  return solveQuestion(readQuestion(Object.fromEntries(new URLSearchParams(query))));
}

export async function decodeItem(query: string): Promise<SetItem> {
  const parameters = new URLSearchParams(query);
  return parameters.has("exercise") ? decodeExercise(parameters) : solveQuery(query);
}

/** Returns a short checksum, by which a lecturer notices answers to another version of a set. */
export function codeOf({ queries }: ProblemSet): string {
  const bytes = new TextEncoder().encode(queries.join());
  return bytes
    .reduce((hash, byte) => (hash * 257 + byte) % 999_983, 0)
    .toString()
    .padStart(6, "0");
}

export const linkTo = (query: string): string => new URL(`?${query}`, location.href).href;

export function encodeSet(set: ProblemSet): Promise<string> {
  const advice = "Shorten the texts, or split the set.";
  return withParameter(linkTo(""), "set", readSet(set), advice, SET_LENGTH_MAX);
}

const storageKeyOf = (parameters: URLSearchParams): string =>
  `raftarium.set.${parameters.get("set")}`;

/** Opens a set with the answers in its link, or else with those saved in this browser. */
export async function openSet(parameters: URLSearchParams): Promise<OpenSet> {
  const { length } = parameters.toString();
  if (length > URL_LENGTH_MAX)
    fail(`a link of at most ${URL_LENGTH_MAX} characters`, `it has ${length}`);
  const set = await readParameter(parameters.get("set") ?? "", readSet);
  const items = await Promise.all(set.queries.map(decodeItem));
  const text = parameters.get("answers") ?? readLocalStorage(storageKeyOf(parameters));
  const submission =
    text === null
      ? { name: "", answers: items.map(() => null) }
      : await readParameter(text, (input) => readSubmission(input, items.length));
  return { ...set, items, submission };
}

/** Returns the address of another page of the open set. */
export function setPageLink(page: Readonly<Record<string, string>> = {}): string {
  const kept = [...new URLSearchParams(location.search)].filter(([name]) =>
    ["set", "answers", "theme"].includes(name),
  );
  return linkTo(new URLSearchParams([...kept, ...Object.entries(page)]).toString());
}

export function encodeSubmission(submission: Submission): Promise<string> {
  return withParameter(
    setPageLink(),
    "answers",
    submission,
    "Solve the exercises with fewer actions.",
  );
}

/**
 * Saves the answers in this browser. They enter the address only if it already has answers or if
 * storage is blocked, so that a lecturer who tries a set does not pass them on.
 */
export async function saveSubmission(submission: Submission): Promise<void> {
  const text = new URL(await encodeSubmission(submission)).searchParams.get("answers")!;
  const url = new URL(location.href);
  if (writeLocalStorage(storageKeyOf(url.searchParams), text) && !url.searchParams.has("answers"))
    return;
  url.searchParams.set("answers", text);
  history.replaceState(null, "", url);
}

/** Records an answer to the open set, unless the problem has one already, and returns all answers. */
export async function recordAnswer(at: number, answer: Answer): Promise<Submission> {
  // Read the saved answers again, because another tab may have added some.
  const { name, answers } = (await openSet(new URLSearchParams(location.search))).submission;
  const submission = { name, answers: answers.with(at, answers[at] ?? answer) };
  await saveSubmission(submission);
  return submission;
}

async function isCorrect(item: SetItem, answer: Answer, simulation: Simulation): Promise<boolean> {
  if ("parts" in item) return wrongPartsOf(item, answer).length === 0;
  const { exercise, start } = item;
  const [text = ""] = answer;
  if (text === IMPOSSIBLE) return feasibilityOf(exercise.goal, start).kind === "impossible";
  const end = await decodeSolution(text, start);
  return (await simulation.referee("checkGoal", end, exercise.goal, start.atUs)) !== null;
}

/** Returns whether each answer is correct, or null for a problem without an answer. */
export function gradeAnswers(
  items: readonly SetItem[],
  answers: Submission["answers"],
  simulation: Simulation,
): Promise<readonly (boolean | null)[]> {
  return Promise.all(
    answers.map(async (answer, at) => answer && isCorrect(items[at]!, answer, simulation)),
  );
}

/** Returns the set that a lecturer is composing in this browser. */
export function loadDraftSet(): ProblemSet {
  const saved = JSON.parse(readLocalStorage(DRAFT_KEY) ?? "{}") as Partial<ProblemSet>;
  return { title: "", queries: [], ...saved };
}

export function saveDraftSet(set: ProblemSet): boolean {
  return writeLocalStorage(DRAFT_KEY, JSON.stringify(set));
}
