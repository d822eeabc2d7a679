/** Translates the events that the nodes of one run print into observations. */
import type { MessageId, NodeView, ObservationBody } from "@raftarium/observer";
import { BLANK_NODE } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { parseLogChange, type PrintedChange } from "./entries.ts";
import { isFields, type Fields } from "./events.ts";
import { integerOf, nameOf } from "./fields.ts";
import { InFlightMessages } from "./in-flight.ts";
import { completeResponse, countsFromZero, summaryOf } from "./messages.ts";
import { NODES_MAX, type NodeNames } from "./node-names.ts";
import { newNodeState, parseRole, type NodeState } from "./node-state.ts";
import type { PrintedLog } from "./printed-log.ts";

/** The reason for skipping an event, or null if the event was used. */
export type SkipReason = string | null;

/** Receives the observations of each node, in order. */
export type Emit = (node: NodeState, body: ObservationBody) => void;

/** Placeholder for process details, which programs do not print. */
const NO_PROCESS = { pid: 0, address: "", cause: "", lastWords: "" };

export class EventTranslator {
  readonly #names: NodeNames;
  readonly #emit: Emit;
  readonly #nodes = new Map<NodeId, NodeState>();
  readonly #inFlight = new InFlightMessages();
  #messageCount = 0;
  #voters: readonly NodeId[] = [];
  /**
   * The offset of the program's log indexes from Raft's: -1 if the program counts from 0, otherwise
   * 0.
   */
  #base = 0;
  #nowUs = 0;

  constructor(names: NodeNames, emit: Emit) {
    this.#names = names;
    this.#emit = emit;
  }

  /** True if the program's messages use zero-based log indexes. */
  get countsFromZero(): boolean {
    return this.#base < 0;
  }

  take(event: Fields, nowUs: number): SkipReason {
    this.#nowUs = nowUs;
    const name = nameOf(event["node"]);
    if (name === null) return "an event without a node";
    if (event["raft"] === "start") this.#registerPeers(name, event["peers"]);
    const nodeId = this.#names.idOf(name);
    if (nodeId === null) return "too many nodes";
    const node = this.#stateOf(nodeId);
    const incarnationId = nameOf(event["life"]);
    if (incarnationId !== null && node.endedIncarnations.has(incarnationId))
      return "an event from a replaced node";
    const isStart = event["raft"] === "start" && !hasJustStarted(node);
    if (isStart || (incarnationId !== null && incarnationId !== node.incarnationId))
      this.#startIncarnation(node, incarnationId);
    switch (event["raft"]) {
      case "start":
        return null;
      case "state":
        return this.#takeState(node, event);
      case "send":
        return this.#takeSend(node, event);
      case "got":
        return this.#takeGot(node, event);
      case "stop":
        this.#stop(node);
        return null;
      case "applied":
        return this.#takeApplied(node, event);
      case "members":
        return this.#changeMembers(node, event);
      case "follows":
        return this.#follow(node, event);
      case "voted":
        return this.#vote(node, event);
      default:
        return "an event of an unknown kind";
    }
  }

  /** Returns a node's current log, or null if the node has printed no state. */
  logOf(nodeId: NodeId): PrintedLog | null {
    const node = this.#nodes.get(nodeId);
    return node?.isKnown === true ? node.log : null;
  }

  #registerPeers(name: string, peers: unknown): void {
    const others = peerNames(name, peers);
    this.#names.register([name, ...others]);
    const voters = [name, ...others].flatMap((voter) => this.#names.knownId(voter) ?? []);
    this.#voters = [...new Set(voters)].toSorted((a, b) => a - b);
  }

