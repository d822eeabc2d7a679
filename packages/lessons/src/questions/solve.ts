/** Computes the answer to a question, with a reason and a demonstration for each part. */
import { capitalized, formatNodes } from "@raftarium/narration";
import type { StageMark } from "../view/stage-view.ts";
import {
  canWin,
  commonLengthOf,
  fail,
  lastTermOf,
  latestTermOf,
  nodesWhere,
  quorumOf,
  startsWith,
  votersFor,
  type Log,
  type Logs,
} from "./logs.ts";
import {
  checkLogs,
  contradictionsBetween,
  contradictionsOf,
  contradictionsWithin,
  findHistory,
  laterTermCountOf,
  type Contradiction,
} from "./possible-logs.ts";
import type { Part, Plan, Question, QuestionKind, SolvedQuestion } from "./question.ts";
import { findOverwrite, rivalOf, safePrefixOf } from "./safe-entries.ts";

type Solution = Omit<SolvedQuestion, keyof Question> & { readonly logs?: Logs };

/** Thrown if neither answer can be proved. Such a question is never asked. */
export class UncertainAnswerError extends Error {
  constructor(whether: string, advice = "Change the logs.") {
    super(`Raftarium cannot prove whether ${whether}, so it does not ask this. ${advice}`);
  }
}

function checkboxOf(
  nodeId: number,
  isTrue: boolean,
  text: string,
  opposite: string,
  subject = `Node ${nodeId}`,
): Omit<Part, "reason"> {
  return {
    nodeId,
    choices: [{ value: "yes", name: `${subject} ${text}`, text }],
    accepted: [isTrue ? "yes" : ""],
    verdict: `${subject} ${isTrue ? text : opposite}.`,
  };
}

/** Returns true if the logs are those of a sender and one receiver in a larger cluster. */
function isPair({ kind, logs }: Question): boolean {
  return logs.length === 2 && (kind === "request-vote" || kind === "append-entries");
}

/** Returns the logs of all nodes. A pair gets a third node, whose empty log lets anyone win. */
function clusterOf(question: Question): Logs {
  return isPair(question) ? [...question.logs, []] : question.logs;
}

function newTermOf(cluster: Logs): number {
  return latestTermOf(cluster) + laterTermCountOf(cluster) + 1;
}

function electionOf(question: Question, nodeId: number): Plan {
  const logs = clusterOf(question);
  const { down = [] } = question;
  return { logs, down, steps: [{ kind: "campaign", nodeId, term: newTermOf(logs) }] };
}

function describeCluster({ logs, down = [] }: Question): string {
  const crashed =
    down.length === 0 ? "" : `, of which ${formatNodes(down)} crashed and cannot vote`;
  return `The cluster has ${logs.length} nodes${crashed}.`;
}

export function explainElection(logs: Logs, nodeId: number, down: readonly number[] = []): string {
  const voters = votersFor(logs, nodeId, down);
  const others = voters.filter((each) => each !== nodeId);
  const refusers = nodesWhere(logs, (_, each) => !voters.includes(each) && !down.includes(each));
  const votes =
    others.length === 0
      ? "only its own vote"
      : `${voters.length} votes, from itself and ${formatNodes(others)}`;
  const behind =
    refusers.length === 0 ? "" : ` It is less up to date than ${formatNodes(refusers)}.`;
  return `It can get ${votes}, and needs ${quorumOf(logs)}.${behind}`;
}

function nextLeader(question: Question): Solution {
  const { logs, down = [] } = question;
  return {
    premise: `${describeCluster(question)} It has no leader, and any running node may time out first.`,
    instruction: "Select every node that can win.",
    parts: nodesWhere(logs, (_, nodeId) => !down.includes(nodeId)).map((nodeId) => ({
      ...checkboxOf(nodeId, canWin(logs, nodeId, down), "can win", "cannot win"),
      reason: explainElection(logs, nodeId, down),
      plan: electionOf(question, nodeId),
    })),
  };
}

