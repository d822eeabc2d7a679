/**
 * Completes printed messages from their context: pairs replies with requests and deliveries with
 * sends, and infers the kind of a message whose fields do not reveal it.
 */
import { BLANK_SUMMARY, type MessageId, type MessageSummary } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { IndexConventions } from "../index-conventions.ts";
import type { NodeState } from "../node-state.ts";
import { InFlightMessages, type SentMessage } from "./in-flight.ts";
import { lastIndexCoveredBy, type InboxRequest } from "./inbox.ts";
import type { PrintedMessage, Rpc } from "./printed-message.ts";

export interface TrackedSend extends SentMessage {
  /** For a reply, all requests that it may answer. */
  readonly candidates: readonly InboxRequest[];
  /** For a reply, the request in `candidates` that implies the least about the sender's log. */
  readonly request: InboxRequest | undefined;
  /** True if `summary.prevLogIndex` was printed, in a numbering that is understood. */
  readonly hasPosition: boolean;
}

export interface Delivery extends SentMessage {
  /** True if the sender printed the message, too. */
  readonly isMatched: boolean;
}

const GUESSES_MAX = 16;

export class RpcTracker {
  readonly #conventions: IndexConventions;
  readonly #inFlight = new InFlightMessages();
  #messageCount = 0;
  /** True once a leader has sent a log position that contradicts its own printed log. */
  #isNumberingUnknown = false;
  #printsEntries = false;
  /** True if vote replies have a field of their own, so that `success` never means a vote. */
  #printsVoteGranted = false;
  /** The nodes that print the messages that they send. */
  readonly #senders = new Set<NodeId>();
  /** The last request that each node sent to each peer. */
  readonly #lastRequests = new Map<string, Rpc>();
  /**
   * For a pending vote request, the concurrent ones that were assumed to be answered. If that guess
   * was wrong, a later reply belongs to one of them.
   */
  readonly #guesses = new WeakMap<InboxRequest, readonly InboxRequest[]>();

  constructor(conventions: IndexConventions) {
    this.#conventions = conventions;
  }

