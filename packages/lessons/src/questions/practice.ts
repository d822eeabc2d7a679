/** Generates practice questions from a seed. */
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import {
  canWin,
  compareLogs,
  nodesWhere,
  quorumOf,
  startsWith,
  type Log,
  type Logs,
} from "./logs.ts";
import type { Question, QuestionKind, SolvedQuestion } from "./question.ts";
import { solveQuestion, UncertainAnswerError } from "./solve.ts";

/** The questions of one round. Each round has larger logs than the one before, up to the last level. */
const ROUND: readonly QuestionKind[] = [
  "request-vote",
  "next-leader",
  "append-entries",
  "safe-entries",
  "possible-logs",
];
const LEVELS = [
  { nodeCount: 3, termCount: 4, lengthMax: 4 },
  { nodeCount: 5, termCount: 4, lengthMax: 6 },
  { nodeCount: 5, termCount: 6, lengthMax: 8 },
] as const;
/** Some questions have no trap, so that the opposite of the obvious answer is not always right. */
const TRAP_RATE = 0.8;
const TRAP_ATTEMPTS_MAX = 500;

/** Plays random terms in which each leader replicates a part of its log, so the result can occur. */
function randomLogs(rng: Rng, nodeCount: number, termCount: number): Logs {
  let logs: Logs = Array.from({ length: nodeCount }, (): Log => []);
  for (let term = 1; term <= termCount; term += 1) {
    const winners = nodesWhere(logs, (_, nodeId) => canWin(logs, nodeId));
    // A leader that missed the previous term makes the logs conflict.
    const rivals = winners.filter((nodeId) => !logs[nodeId - 1]!.includes(term - 1));
    const leaderId = rng.pick(rivals.length > 0 && rng.happens(0.8) ? rivals : winners);
    const own = [
      ...logs[leaderId - 1]!,
      ...Array.from({ length: rng.pick([1, 1, 2, 3]) }, () => term),
    ];
    logs = logs.map((log, at) => {
      if (at + 1 === leaderId) return own;
      const sent = own.slice(0, term === 1 || rng.happens(0.5) ? rng.integer(1, own.length) : 0);
      return startsWith(log, sent) ? log : sent;
    });
  }
  return logs;
}

function randomQuestion(rng: Rng, kind: QuestionKind, logs: Logs): Question {
  const nodeId = rng.pick(
    nodesWhere(logs, (_, each) => kind !== "append-entries" || canWin(logs, each)),
  );
  const log = logs[nodeId - 1]!;
  const at = rng.integer(0, log.length - 1);
  if (kind === "possible-logs")
    return { kind, logs: logs.with(nodeId - 1, log.with(at, rng.pick(logs.flat()))) };
  if (kind === "next-leader")
    return { kind, logs, down: logs.length > 3 && rng.happens(0.3) ? [nodeId] : [] };
  return {
    kind,
    logs,
    senderId: nodeId,
    prevLogIndex: at + 1,
    entryCount: rng.integer(1, log.length - at),
  };
}

/** Returns true if a common misconception leads to a wrong answer. */
function hasTrap({
  kind,
  logs,
  down,
  parts,
  senderId = 1,
  prevLogIndex = 0,
}: SolvedQuestion): boolean {
  const own = logs[senderId - 1]!;
  switch (kind) {
    // "The longest log wins."
    case "request-vote":
      return logs.some((log) => compareLogs(own, log) * (own.length - log.length) < 0);
    case "next-leader":
      return parts.some(
        ({ nodeId = 0 }) =>
          !canWin(logs, nodeId, down) &&
          logs.every((log) => log.length <= logs[nodeId - 1]!.length),
      );
    // "An entry on a majority is committed."
    case "safe-entries":
      return parts.some(
        ({ accepted, choices }) =>
          accepted[0] === "" && choices[0]!.cells!.length >= quorumOf(logs),
      );
    // "A follower whose log is long enough replaces everything after prevLogIndex."
    case "append-entries":
      return (
        new Set(parts.map(({ accepted }) => accepted[0])).size > parts.length / 2 &&
        parts.some(
          ({ nodeId = 0, accepted }) =>
            logs[nodeId - 1]!.length > prevLogIndex && accepted[0] !== "overwrites",
        )
      );
    // "Logs can occur if their terms never decrease", or "only if they do not conflict."
    default:
      return (
        logs.every((log) => log.every((term, at) => term >= (log[at - 1] ?? 0))) &&
        logs.some((log) => !startsWith(log, own) && !startsWith(own, log))
      );
  }
}

/** Returns the question at a position of a seed's endless sequence, counted from 0. */
export function practiceQuestionOf(seed: number, position: number): SolvedQuestion {
  const rng = createRng(seed, position);
  const kind = ROUND[position % ROUND.length]!;
  const { nodeCount, termCount, lengthMax } =
    LEVELS[Math.floor(position / ROUND.length)] ?? LEVELS[2];
  const [wantsTrap, wantsPossible] = [rng.happens(TRAP_RATE), rng.happens(0.4)];
  for (let attempt = 0; ; attempt += 1) {
    const logs = randomLogs(rng, nodeCount, termCount);
    if (logs.some((log) => log.length > lengthMax)) continue;
    try {
      const solved = solveQuestion(randomQuestion(rng, kind, logs));
      if (kind === "possible-logs" && solved.parts[0]!.accepted.includes("yes") !== wantsPossible)
        continue;
      if (!wantsTrap || attempt > TRAP_ATTEMPTS_MAX || hasTrap(solved)) return solved;
    } catch (error) {
      if (!(error instanceof UncertainAnswerError)) throw error;
    }
  }
}