/** Decides whether the last entry of `prefix` is safe. */
function entryPartOf(question: Question, prefix: Log): Part {
  const { logs } = question;
  const index = prefix.length;
  const name = `The entry at index ${index} (term ${lastTermOf(prefix)})`;
  const holders = nodesWhere(logs, (log) => startsWith(log, prefix));
  const cells = holders.map((nodeId) => ({ nodeId, index }));
  const choices = [{ value: "yes", name: `${name} is safe`, cells }];
  const rivalId = rivalOf(logs, prefix);
  const safe = safePrefixOf(logs);
  if (startsWith(safe.prefix, prefix)) {
    const part = { choices, accepted: ["yes"], verdict: `${name} is safe.` };
    if (rivalId === undefined)
      return { ...part, reason: "Every node has it, so every future leader has it." };
    const reason = `${capitalized(formatNodes(safe.nodeIds))} have it and are a majority. They will always be more up to date than a node without it, such as node ${rivalId}.`;
    return { ...part, reason, plan: electionOf(question, rivalId) };
  }
  const steps = findOverwrite(logs, prefix);
  if (steps === null) {
    // Half of the nodes can block every rival, but courses require a majority for a safe entry.
    const advice =
      2 * holders.length === logs.length
        ? "It is on exactly half of the nodes: use an odd number of them."
        : undefined;
    throw new UncertainAnswerError(`${name.toLowerCase()} is safe`, advice);
  }
  const copies =
    holders.length >= quorumOf(logs)
      ? "It is on a majority, but"
      : `It is on only ${holders.length} of ${logs.length} nodes, and`;
  const when = canWin(logs, rivalId!)
    ? "the next election"
    : "a later election, after another leader has made a voter's log less up to date";
  const reason = `${copies} node ${rivalId}, which lacks it, can win ${when}.`;
  return {
    choices,
    accepted: [""],
    verdict: `${name} is not safe.`,
    reason,
    plan: { logs, steps },
  };
}

function safeEntries(question: Question): Solution {
  const prefixes = question.logs.flatMap((log) => log.map((_, at) => log.slice(0, at + 1)));
  const distinct = new Map(prefixes.map((prefix) => [prefix.join(), prefix]));
  return {
    premise: `${describeCluster(question)} An entry is safe to apply if no future leader can overwrite it, whichever nodes crash and whichever messages are lost. No message is in flight.`,
    instruction: "Select every safe entry. A click selects all copies of an entry.",
    parts: [...distinct.values()]
      .toSorted((a, b) => a.length - b.length)
      .map((prefix) => entryPartOf(question, prefix)),
  };
}

/** Explains the first contradiction, or else finds a run that produces the logs. */
function evidenceOf(
  [found]: readonly Contradiction[],
  logs: Logs,
): Pick<Part, "reason" | "marks" | "plan"> {
  if (found !== undefined) {
    const marks = found.cells.map((cell): StageMark => ({
      kind: "cell",
      ...cell,
      text: "",
      tone: "violation",
    }));
    return { reason: capitalized(found.text), marks };
  }
  const steps = findHistory(logs);
  if (steps === null) throw new UncertainAnswerError("these logs can occur");
  const leaders = steps.flatMap((step) =>
    step.kind === "campaign" ? `node ${step.nodeId} leads term ${step.term}` : [],
  );
  if (leaders.length === 0) return { reason: "Every node starts with an empty log." };
  return {
    reason: `For example, ${leaders.join(", then ")}.`,
    plan: { logs: logs.map(() => []), steps },
  };
}

function possibleLogs(question: Question): Solution {
  const { logs } = question;
  const found = contradictionsOf(logs);
  const places = logs.flatMap((log, row) =>
    log.map((_, at) => ({
      value: `${row + 1}.${at + 1}`,
      name: `No, the contradiction is at index ${at + 1} of node ${row + 1}`,
      cells: [{ nodeId: row + 1, index: at + 1 }],
    })),
  );
  const name = "Yes, these logs can occur";
  const accepted = found.flatMap(({ cells }) =>
    cells.map((cell) => `${cell.nodeId}.${cell.index}`),
  );
  const part = {
    choices: [...places, { value: "yes", name, text: name }],
    accepted: found.length === 0 ? ["yes"] : accepted,
    verdict: `These logs ${found.length === 0 ? "can" : "cannot"} occur.`,
    ...evidenceOf(found, logs),
  };
  return {
    premise: `${describeCluster(question)} No node has gone beyond term ${latestTermOf(logs)}.`,
    instruction: "Select “Yes”. To answer “no”, select an entry that is part of a contradiction.",
    parts: [part],
  };
}

/** Checks a log against that of `otherId`. The remaining nodes keep empty logs, and grant every vote. */
function logPartOf(logs: Logs, nodeId: number, otherId = nodeId): Part {
  const found = [
    ...contradictionsWithin(logs[nodeId - 1]!, nodeId),
    ...contradictionsBetween(logs, otherId, nodeId),
  ];
  const cluster = Array.from({ length: Math.max(3, logs.length) }, (_, at) =>
    [nodeId, otherId].includes(at + 1) ? logs[at]! : [],
  );
  return {
    ...checkboxOf(
      nodeId,
      found.length === 0,
      "can occur",
      "cannot occur",
      `The log of node ${nodeId}`,
    ),
    ...evidenceOf(found, cluster),
  };
}

