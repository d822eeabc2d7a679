/** Translates the events that the nodes of one run print into observations. */
import { EMPTY_NODE, type NodeView, type ObservationBody } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { FirstCopies } from "./checks/same-command.ts";
import type { ParsedEntry } from "./entries.ts";
import type { JsonObject } from "./events.ts";
import { recordSourceLines } from "./explain/source-lines.ts";
import { integerOf, nodeNameOf } from "./fields.ts";
import { IndexConventions, type PrintedLogChange } from "./index-conventions.ts";
import { Membership, isAddress, peerList } from "./membership.ts";
import type { NodeNames } from "./node-names.ts";
import { newNodeState, type NodeState } from "./node-state.ts";
import { isSameEntry, type LogChange, type PrintedLog } from "./printed-log.ts";
import { parseMessage } from "./rpc/messages.ts";
import type { PrintedMessage } from "./rpc/printed-message.ts";
import { RpcTracker, type Delivery } from "./rpc/rpc-tracker.ts";
import type { Compaction, NodeStep } from "./step.ts";
import { SKIP_REASONS, type SkipReason } from "./skips.ts";
import { parseState, type PrintedState } from "./state-event.ts";
import type { ProgramVocabulary } from "./vocabulary.ts";

export interface TranslatorOutput {
  /** Receives the observations of each node, in order. */
  readonly emit: (node: NodeState, body: ObservationBody) => void;
  /** Receives each state change and message, after its observations. */
  readonly step: (step: NodeStep) => void;
}

/** Placeholder for process details, which programs do not print. */
const NO_PROCESS = { pid: 0, address: "", cause: "", lastWords: "" };
const NO_CHANGE: LogChange = { removed: [], appended: [] };
/**
 * A stopped node that receives this many requests has been resumed. A killed instance only finishes
 * the few requests that had already reached it.
 */
const RESUMED_AFTER_REQUESTS = 30;

export class EventTranslator {
  readonly membership: Membership;
  readonly conventions = new IndexConventions();
  readonly firstCopies = new FirstCopies();
  /** The current incarnation of each node. */
  readonly nodes = new Map<NodeId, NodeState>();
  readonly #names: NodeNames;
  readonly #vocabulary: ProgramVocabulary;
  readonly #emit: TranslatorOutput["emit"];
  readonly #step: TranslatorOutput["step"];
  readonly #rpcs = new RpcTracker(this.conventions);
  /** For each node, its latest earlier incarnation that printed a `state` event. */
  readonly #previous = new Map<NodeId, NodeState>();
  #hasRoles = false;
  #nowUs = 0;

  constructor(names: NodeNames, vocabulary: ProgramVocabulary, output: TranslatorOutput) {
    this.#names = names;
    this.#vocabulary = vocabulary;
    this.#emit = output.emit;
    this.#step = output.step;
    this.membership = new Membership(names);
  }

  /** Processes an event. Returns the reason for skipping it, or null if it was used. */
  take(event: JsonObject, nowUs: number): SkipReason | null {
    this.#nowUs = nowUs;
    const name = nodeNameOf(event["node"]);
    if (name === null) return SKIP_REASONS.noNode;
    const { raft, peers, address } = event;
    if (raft === "alias") {
      this.#names.addAlias(name, nodeNameOf(address) ?? name);
      return null;
    }
    if (raft === "start") this.membership.start(name, peers, nodeNameOf(address));
    const nodeId = this.membership.printerId(name);
    if (nodeId === null) return SKIP_REASONS.tooManyNodes;
    let node = this.#stateOf(nodeId);
    const incarnationId = nodeNameOf(event["life"]);
    const isStart = raft === "start" && !hasJustStarted(node, event);
    if (isStart || (incarnationId !== null && incarnationId !== node.incarnationId)) {
      node = this.#startIncarnation(node, incarnationId);
    }
    return this.#dispatch(node, event);
  }