  send(node: NodeState, target: NodeState, message: PrintedMessage, atUs: number): TrackedSend {
    const pending = this.#answerable(node, target, message);
    // A reply to InstallSnapshot may repeat the request's position, and then looks like a request.
    const isLeading = node.role === "leader" && node.term === message.term;
    const answersSnapshot = message.rpc === "snapshot" && pending.length > 0 && !isLeading;
    const isReply =
      answersSnapshot || (message.isReply ?? (pending.length > 0 || node.role === "follower"));
    const rpc = message.rpc ?? (isReply ? (pending[0]?.rpc ?? "append") : requestRpcOf(node));
    if (!isReply) {
      this.#lastRequests.set(`${node.nodeId}>${target.nodeId}`, rpc);
      this.#verifyNumbering(node, rpc, message);
    }
    const open = isReply ? pending.filter((request) => request.rpc === rpc) : [];
    const guessed = [...new Set(open.flatMap((other) => this.#guesses.get(other) ?? []))];
    const candidates = isReply ? [...pending, ...guessed] : [];
    const sameRpc = [...open, ...guessed];
    const request = node.inbox.answer(open, message.success === true);
    if (rpc === "vote" && request !== undefined) {
      for (const other of open) this.#guesses.set(other, [...guessed.slice(-GUESSES_MAX), request]);
    }
    const summary = this.#summarize(message, rpc, isReply, request);
    const isUnambiguous = sameRpc.every((other) => other.summary.term === request?.summary.term);
    const requestTerm = isUnambiguous ? (request?.summary.term ?? null) : null;
    const evidence = { requestTerm, isBinding: !node.isStopped };
    const sent = { id: this.#newId(node), sentAtUs: atUs, rpc, summary, ...evidence };
    this.#senders.add(node.nodeId);
    this.#inFlight.add({ source: node.nodeId, target: target.nodeId, message }, sent);
    return { ...sent, candidates, request, hasPosition: this.#hasPosition(message) };
  }

  receive(node: NodeState, source: NodeState, message: PrintedMessage, atUs: number): Delivery {
    const link = { source: source.nodeId, target: node.nodeId, message };
    const mayBeVote = !this.#printsVoteGranted || message.rpc !== null || message.success === null;
    const sent = this.#inFlight.take(link, atUs, mayBeVote);
    const delivery = sent ?? this.#unmatched(node, source, message, atUs);
    const { rpc, id, sentAtUs, summary } = delivery;
    if (!summary.reply && rpc !== "transfer") {
      const { term, votedFor, log } = node;
      const request = {
        rpc,
        id,
        sentAtUs,
        atUs,
        summary,
        hasPosition: this.#hasPosition(message),
        hasEntryCount: this.#printsEntries,
        isHeartbeat: message.isHeartbeat,
        receiver: { term, votedFor, end: log.isKnown ? log.end : null },
        mayMatch: false,
      };
      node.inbox.add(request, log);
    }
    return { ...delivery, isMatched: sent !== null };
  }

  #unmatched(node: NodeState, source: NodeState, message: PrintedMessage, atUs: number) {
    const asked = this.#lastRequests.get(`${node.nodeId}>${source.nodeId}`);
    const isReply = message.isReply ?? (asked !== undefined && node.role !== "follower");
    const replyRpc = this.#printsVoteGranted && message.success !== null ? "append" : asked;
    const rpc = message.rpc ?? (isReply ? (replyRpc ?? requestRpcOf(node)) : requestRpcOf(source));
    const summary = this.#summarize(message, rpc, isReply, undefined);
    // The output of a replaced instance is discarded, so its messages have no match.
    const mayBeReplaced = source.incarnation > 1 && this.#senders.has(source.nodeId);
    const evidence = { requestTerm: null, isBinding: !source.isStopped && !mayBeReplaced };
    return { id: this.#newId(source), sentAtUs: atUs, rpc, summary, ...evidence };
  }

  /** Returns the pending requests that a message may be the reply to. */
  #answerable(
    node: NodeState,
    target: NodeState,
    message: PrintedMessage,
  ): readonly InboxRequest[] {
    const excludesVotes = this.#printsVoteGranted && message.success !== null;
    return node.inbox.pendingFrom(target.nodeId).filter(({ rpc, isHeartbeat }) => {
      if (isHeartbeat !== message.isHeartbeat) return false;
      if (message.rpc !== null) return rpc === message.rpc;
      return !excludesVotes || (rpc !== "vote" && rpc !== "pre-vote");
    });
  }

  /**
   * Compares the log position in a request with the sender's log, to calibrate the program's index
   * numbering or to mark it as unknown.
   */
  #verifyNumbering({ log, role, term }: NodeState, rpc: Rpc, message: PrintedMessage): void {
    if (!log.isKnown || message.index === null) return;
    if (rpc === "vote" || rpc === "pre-vote") {
      this.#conventions.calibrate(message.index, log.lastIndex);
    } else if (rpc === "append" && role === "leader" && term === message.term) {
      const index = this.#conventions.message(message.index);
      this.#isNumberingUnknown ||= index > 0 && !log.mayContain(index, message.logTerm ?? 0);
    }
  }

  #hasPosition({ index, logTerm }: PrintedMessage): boolean {
    if (this.#isNumberingUnknown || (index ?? logTerm) === null) return false;
    return this.#conventions.message(index ?? 0) >= 0;
  }

  #summarize(
    message: PrintedMessage,
    rpc: Rpc,
    reply: boolean,
    request: InboxRequest | undefined,
  ): MessageSummary {
    const index = (printed: number | null): number =>
      printed === null ? 0 : Math.max(0, this.#conventions.message(printed));
    const term = Math.max(0, message.term ?? request?.summary.term ?? 0);
    const common = { ...BLANK_SUMMARY, kind: rpc, reply, term, offset: message.offset ?? 0 };
    if (!reply) {
      this.#printsEntries ||= message.entryCount !== null;
      const entryCount = message.entryCount ?? 0;
      return {
        ...common,
        kind: rpc === "append" && entryCount === 0 ? "heartbeat" : rpc,
        prevLogIndex: index(message.index ?? ((message.logTerm ?? 0) > 0 ? 0 : null)),
        prevLogTerm: Math.max(0, message.logTerm ?? 0),
        entryCount,
        leaderCommit: index(message.leaderCommit),
      };
    }
    this.#printsVoteGranted ||= message.rpc === "vote" && message.success !== null;
    // The reply to InstallSnapshot has only a term.
    const success = message.success ?? (rpc === "snapshot" && term === request?.summary.term);
    // Many programs omit the match index, because the leader can derive it from what it sent.
    const covered = request === undefined ? Infinity : lastIndexCoveredBy(request);
    const derived = rpc === "append" && success && covered !== Infinity ? covered : 0;
    const hasMatchIndex = message.matchIndex !== null && message.matchIndex >= 0;
    const matchIndex = hasMatchIndex ? index(message.matchIndex) : derived;
    return { ...common, kind: request?.summary.kind ?? rpc, success, matchIndex };
  }

  #newId({ nodeId, incarnation }: NodeState): MessageId {
    this.#messageCount += 1;
    return { source: nodeId, incarnation, sequence: this.#messageCount };
  }
}

/** Returns the request that a node in its current role sends. */
function requestRpcOf({ role }: NodeState): Rpc {
  return role === "leader" ? "append" : "vote";
}