function possibleAlone({ logs }: Question): Solution {
  return {
    premise: "Each log comes from a different cluster, so do not compare them with each other.",
    instruction: "Select every log that Raft can produce.",
    parts: logs.map((_, at) => logPartOf(logs, at + 1)),
  };
}

function possibleFollowers({ logs }: Question): Solution {
  checkLogs(logs.slice(0, 1));
  const term = latestTermOf(logs) + 1;
  return {
    premise: `Node 1 has just been elected in term ${term}. Compare each log only with the leader's, and assume that the rest of the cluster may have any logs.`,
    instruction: "Select every log that can occur beside the leader's.",
    sender: { nodeId: 1, role: "leader", term },
    parts: logs.slice(1).map((_, at) => logPartOf(logs, at + 2, 1)),
  };
}

function receiversOf({ logs, down = [], senderId = 1 }: Question): readonly number[] {
  if (down.includes(senderId)) fail("a running sender", `node ${senderId} has crashed`);
  return nodesWhere(logs, (_, nodeId) => nodeId !== senderId && !down.includes(nodeId));
}

/** Compares a voter's log with a candidate's in a few words. */
export function formatComparison(voter: Log, candidate: Log): string {
  const [own, other] = [lastTermOf(voter), lastTermOf(candidate)];
  if (own !== other) return `last term ${own} ${own > other ? ">" : "<"} ${other}`;
  if (voter.length === candidate.length) return "same log";
  return `same last term, ${voter.length > candidate.length ? "longer" : "shorter"} log`;
}

function requestVote(question: Question): Solution {
  const { logs, senderId = 1 } = question;
  const own = logs[senderId - 1]!;
  const term = newTermOf(clusterOf(question));
  return {
    premise: `Node ${senderId} times out and sends this request. No other node has voted in term ${term}.`,
    instruction: "Select every node that grants its vote.",
    sender: { nodeId: senderId, role: "candidate", term },
    message: { term, lastLogIndex: own.length, lastLogTerm: lastTermOf(own) },
    parts: receiversOf(question).map((nodeId) => {
      const log = logs[nodeId - 1]!;
      const grants = votersFor(logs, senderId).includes(nodeId);
      const reason =
        lastTermOf(log) === lastTermOf(own)
          ? `The last terms are equal, so the lengths decide: its log ends at index ${log.length}, and the candidate's at index ${own.length}. The candidate's log must be at least as long.`
          : `Its last term is ${lastTermOf(log)}, and the candidate's is ${lastTermOf(own)}. The later term is more up to date, whatever the lengths are.`;
      const plan = electionOf(question, senderId);
      return { ...checkboxOf(nodeId, grants, "grants its vote", "denies its vote"), reason, plan };
    }),
  };
}

const APPEND_OUTCOMES = {
  rejects: "rejects the request",
  appends: "appends without deleting",
  overwrites: "overwrites entries",
  "only accepts": "only accepts, and keeps its log as it is",
} as const;

/** @param sent the leader's log up to the last entry of the request. */
function appendOutcomeOf(
  log: Log,
  sent: Log,
  prevLogIndex: number,
  term: number,
): [outcome: keyof typeof APPEND_OUTCOMES, reason: string] {
  if (lastTermOf(log) > term)
    return [
      "rejects",
      `It has an entry of term ${lastTermOf(log)}, so its currentTerm is later than the request's term ${term}.`,
    ];
  const common = commonLengthOf(log, sent);
  if (log.length < prevLogIndex)
    return ["rejects", `It has no entry at prevLogIndex ${prevLogIndex}.`];
  if (common < prevLogIndex) {
    const terms = `term ${log[prevLogIndex - 1]}, not ${sent[prevLogIndex - 1]}`;
    return ["rejects", `At prevLogIndex ${prevLogIndex} it has ${terms}.`];
  }
  const passes = "The consistency check passes";
  if (common === sent.length)
    return [
      "only accepts",
      `${passes}, and no entry is new. Only a conflict with an entry of the request deletes anything.`,
    ];
  if (common === log.length)
    return ["appends", `${passes}, and the entries from index ${common + 1} on are new.`];
  return [
    "overwrites",
    `${passes}, so it accepts the request. At index ${common + 1} it has term ${log[common]}, not ${sent[common]}, so it deletes its entries from there on.`,
  ];
}