  #dispatch(node: NodeState, event: JsonObject): SkipReason | null {
    switch (event["raft"]) {
      case "start":
        // Nodes that list their peers by address learn of each other only as they start.
        for (const other of this.nodes.values()) {
          if (other.voters.length < this.membership.voters.length) this.#updateVoters(other);
        }
        return null;
      case "state":
        return this.#takeState(node, event);
      case "send":
      case "got":
        return this.#takeMessage(node, event);
      case "stop":
        this.#stop(node, event["crashed"] === true ? "crashed" : "stopped");
        return null;
      case "applied":
        return this.#takeApplied(node, event);
      case "members":
        this.#changeMembers(node, event);
        return null;
      case "follows":
        return this.#follow(node, event);
      case "voted":
        return this.#vote(node, event);
      // Only the progress analysis reads these events.
      case "tick":
      case "blocked":
      case "unblocked":
        return null;
      default:
        return SKIP_REASONS.unknownKind;
    }
  }

  /** Returns a node's current log, or null if the node has not printed it. */
  logOf(nodeId: NodeId): PrintedLog | null {
    const log = this.nodes.get(nodeId)?.log;
    return log?.isKnown === true ? log : null;
  }

  #stateOf(nodeId: NodeId): NodeState {
    let node = this.nodes.get(nodeId);
    if (node === undefined) {
      node = newNodeState(nodeId, 0, null);
      this.nodes.set(nodeId, node);
    }
    return node;
  }

  #startIncarnation(old: NodeState, incarnationId: string | null): NodeState {
    const node = newNodeState(old.nodeId, old.incarnation + 1, incarnationId);
    this.nodes.set(node.nodeId, node);
    if (old.isKnown) this.#previous.set(node.nodeId, old);
    if (old.isStopped)
      this.#emit(node, { kind: "health-changed", health: "running", ...NO_PROCESS });
    return node;
  }

  #stop(node: NodeState, health: "stopped" | "crashed" = "stopped"): void {
    if (node.isStopped) return;
    node.isStopped = true;
    node.requestsSinceStop = 0;
    this.#emit(node, { kind: "health-changed", health, ...NO_PROCESS });
  }

  #resume(node: NodeState): void {
    node.isStopped = false;
    this.#emit(node, { kind: "health-changed", health: "running", ...NO_PROCESS });
    if (node.isKnown) this.#emit(node, { kind: "node-view", view: viewOf(node) });
  }

  #takeApplied(node: NodeState, event: JsonObject): SkipReason | null {
    const appliedIndex = integerOf(event["index"]);
    if (appliedIndex === null) return SKIP_REASONS.noAppliedIndex;
    if (node.isKnown && event["snapshot"] !== true)
      this.#emit(node, { kind: "applied", appliedIndex, rows: [] });
    return null;
  }

  #changeMembers(node: NodeState, { peers }: JsonObject): void {
    this.membership.change(peerList(peers) ?? []);
    this.#updateVoters(node);
  }

  #updateVoters(node: NodeState): void {
    const { voters } = this.membership;
    if (!node.isKnown || voters.join() === node.voters.join()) return;
    node.voters = voters;
    const configuration = { ...EMPTY_NODE.configuration, voters };
    const { lastIndex: index } = node.log;
    this.#emit(node, { kind: "configuration-changed", configuration, index, committed: true });
  }

  /**
   * Handles a `follows` event, which exists because some libraries log a node's leader but not the
   * message that announced that leader.
   */
  #follow(node: NodeState, event: JsonObject): SkipReason | null {
    const leaderId = this.#names.idOf(nodeNameOf(event["leader"]) ?? "");
    const term = integerOf(event["term"]) ?? node.term;
    if (leaderId === null) return SKIP_REASONS.tooManyNodes;
    node.lastLeader = { leaderId, term };
    if (node.isKnown && term >= node.term && leaderId !== node.nodeId) {
      const votedFor = term === node.term ? node.votedFor : null;
      this.#changeRole(node, { role: "follower", term, votedFor });
    }
    return null;
  }

  /**
   * Handles a `voted` event, which exists because some libraries log a vote only on the candidate,
   * not on the voter.
   */
  #vote(node: NodeState, event: JsonObject): null {
    const votedFor = this.#names.idOf(nodeNameOf(event["vote"]) ?? "");
    const term = integerOf(event["term"]) ?? 0;
    const isNew = term > node.term || (term === node.term && node.votedFor === null);
    if (node.isKnown && isNew) this.#changeRole(node, { role: "follower", term, votedFor });
    return null;
  }

  #takeState(node: NodeState, event: JsonObject): SkipReason | null {
    const state = parseState(event, this.#vocabulary, this.conventions);
    if ("reason" in state) return state;
    const { role = node.role, term = node.term } = state;
    this.#hasRoles ||= state.role !== undefined;
    if (!this.#hasRoles && state.term !== undefined && term > 0) return SKIP_REASONS.unknownRole;
    if (role === "leader" && state.term === undefined && !node.isTermKnown)
      return SKIP_REASONS.noTerm;
    if (role === "stopped" && node.isKnown) {
      this.#stop(node);
      return null;
    }
    if ("peers" in event && Array.isArray(event["peers"])) this.#changeMembers(node, event);
    node.isTermKnown ||= state.term !== undefined;
    const votedFor = this.#voteOf(node, state, term);
    const next = { role: role === "stopped" ? "follower" : role, term, votedFor } as const;
    recordSourceLines(node, event);
    if (node.isKnown) this.#changeState(node, next, state);
    else this.#firstState(node, next, state);
    node.inbox.settle(node.log);
    if (role === "stopped") this.#stop(node);
    return null;
  }

  /** Returns the vote in a state. An unknown vote keeps its value while the term is unchanged. */
  #voteOf(node: NodeState, { vote }: PrintedState, term: Term): NodeId | null {
    const votedFor = this.#names.knownId(vote ?? null);
    // A number that names no node, such as -1, means no vote. An unknown name that is not a number
    // could refer to any node, so the vote is then unknown.
    node.isVoteKnown = vote === null || votedFor !== null || Number.isFinite(Number(vote));
    if (!node.isVoteKnown) return term === node.term ? node.votedFor : null;
    // There is no election in term 0, so a vote there is only the zero value of the field.
    return term === 0 ? null : votedFor;
  }

  #firstState(node: NodeState, next: RoleChange, state: PrintedState): void {
    const { first, from, entries } = state.log;
    const { log } = node;
    Object.assign(node, next, { isKnown: true, voters: this.membership.voters });
    if (next.role === "leader") node.leaderId = node.nodeId;
    // Our instrumentation helpers always print `first` but omit an empty log, so either field shows
    // that the log is known.
    log.isKnown ||= first !== null || from !== null;
    log.beginAt(Math.max(first ?? 1, from ?? 1), 0);
    if (from !== null) this.#replaceLog(node, from, entries);
    node.commitIndex = this.#commitOf(node, state);
    this.#emit(node, { kind: "node-view", view: viewOf(node) });
    this.#step({ kind: "started", node, previous: this.#previous.get(node.nodeId) ?? null });
  }

  #commitOf({ log, commitIndex }: NodeState, { commit }: PrintedState): LogIndex {
    if (commit === undefined) return commitIndex;
    return this.conventions.commit(commit, log.isKnown ? log.lastIndex : null);
  }

  #changeState(node: NodeState, next: RoleChange, state: PrintedState): void {
    const { role, term, votedFor, commitIndex, log } = node;
    const before = { role, term, votedFor, commitIndex, end: log.isKnown ? log.end : null };
    // If one event shows an election and a changed log, the log may have changed before the node won.
    const isElected = next.role === "leader" && (role !== "leader" || term !== next.term);
    const hasLog = state.log.from !== null || (state.log.first ?? 0) > log.firstIndex;
    this.#changeRole(node, isElected && hasLog ? { ...next, role: "candidate" } : next);
    const compaction = this.#compact(node, state.log);
    const { removed, appended } = this.#changeLog(node, state.log, compaction);
    this.#changeRole(node, next);
    node.commitIndex = this.#commitOf(node, state);
    if (node.commitIndex !== commitIndex) {
      this.#emit(node, { kind: "commit-advanced", commitIndex: node.commitIndex });
    }
    this.#step({ kind: "changed", node, before, removed, appended, compaction });
  }

  #changeRole(node: NodeState, next: RoleChange): void {
    const { nodeId, lastLeader } = node;
    const isLeaderKnown = lastLeader !== null && lastLeader.term === next.term;
    const leaderId = next.role === "leader" ? nodeId : isLeaderKnown ? lastLeader.leaderId : null;
    const isSame =
      next.role === node.role &&
      next.term === node.term &&
      next.votedFor === node.votedFor &&
      leaderId === node.leaderId;
    if (isSame) return;
    if (next.term !== node.term || next.role !== node.role) {
      node.granted = next.role === "candidate" ? [nodeId] : [];
      node.rejected = [];
    }
    const { role, term, votedFor } = next;
    Object.assign(node, { role, term, votedFor, leaderId });
    this.#emit(node, { kind: "role-changed", role, term, votedFor, leaderId, reason: "" });
  }

  /** Advances the log's first index if the `state` event shows a compaction or a gap. */
  #compact(node: NodeState, { first, from }: PrintedLogChange): Compaction | null {
    const { log } = node;
    // If output is missing, treat the entries that were never printed as compacted.
    const isGap = from !== null && from > Math.max(log.lastIndex + 1, first ?? 0);
    const firstIndex = isGap ? from : (first ?? 0);
    if (firstIndex <= log.firstIndex) return null;
    const throughIndex = firstIndex - 1;
    const lastEntry = log.entryAt(throughIndex);
    const isLocal = this.#isCommittedEntry(node, throughIndex);
    const received = node.inbox
      .unsettled()
      .findLast(({ rpc, summary }) => rpc === "snapshot" && summary.prevLogIndex === throughIndex);
    const snapshotTerm = isLocal ? log.termAt(throughIndex) : (received?.summary.prevLogTerm ?? 0);
    log.beginAt(firstIndex, snapshotTerm);
    if (!isLocal) {
      const peerId = node.lastLeader?.leaderId ?? node.nodeId;
      const transfer = { snapshotIndex: throughIndex, offset: 0, done: true } as const;
      this.#emit(node, { kind: "snapshot-transfer", direction: "receiving", peerId, ...transfer });
    }
    const snapshot = { snapshotIndex: throughIndex, snapshotTerm };
    this.#emit(node, { kind: "log-compacted", throughIndex, ...snapshot });
    return { throughIndex, lastEntry, isLocal, isGap };
  }

  /**
   * Returns true if the node's own entry at `index` is known to be the committed one. Otherwise a
   * snapshot through that index comes from a leader, and may replace a conflicting log.
   */
  #isCommittedEntry(node: NodeState, index: LogIndex): boolean {
    const entry = node.log.entryAt(index);
    if (entry === undefined) return false;
    if (node.role === "leader") return true;
    return [...this.nodes.values()].some(
      ({ commitIndex, log }) => commitIndex >= index && isSameEntry(log.entryAt(index), entry),
    );
  }

  #changeLog(node: NodeState, change: PrintedLogChange, compaction: Compaction | null): LogChange {
    const { log } = node;
    log.isKnown ||= change.from !== null;
    const difference =
      change.from === null ? NO_CHANGE : this.#replaceLog(node, change.from, change.entries);
    const [firstRemoved] = difference.removed;
    if (firstRemoved !== undefined) {
      this.#emit(node, { kind: "log-truncated", fromIndex: firstRemoved.index });
    }
    // An installed snapshot has replaced the whole log, so the remaining entries are new.
    const entries = compaction?.isLocal === false ? log.views() : difference.appended;
    if (entries.length === 0) return difference;
    this.#emit(node, { kind: "log-appended", entries });
    const durableIndex = log.lastIndex;
    this.#emit(node, { kind: "durable-advanced", durableIndex, lastSyncUs: 0, diskBytes: 0 });
    return difference;
  }

  #replaceLog(node: NodeState, from: LogIndex, entries: readonly ParsedEntry[]): LogChange {
    const copies = entries.map((each, at) => this.firstCopies.intern(node.nodeId, from + at, each));
    return node.log.replace(from, copies);
  }

  #takeMessage(node: NodeState, event: JsonObject): SkipReason | null {
    const message = parseMessage(event["message"], this.#vocabulary);
    if (message === null || "reason" in message) return message;
    const isSent = event["raft"] === "send";
    const name = nodeNameOf(event[isSent ? "to" : "from"]);
    if (name === null) return SKIP_REASONS.noPeer;
    const peerId = this.membership.peerId(name);
    if (peerId === null) {
      if (!isAddress(name)) return SKIP_REASONS.tooManyNodes;
      // A message to a node that has not started yet is lost anyway.
      return isSent && this.membership.isAwaitingNodes ? null : SKIP_REASONS.unknownAddress;
    }
    const peer = this.#stateOf(peerId);
    if (isSent) {
      const sending = this.#rpcs.send(node, peer, message, this.#nowUs);
      const { id, summary } = sending;
      if (sending.rpc === "vote" && !summary.reply) this.#inferEmptyLog(node, message);
      this.#emit(node, { kind: "message-sent", id, target: peerId, message: summary });
      this.#step({ kind: "sent", node, peer, ...sending });
    } else {
      const delivery = this.#rpcs.receive(node, peer, message, this.#nowUs);
      this.#receive(node, peerId, delivery);
      this.#step({ kind: "received", node, peer, ...delivery });
    }
    return null;
  }

  /**
   * Marks a candidate's log as known and empty if its RequestVote says that it is empty. This
   * requires that another node has printed its log, which shows that later changes would be
   * printed.
   */
  #inferEmptyLog({ log, isKnown }: NodeState, { index, logTerm }: PrintedMessage): void {
    if (log.isKnown || !isKnown || (index ?? 1) > 0 || (logTerm ?? 1) > 0) return;
    log.isKnown = [...this.nodes.values()].some((other) => other.log.isKnown);
  }

  #receive(node: NodeState, source: NodeId, { id, sentAtUs, rpc, summary }: Delivery): void {
    const { reply, term, success } = summary;
    if (node.isStopped && !reply) node.requestsSinceStop += 1;
    if (node.isStopped && node.requestsSinceStop >= RESUMED_AFTER_REQUESTS) this.#resume(node);
    const target = node.nodeId;
    this.#emit(node, { kind: "message-received", id, sentAtUs, target, message: summary });
    if (!reply && (rpc === "append" || rpc === "snapshot") && term >= node.term) {
      node.lastLeader = { leaderId: source, term };
      if (term === node.term && node.isKnown && node.role === "follower") {
        this.#changeRole(node, node);
      }
    }
    const isVoteResponse =
      rpc === "vote" && reply && node.role === "candidate" && term <= node.term;
    if (isVoteResponse) this.#countVote(node, source, success);
  }

  #countVote(node: NodeState, voter: NodeId, isGranted: boolean): void {
    const { granted, rejected, term } = node;
    if (granted.includes(voter) || rejected.includes(voter)) return;
    (isGranted ? granted : rejected).push(voter);
    const votes = { granted: [...granted], rejected: [...rejected] };
    this.#emit(node, { kind: "votes-changed", term, preVote: false, ...votes });
  }
}

type RoleChange = Pick<NodeState, "role" | "term" | "votedFor">;

function viewOf(node: NodeState): NodeView {
  const { nodeId, incarnation, role, term, votedFor, leaderId, commitIndex, log } = node;
  const configuration = { ...EMPTY_NODE.configuration, voters: node.voters };
  return {
    ...EMPTY_NODE,
    nodeId,
    incarnation,
    role,
    term,
    votedFor,
    leaderId,
    commitIndex,
    configuration,
    durableIndex: log.lastIndex,
    lastIndex: log.lastIndex,
    firstIndex: log.firstIndex,
    snapshotIndex: log.firstIndex - 1,
    entries: log.views(),
  };
}

/**
 * Returns true if the node has only just logged its initial state. Some libraries log that state
 * before they log the node's start.
 */
function hasJustStarted(node: NodeState, { library }: JsonObject): boolean {
  const { incarnation, isKnown, role, sequence } = node;
  return library === true && incarnation === 0 && isKnown && role === "follower" && sequence <= 3;
}