  #stateOf(nodeId: NodeId): NodeState {
    let node = this.#nodes.get(nodeId);
    if (node === undefined) {
      node = newNodeState(nodeId);
      this.#nodes.set(nodeId, node);
    }
    return node;
  }

  #startIncarnation(node: NodeState, incarnationId: string | null): void {
    if (node.incarnationId !== null) node.endedIncarnations.add(node.incarnationId);
    const { nodeId, incarnation, endedIncarnations, isStopped } = node;
    Object.assign(node, newNodeState(nodeId), {
      incarnation: incarnation + 1,
      endedIncarnations,
      incarnationId,
    });
    if (isStopped) this.#emit(node, { kind: "health-changed", health: "running", ...NO_PROCESS });
  }

  #stop(node: NodeState): void {
    if (node.isStopped) return;
    node.isStopped = true;
    this.#emit(node, { kind: "health-changed", health: "stopped", ...NO_PROCESS });
  }

  #takeApplied(node: NodeState, event: Fields): SkipReason {
    const appliedIndex = integerOf(event["index"]);
    if (appliedIndex === null) return "an applied command without an index";
    if (node.isKnown) this.#emit(node, { kind: "applied", appliedIndex, rows: [] });
    return null;
  }

  #changeMembers(node: NodeState, { peers }: Fields): SkipReason {
    const names = Array.isArray(peers) ? peers.map(nameOf).filter((name) => name !== null) : [];
    this.#names.register(names);
    const voters = names
      .flatMap((name) => this.#names.knownId(name) ?? [])
      .toSorted((a, b) => a - b);
    this.#voters = voters.length > 0 ? voters : this.#voters;
    if (!node.isKnown || voters.join() === node.voters.join()) return null;
    node.voters = voters;
    const configuration = { ...BLANK_NODE.configuration, voters };
    const { lastIndex: index } = node.log;
    this.#emit(node, { kind: "configuration-changed", configuration, index, committed: true });
    return null;
  }

  /**
   * Handles a `follows` event, which exists because some libraries log a node's leader but not the
   * message that announced that leader.
   */
  #follow(node: NodeState, event: Fields): SkipReason {
    const leaderId = this.#names.idOf(nameOf(event["leader"]) ?? "");
    const term = integerOf(event["term"]) ?? node.term;
    if (leaderId === null) return "a leader without a name";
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
  #vote(node: NodeState, event: Fields): SkipReason {
    const votedFor = this.#names.idOf(nameOf(event["vote"]) ?? "");
    const term = integerOf(event["term"]) ?? 0;
    const isNew = term > node.term || (term === node.term && node.votedFor === null);
    if (node.isKnown && isNew) this.#changeRole(node, { role: "follower", term, votedFor });
    return null;
  }

  #takeState(node: NodeState, event: Fields): SkipReason {
    const role = "role" in event ? parseRole(event["role"]) : node.role;
    const term = "term" in event ? integerOf(event["term"]) : node.term;
    if (role === null) return "a state event with an unknown role";
    if (term === null || term < 0) return "a state event without a term";
    // If the event omits the vote, the previous vote is kept while the term is unchanged.
    const kept = term === node.term ? node.votedFor : null;
    const next = {
      role: role === "stopped" ? "follower" : role,
      term,
      votedFor: "vote" in event ? this.#names.knownId(nameOf(event["vote"])) : kept,
    } as const;
    if ("peers" in event) this.#changeMembers(node, event);
    const commitIndex = Math.max(0, integerOf(event["commit"]) ?? node.commitIndex);
    if (node.isKnown) {
      this.#changeRole(node, next);
      this.#changeLog(node, parseLogChange(event));
      if (commitIndex !== node.commitIndex) {
        node.commitIndex = commitIndex;
        this.#emit(node, { kind: "commit-advanced", commitIndex });
      }
    } else {
      const { first, from, entries } = parseLogChange(event);
      Object.assign(node, next, { isKnown: true, commitIndex, voters: this.#voters });
      if (role === "leader") node.leaderId = node.nodeId;
      node.log.beginAt(first ?? from ?? 1);
      if (from !== null) node.log.replace(from, entries);
      this.#emit(node, { kind: "node-view", view: this.#viewOf(node) });
    }
    if (role === "stopped") this.#stop(node);
    return null;
  }

  #changeRole(node: NodeState, next: Pick<NodeState, "role" | "term" | "votedFor">): void {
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

  #changeLog(node: NodeState, { first, from, entries }: PrintedChange): void {
    const { log } = node;
    if (first !== null && first > log.firstIndex) this.#compact(node, first);
    // Some of the program's output is missing, so treat the log entries that were never seen as
    // compacted.
    else if (from !== null && from > log.lastIndex + 1) this.#compact(node, from);
    if (from === null) return;
    const { truncatedFrom, appended } = log.replace(from, entries);
    if (truncatedFrom !== null) {
      this.#emit(node, { kind: "log-truncated", fromIndex: truncatedFrom });
    }
    if (appended.length === 0) return;
    this.#emit(node, { kind: "log-appended", entries: appended });
    const durableIndex = log.lastIndex;
    this.#emit(node, { kind: "durable-advanced", durableIndex, lastSyncUs: 0, diskBytes: 0 });
  }

  /**
   * Records that a snapshot covers the entries before `first`. If the log did not reach that far,
   * the snapshot must have come from a leader.
   */
  #compact(node: NodeState, first: number): void {
    const { log, nodeId, lastLeader } = node;
    const throughIndex = first - 1;
    const snapshotTerm = log.termAt(throughIndex);
    if (throughIndex > log.lastIndex) {
      const peerId = lastLeader?.leaderId ?? nodeId;
      const transfer = { snapshotIndex: throughIndex, offset: 0, done: true } as const;
      this.#emit(node, {
        kind: "snapshot-transfer",
        direction: "receiving",
        peerId,
        ...transfer,
      });
    }
    log.beginAt(first);
    const snapshot = { snapshotIndex: throughIndex, snapshotTerm };
    this.#emit(node, { kind: "log-compacted", throughIndex, ...snapshot });
  }

  #viewOf(node: NodeState): NodeView {
    const { nodeId, incarnation, role, term, votedFor, leaderId, commitIndex, log } = node;
    const configuration = { ...BLANK_NODE.configuration, voters: node.voters };
    return {
      ...BLANK_NODE,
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

  #messageOf(event: Fields) {
    const { message } = event;
    if (!isFields(message)) return null;
    if (this.#base === 0 && countsFromZero(message)) this.#base = -1;
    return summaryOf(message, this.#base);
  }

  #takeSend(node: NodeState, event: Fields): SkipReason {
    const target = this.#names.idOf(nameOf(event["to"]) ?? "");
    if (target === null) return "a message without a recipient";
    const summary = this.#messageOf(event);
    if (summary === null) return NOT_A_RAFT_MESSAGE;
    const message = completeResponse(summary, node.requests.get(target));
    const id = this.#newId(node);
    const source = node.nodeId;
    this.#inFlight.add({ source, target, message: summary }, { id, sentAtUs: this.#nowUs });
    this.#emit(node, { kind: "message-sent", id, target, message });
    return null;
  }

  #newId({ nodeId, incarnation }: NodeState): MessageId {
    this.#messageCount += 1;
    return { source: nodeId, incarnation, sequence: this.#messageCount };
  }

  #takeGot(node: NodeState, event: Fields): SkipReason {
    const source = this.#names.idOf(nameOf(event["from"]) ?? "");
    if (source === null) return "a message without a sender";
    const message = this.#messageOf(event);
    if (message === null) return NOT_A_RAFT_MESSAGE;
    const link = { source, target: node.nodeId, message };
    const sent = this.#inFlight.take(link, this.#nowUs) ?? {
      id: this.#newId(this.#stateOf(source)),
      sentAtUs: this.#nowUs,
    };
    this.#emit(node, { kind: "message-received", target: node.nodeId, message, ...sent });
    if (!message.reply) node.requests.set(source, message);
    const { kind, reply, term, success } = message;
    if (!reply && (kind === "append" || kind === "heartbeat" || kind === "snapshot")) {
      node.lastLeader = { leaderId: source, term };
      if (term === node.term && node.isKnown && node.role === "follower") {
        this.#changeRole(node, node);
      }
    }
    const isVoteResponse =
      kind === "vote" && reply && node.role === "candidate" && term <= node.term;
    if (isVoteResponse) this.#countVote(node, source, success);
    return null;
  }

  #countVote(node: NodeState, voter: NodeId, isGranted: boolean): void {
    const { granted, rejected, term } = node;
    if (granted.includes(voter) || rejected.includes(voter)) return;
    (isGranted ? granted : rejected).push(voter);
    const votes = { granted: [...granted], rejected: [...rejected] };
    this.#emit(node, { kind: "votes-changed", term, preVote: false, ...votes });
  }
}

/**
 * Returns true if the node has only just logged its initial state. Some libraries log that state
 * before they log the node's start.
 */
function hasJustStarted({
  incarnation,
  incarnationId,
  isKnown,
  role,
  sequence,
}: NodeState): boolean {
  return (
    incarnation === 0 && incarnationId === null && isKnown && role === "follower" && sequence <= 3
  );
}

const NOT_A_RAFT_MESSAGE = "a message that is not a Raft RPC";

/**
 * Returns the names in a `peers` field, which is either a list of names or the cluster size. With a
 * size, the nodes are named 0, 1, 2… or 1, 2, 3…
 */
function peerNames(own: string, peers: unknown): readonly string[] {
  if (Array.isArray(peers)) return peers.map(nameOf).filter((name) => name !== null);
  const count = integerOf(peers) ?? 0;
  const first = Number(own) >= count ? 1 : 0;
  return Array.from({ length: Math.min(count, NODES_MAX) }, (_, at) => String(at + first));
}
