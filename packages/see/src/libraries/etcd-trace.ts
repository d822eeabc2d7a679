/**
 * Parses the trace that etcd-io/raft emits when built with the `with_tla` tag. The trace has all
 * messages but only the length of each log, so the terms of entries are inferred from the leader.
 */
import { isJsonObject, type JsonObject } from "../events.ts";
import { integerOf, nodeNameOf } from "../fields.ts";

const REQUESTS: Readonly<Record<string, string>> = {
  MsgVote: "vote",
  MsgPreVote: "vote",
  MsgApp: "append",
  MsgHeartbeat: "append",
};

/** A log that grows by more than this in one step is taken to have installed a snapshot. */
const INFERRED_ENTRIES_MAX = 100_000;

interface TracedLog {
  /** Index of the first entry whose term is known. */
  readonly first: number;
  readonly terms: number[];
}

function messageOf({ type, ...msg }: JsonObject): JsonObject | null {
  const kind = nodeNameOf(type) ?? "";
  const { term, logTerm, index, entries, commit, reject, from } = msg;
  const preVote = kind.startsWith("MsgPreVote");
  if (kind === "MsgVoteResp" || kind === "MsgPreVoteResp") {
    return { term, voteGranted: reject !== true, preVote };
  }
  if (kind === "MsgAppResp") return { term, success: reject !== true, matchIndex: index };
  if (kind === "MsgHeartbeatResp") return { term, success: true };
  if (REQUESTS[kind] === "vote") {
    return { term, candidateId: from, lastLogIndex: index, lastLogTerm: logTerm, preVote };
  }
  if (REQUESTS[kind] !== "append") return null;
  // A heartbeat carries no log position.
  const previous = kind === "MsgHeartbeat" ? {} : { prevLogIndex: index, prevLogTerm: logTerm };
  return { term, leaderId: from, ...previous, entries, leaderCommit: commit };
}

export class EtcdTraceParser {
  readonly #logs = new Map<string, TracedLog>();

  /** Returns the events in a trace line, or null for any other line. */
  read(line: string): readonly JsonObject[] | null {
    if (!line.startsWith("{") || !line.includes('"tag":"trace"')) return null;
    let traced: unknown;
    try {
      traced = JSON.parse(line);
    } catch {
      return null;
    }
    const event = isJsonObject(traced) ? traced["event"] : null;
    const { ts } = traced as JsonObject;
    if (!isJsonObject(event) || !isJsonObject(event["state"])) return null;
    const us = typeof ts === "number" ? { us: Math.round(ts * 1_000_000) } : {};
    const node = nodeNameOf(event["nid"]) ?? "";
    const { state, msg, name } = event;
    const events: JsonObject[] = [];
    if (!this.#logs.has(node)) {
      events.push({ raft: "start", node, ...us });
    }
    const { term, vote, commit } = state;
    const reported = { role: event["role"], term, vote: vote === "0" ? null : vote, commit };
    const log = this.#inferLogChange(node, event);
    events.push({ raft: "state", node, ...reported, ...membersOf(event), ...log, ...us });
    const message = isJsonObject(msg) && msg["from"] !== msg["to"] ? messageOf(msg) : null;
    if (message === null || !isJsonObject(msg)) return events;
    const isSent = nodeNameOf(name)?.startsWith("Send") === true;
    const other = isSent ? { to: msg["to"] } : { from: msg["from"] };
    events.push({ raft: isSent ? "send" : "got", node, ...other, message, ...us });
    return events;
  }

  /**
   * Infers the log fields of a `state` event from the log length. Returns `{}` if it is unchanged.
   */
  #inferLogChange(node: string, event: JsonObject): JsonObject {
    const length = integerOf(event["log"]) ?? 0;
    const known = this.#logs.get(node);
    const growth = known === undefined ? Infinity : length - known.first - known.terms.length;
    if (known === undefined || growth > INFERRED_ENTRIES_MAX) {
      this.#logs.set(node, { first: length + 1, terms: [] });
      return { first: length + 1 };
    }
    const { first, terms } = known;
    const last = first + terms.length - 1;
    if (length === last) return {};
    const { term } = event["state"] as JsonObject;
    const isLeader = event["role"] === "StateLeader";
    const leader = [...this.#logs.values()].find(
      (other) => other !== known && other.first + other.terms.length - 1 >= length,
    );
    for (let index = last + 1; index <= length; index += 1) {
      const sent = isLeader ? undefined : leader?.terms[index - leader.first];
      terms.push(sent ?? integerOf(term) ?? 0);
    }
    terms.length = Math.max(0, length - first + 1);
    const from = Math.min(last, length) + 1;
    return { from, log: terms.slice(from - first).map((of) => [of]) };
  }
}

function membersOf({ conf }: JsonObject): JsonObject {
  const [voters] = Array.isArray(conf) ? (conf as readonly unknown[]) : [];
  return Array.isArray(voters) && voters.length > 0 ? { peers: voters as readonly unknown[] } : {};
}
