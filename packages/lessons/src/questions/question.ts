/** Defines questions about logs, reads them from the parameters of a link, and grades answers. */
import type { SimulatedRun } from "@raftarium/sim-cluster";
import type { StageMark } from "../view/stage-view.ts";
import {
  fail,
  lastTermOf,
  LOG_LIMITS,
  logLinesOf,
  parseLogs,
  type Logs,
  type PlanStep,
} from "./logs.ts";

export const QUESTION_KINDS = {
  "next-leader": "Which nodes can win the next election?",
  "safe-entries": "Which entries are safe to apply?",
  "possible-logs": "Can these logs occur together?",
  "possible-alone": "Which of these logs can occur, each on its own?",
  "possible-followers": "Which logs can a follower of this leader have?",
  "request-vote": "Which nodes grant this RequestVote?",
  "append-entries": "What does each follower do with this AppendEntries?",
} as const;

export type QuestionKind = keyof typeof QUESTION_KINDS;

/** The optional parameters that each kind accepts, besides `text`. */
export const QUESTION_PARAMETERS: Partial<Record<QuestionKind, readonly string[]>> = {
  "next-leader": ["down"],
  "request-vote": ["down", "from"],
  "append-entries": ["down", "from", "prev", "count", "term"],
};

const TEXT_LENGTH_MAX = 500;

export interface Question {
  readonly kind: QuestionKind;
  readonly logs: Logs;
  /** The lecturer's introduction, as plain text. */
  readonly text?: string;
  /** The crashed nodes, which still count toward the size of the cluster. */
  readonly down?: readonly number[];
  /** The sender of the message. The default is node 1. */
  readonly senderId?: number;
  /** The term that the sender already leads. By default, it wins a new one and appends a no-op. */
  readonly leaderTerm?: number;
  /** By default, AppendEntries starts after the sender's given log. */
  readonly prevLogIndex?: number;
  readonly entryCount?: number;
}

/** A run that demonstrates an answer on the simulated cluster. */
export interface Plan extends Pick<SimulatedRun, "appendRange"> {
  readonly logs: Logs;
  readonly down?: readonly number[];
  readonly steps: readonly PlanStep[];
}

/** One thing that the learner can select. */
export interface Choice {
  readonly value: string;
  /** The accessible name, and the visible text unless the choice is an entry. */
  readonly name: string;
  readonly text?: string;
  readonly cells?: readonly { readonly nodeId: number; readonly index: number }[];
}

/** One decision of the learner. A single choice is a checkbox, and several are radio buttons. */
export interface Part {
  readonly nodeId?: number;
  readonly choices: readonly Choice[];
  /** The right values. The empty string stands for a checkbox that is not checked. */
  readonly accepted: readonly string[];
  /** The right answer as a sentence, and the reason for it. */
  readonly verdict: string;
  readonly reason: string;
  readonly marks?: readonly StageMark[];
  readonly plan?: Plan;
}

/** A question with its computed answer. */
export interface SolvedQuestion extends Question {
  readonly premise: string;
  readonly instruction: string;
  /** Explains how the simulated cluster differs from the question, if it does. */
  readonly note?: string;
  /** The node that is a candidate or the leader, and its term. */
  readonly sender?: { nodeId: number; role: "candidate" | "leader"; term: number };
  readonly message?: Readonly<Record<string, string | number>>;
  readonly parts: readonly Part[];
}

/** The selected value of each part. */
export type Answer = readonly string[];

export function wrongPartsOf({ parts }: SolvedQuestion, answer: Answer): readonly Part[] {
  return parts.filter(({ accepted }, at) => !accepted.includes(answer[at] ?? ""));
}

function readNumber(text: string, name: string, min: number, max: number): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  return fail(`${name} to be a number from ${min} to ${max}`, `it is "${text.slice(0, 20)}"`);
}

/** Throws an error for the user if a parameter is invalid. */
export function readQuestion(parameters: Readonly<Record<string, string>>): Question {
  const { question = "", logs: lines = "", text = "", down = "" } = parameters;
  const { from, prev, count, term } = parameters;
  if (!Object.hasOwn(QUESTION_KINDS, question)) {
    const kinds = Object.keys(QUESTION_KINDS).join(", ");
    fail(`one of the questions ${kinds}`, `it is "${question.slice(0, 20)}"`);
  }
  const kind = question as QuestionKind;
  for (const [name, value] of Object.entries({ down, from, prev, count, term })) {
    if (value && QUESTION_PARAMETERS[kind]?.includes(name) !== true)
      fail(`no '${name}' in a question of the kind ${kind}`, "it has one");
  }
  if (text.length > TEXT_LENGTH_MAX)
    fail(`a text of at most ${TEXT_LENGTH_MAX} characters`, `it has ${text.length}`);
  if (lines === "") fail("logs, such as 1.1.2_1.1_1 in a link", "there are none");
  const logs = parseLogs(logLinesOf(lines), true);
  const crashed = (down.match(/[^\s.,]+/g) ?? []).map((word) =>
    readNumber(word, "a crashed node", 1, logs.length),
  );
  const senderId = from ? readNumber(from, "the sender", 1, logs.length) : 1;
  const own = logs[senderId - 1]!;
  const lastIndex = term ? own.length : own.length + 1;
  const prevLogIndex = prev ? readNumber(prev, "prevLogIndex", 0, lastIndex) : own.length;
  const countMax = lastIndex - prevLogIndex;
  const entryCount = count ? readNumber(count, "the count of entries", 0, countMax) : countMax;
  const read = {
    kind,
    logs,
    text,
    down: [...new Set(crashed)],
    senderId,
    prevLogIndex,
    entryCount,
  };
  if (!term) return read;
  const termMin = Math.max(1, lastTermOf(own));
  return { ...read, leaderTerm: readNumber(term, "the sender's term", termMin, LOG_LIMITS.term) };
}
