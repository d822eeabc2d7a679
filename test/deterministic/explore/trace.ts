/** Formats a counterexample as a readable step-by-step trace. */
import type { ConfigurationChange, Message } from "@raftarium/raft";
import { invariantName } from "@raftarium/narration";
import type { NodeStates, SentMessage, Transition } from "./node-states.ts";
import type { NodeState, ClusterEvent } from "./steps.ts";
import type { Counterexample } from "./search.ts";
import { entryText } from "./disk.ts";
import { runSetup } from "./setup.ts";

/** Returns the lines of the trace, without line terminators. */
export function formatTrace(nodes: NodeStates, { path, violation }: Counterexample): string[] {
  const states = nodes.start.nodeIds.map((nodeId) => nodes.states[nodes.first(nodeId)]!);
  const { events: setup } = runSetup(nodes);
  const lines: string[] = [];
  for (const [at, event] of [...setup, ...path].entries()) {
    const number = at < setup.length ? "   ·" : String(at + 1 - setup.length).padStart(4);
    if (event.kind === "drop") {
      lines.push(`${number}  lost: ${describeMessage(nodes.messages[event.message]!)}`);
      continue;
    }
    const { position, step } = event;
    const before = states[position]!;
    const transition = nodes.transition(before.number, step);
    const after = nodes.states[transition.to]!;
    states[position] = after;
    lines.push(`${number}  ${describe(nodes, event, before)}`);
    for (const result of resultsOf(nodes, event, before, after, transition)) {
      lines.push(`      → ${result}`);
    }
  }
  lines.push("", `      ${invariantName(violation.invariant)}: ${violation.explanation}`, "");
  for (const state of states) lines.push(`      ${describeNode(state)}`);
  lines.push(LEGEND);
  if (setup.length > 0) lines.push("      (· marks setup steps, which ran before the search)");
  return lines;
}

const LEGEND = "      (1- is the no-op entry of term 1; 2a is client command a in term 2)";

function describe(
  nodes: NodeStates,
  { step, keep }: ClusterEvent & { readonly kind: "step" },
  { nodeId, pendingCount }: NodeState,
): string {
  switch (step.kind) {
    case "time-out":
      return `node ${nodeId} times out`;
    case "heartbeat":
      return `node ${nodeId} sends heartbeats`;
    case "tick":
      return `the clock of node ${nodeId} ticks`;
    case "change":
      return `node ${nodeId} is asked to ${describeChange(step.change)}`;
    case "transfer":
      return `node ${nodeId} is asked to transfer leadership to ${step.to}`;
    case "persisted":
      return `a write of node ${nodeId} becomes durable`;
    case "snapshot":
      return `node ${nodeId} takes a snapshot`;
    case "request":
      return `a client sends command ${String.fromCharCode(96 + step.command)} to node ${nodeId}`;
    case "read":
      return `a client asks node ${nodeId} to read; index ${step.floor} is committed`;
    case "crash":
      return (
        `node ${nodeId} crashes and restarts` +
        (pendingCount === 0
          ? ""
          : `; of ${pendingCount} pending writes, ${step.kept} reached the disk`)
      );
    case "deliver": {
      const twice = keep ? " (a duplicate stays in flight)" : "";
      return `${describeMessage(nodes.messages[step.message]!)}${twice}`;
    }
  }
}

function describeChange(change: ConfigurationChange): string {
  if (change.kind === "replace") return `make ${change.voters.join(", ")} the voters`;
  return `${change.kind} ${change.nodeId}`;
}

/**
 * Formats a message, for example as `1 → 2 append-entries, term 3: 2- after index 1, term 1; commit
 * 1`.
 */
function describeMessage({ from, to, message }: SentMessage): string {
  return `${from} → ${to} ${message.type}, term ${message.term}${detailsOf(message)}`;
}

function detailsOf(message: Message): string {
  switch (message.type) {
    case "request-vote": {
      const kind = message.preVote ? " (pre-vote)" : "";
      return `${kind}: last log index ${message.lastLogIndex}, term ${message.lastLogTerm}`;
    }
    case "request-vote-response":
      return `${message.preVote ? " (pre-vote)" : ""}: ${message.voteGranted ? "granted" : "rejected"}`;
    case "append-entries": {
      const { entries, prevLogIndex, prevLogTerm, leaderCommit } = message;
      const content = entries.length === 0 ? "heartbeat" : entries.map(entryText).join(" ");
      const after = `index ${prevLogIndex}, term ${prevLogTerm}`;
      return `: ${content} after ${after}; commit ${leaderCommit}`;
    }
    case "append-entries-response":
      return message.success
        ? `: acknowledged up to index ${message.matchIndex}`
        : `: rejected at prevLogIndex ${message.rejectedIndex}`;
    case "install-snapshot":
      return `: index ${message.snapshot.index}, offset ${message.offset}${message.done ? ", last chunk" : ""}`;
    case "install-snapshot-response":
      return `: index ${message.snapshotIndex}, ${message.done ? "done" : `next offset ${message.nextOffset}`}`;
    case "read-index-response":
      return message.index === 0 ? ": rejected" : `: read index ${message.index}`;
    default:
      return "";
  }
}

function resultsOf(
  nodes: NodeStates,
  { step, lost }: ClusterEvent & { readonly kind: "step" },
  before: NodeState,
  after: NodeState,
  { sent, servedReads }: Transition,
): string[] {
  const { nodeId, term, role } = after;
  const results: string[] = [];
  const isNewRole = role !== before.role || term !== before.term || step.kind === "crash";
  if (isNewRole) results.push(`node ${nodeId} is ${role} of term ${term}`);
  if (after.votedFor !== null && (after.votedFor !== before.votedFor || term !== before.term)) {
    results.push(`node ${nodeId} votes for ${after.votedFor} in term ${term}`);
  }
  if (after.logNumber !== before.logNumber) {
    results.push(`log of node ${nodeId}: ${after.log.join(" ") || "empty"}`);
  }
  if (after.commitIndex > before.commitIndex) {
    results.push(`node ${nodeId} commits up to index ${after.commitIndex}`);
  }
  for (const index of servedReads) results.push(`node ${nodeId} serves a read at index ${index}`);
  for (const [at, message] of sent.entries()) {
    const fate = lost.includes(at) ? " (lost)" : "";
    results.push(`sends ${describeMessage(nodes.messages[message]!)}${fate}`);
  }
  return results;
}

function describeNode({ nodeId, role, term, log, diskLog, commitIndex }: NodeState): string {
  const logText = log.join(" ") || "empty";
  const diskText = diskLog.join(" ") || "empty";
  return (
    `node ${nodeId}: ${role} of term ${term}, commit ${commitIndex}, log ${logText}` +
    (logText === diskText ? "" : `, on disk ${diskText}`)
  );
}