/** Throws an error for the user unless the sender can be the leader that the question describes. */
function checkLeader(question: Question): void {
  const { down = [], senderId = 1, leaderTerm: term } = question;
  const logs = clusterOf(question);
  const own = logs[senderId - 1]!;
  const isElected =
    term === undefined
      ? canWin(logs, senderId, down)
      : term < latestTermOf(logs) ||
        laterTermCountOf(logs.with(senderId - 1, [...own, term])) === 0;
  if (!isElected)
    fail("a sender that can be elected", `node ${senderId} cannot get ${quorumOf(logs)} votes`);
  if (term === undefined) return;
  const advice = `Let it lead term ${newTermOf(logs)}`;
  const [holderId] = nodesWhere(logs, (log) => log.lastIndexOf(term) > own.lastIndexOf(term));
  if (holderId !== undefined)
    fail(
      `the leader of term ${term} to have every entry of that term`,
      `node ${senderId} lacks one that node ${holderId} has. ${advice}`,
    );
  // A majority has voted in any later term, and the logs do not show which nodes.
  const unknownId = receiversOf(question).find((nodeId) => lastTermOf(logs[nodeId - 1]!) <= term);
  if (term < latestTermOf(logs) && unknownId !== undefined)
    throw new UncertainAnswerError(
      `node ${unknownId} knows that node ${senderId} is deposed`,
      `${advice}, or give only two logs.`,
    );
}

function appendEntries(question: Question): Solution {
  const { logs, senderId = 1, leaderTerm } = question;
  const receivers = receiversOf(question);
  checkLeader(question);
  const isNew = leaderTerm === undefined;
  const term = leaderTerm ?? newTermOf(clusterOf(question));
  const given = logs[senderId - 1]!;
  const own = isNew ? [...given, term] : given;
  const { prevLogIndex = given.length, entryCount = own.length - prevLogIndex } = question;
  const sent = own.slice(0, prevLogIndex + entryCount);
  const election = electionOf(question, senderId);
  const plan: Plan = {
    ...election,
    steps: [...election.steps, { kind: "append" }],
    appendRange: { prevLogIndex, entryCount },
  };
  const entries = `[${sent.slice(prevLogIndex).join(", ")}]`;
  return {
    logs: logs.with(senderId - 1, own),
    premise: isNew
      ? `Node ${senderId} has won term ${term}, and has appended a no-op. Suppose that each follower receives this request from it.`
      : `Node ${senderId} leads term ${term}, and each follower receives this request from it. A follower is in a later term only if its log shows that.`,
    instruction:
      "Select one outcome for each follower. “Only accepts” means that it replies with success, but its log does not change.",
    sender: { nodeId: senderId, role: "leader", term },
    message: {
      term,
      prevLogIndex,
      prevLogTerm: own[prevLogIndex - 1] ?? 0,
      "entries (terms)": entries,
    },
    parts: receivers.map((nodeId) => {
      const [outcome, reason] = appendOutcomeOf(logs[nodeId - 1]!, sent, prevLogIndex, term);
      return {
        nodeId,
        choices: Object.keys(APPEND_OUTCOMES).map((text) => ({
          value: text,
          name: `Node ${nodeId} ${text}`,
          text,
        })),
        accepted: [outcome],
        verdict: `Node ${nodeId} ${APPEND_OUTCOMES[outcome]}.`,
        reason,
        ...(isNew && { plan }),
      };
    }),
  };
}

const SOLVERS: Record<QuestionKind, (question: Question) => Solution> = {
  "next-leader": nextLeader,
  "safe-entries": safeEntries,
  "possible-logs": possibleLogs,
  "possible-alone": possibleAlone,
  "possible-followers": possibleFollowers,
  "request-vote": requestVote,
  "append-entries": appendEntries,
};

function noteOf(question: Question): string {
  const { kind, logs, leaderTerm } = question;
  if (leaderTerm !== undefined)
    return "This answer follows from Figure 2 of the Raft paper. The simulated cluster cannot demonstrate it, because its leader would first win a new term and append a no-op.";
  if (isPair(question)) return "In the run, node 3 stands for the rest of the cluster.";
  if (kind.startsWith("possible-") || laterTermCountOf(logs) === 0) return "";
  return `These logs need a leader after term ${latestTermOf(logs)} that spread older entries without its own, as in Figure 8 (c) of the Raft paper. The simulated cluster cannot demonstrate that, because its leaders append a no-op, so each run starts from the given logs.`;
}

/** Throws an error for the user if the question makes no sense, or its answer is not certain. */
export function solveQuestion(question: Question): SolvedQuestion {
  if (question.logs.length === 1 && question.kind !== "possible-alone")
    fail("at least two logs", "there is one");
  if (!question.kind.startsWith("possible-")) checkLogs(clusterOf(question));
  const solution = SOLVERS[question.kind](question);
  if (solution.parts.length === 0) fail("a node or an entry to ask about", "there is none");
  const scope = isPair(question) ? "These are two nodes of a larger cluster. " : "";
  return { ...question, ...solution, premise: scope + solution.premise, note: noteOf(question) };
}
