/** Translates the events that the nodes of one run print into observations. */
import type { MessageId, NodeView, ObservationBody } from "@raftarium/observer";
import { BLANK_NODE } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { changeOf, type PrintedChange } from "./entries.ts";
import { isFields, type Fields } from "./events.ts";
import { integerOf, nameOf } from "./fields.ts";
import { Unreceived } from "./flights.ts";
import { answered, countsFromZero, summaryOf } from "./messages.ts";
import { NODES_MAX, type Names } from "./names.ts";
import { newStory, roleOf, type NodeStory } from "./node-story.ts";
import type { PrintedLog } from "./printed-log.ts";

/** The reason for skipping an event, or null if the event was used. */
export type Refused = string | null;

/** Receives the observations of each node, in order. */
export type Emit = (story: NodeStory, body: ObservationBody) => void;

/** Placeholder for process details, which programs do not print. */
const NO_PROCESS = { pid: 0, address: "", cause: "", lastWords: "" };

export class RunReader {
  readonly #names: Names;
  readonly #emit: Emit;
  readonly #stories = new Map<NodeId, NodeStory>();
  readonly #unreceived = new Unreceived();
  #messageCount = 0;
  #voters: readonly NodeId[] = [];
  /** The program's first log index minus 1: -1 for zero-based indexes, otherwise 0. */
  #base = 0;
  #nowUs = 0;

  constructor(names: Names, emit: Emit) {
    this.#names = names;
    this.#emit = emit;
  }

  /** True if the program's messages use zero-based log indexes. */
  get countsFromZero(): boolean {
    return this.#base < 0;
  }

  take(event: Fields, nowUs: number): Refused {
    this.#nowUs = nowUs;
    const name = nameOf(event["node"]);
    if (name === null) return "an event without a node";
    if (event["raft"] === "start") this.#meet(name, event["peers"]);
    const nodeId = this.#names.idOf(name);
    if (nodeId === null) return "too many nodes";
    const story = this.#storyOf(nodeId);
    const life = nameOf(event["life"]);
    if (life !== null && story.livesOver.has(life)) return "an event from a replaced node";
    const isStart = event["raft"] === "start" && !hasJustBegun(story);
    if (isStart || (life !== null && life !== story.life)) this.#begin(story, life);
    switch (event["raft"]) {
      case "start":
        return null;
      case "state":
        return this.#takeState(story, event);
      case "send":
        return this.#takeSend(story, event);
      case "got":
        return this.#takeGot(story, event);
      case "stop":
        this.#stop(story);
        return null;
      case "applied":
        return this.#takeApplied(story, event);
      case "members":
        return this.#changeMembers(story, event);
      case "follows":
        return this.#follow(story, event);
      case "voted":
        return this.#vote(story, event);
      default:
        return "an event of an unknown kind";
    }
  }

  /** Returns a node's current log, or null if the node has printed no state. */
  logOf(nodeId: NodeId): PrintedLog | null {
    const story = this.#stories.get(nodeId);
    return story?.isKnown === true ? story.log : null;
  }

  #meet(name: string, peers: unknown): void {
    const others = peerNames(name, peers);
    this.#names.meet([name, ...others]);
    const voters = [name, ...others].flatMap((voter) => this.#names.knownId(voter) ?? []);
    this.#voters = [...new Set(voters)].toSorted((a, b) => a - b);
  }

  #storyOf(nodeId: NodeId): NodeStory {
    let story = this.#stories.get(nodeId);
    if (story === undefined) {
      story = newStory(nodeId);
      this.#stories.set(nodeId, story);
    }
    return story;
  }

  #begin(story: NodeStory, life: string | null): void {
    if (story.life !== null) story.livesOver.add(story.life);
    const { nodeId, incarnation, livesOver, isStopped } = story;
    Object.assign(story, newStory(nodeId), { incarnation: incarnation + 1, livesOver, life });
    if (isStopped) this.#emit(story, { kind: "health-changed", health: "running", ...NO_PROCESS });
  }

  #stop(story: NodeStory): void {
    if (story.isStopped) return;
    story.isStopped = true;
    this.#emit(story, { kind: "health-changed", health: "stopped", ...NO_PROCESS });
  }

  #takeApplied(story: NodeStory, event: Fields): Refused {
    const appliedIndex = integerOf(event["index"]);
    if (appliedIndex === null) return "an applied command without an index";
    if (story.isKnown) this.#emit(story, { kind: "applied", appliedIndex, rows: [] });
    return null;
  }

  #changeMembers(story: NodeStory, { peers }: Fields): Refused {
    const names = Array.isArray(peers) ? peers.map(nameOf).filter((name) => name !== null) : [];
    this.#names.meet(names);
    const voters = names
      .flatMap((name) => this.#names.knownId(name) ?? [])
      .toSorted((a, b) => a - b);
    this.#voters = voters.length > 0 ? voters : this.#voters;
    if (!story.isKnown || voters.join() === story.voters.join()) return null;
    story.voters = voters;
    const configuration = { ...BLANK_NODE.configuration, voters };
    const { lastIndex: index } = story.log;
    this.#emit(story, { kind: "configuration-changed", configuration, index, committed: true });
    return null;
  }

  /**
   * Handles `follows`: some libraries log a node's leader but not the message that announced it.
   */
  #follow(story: NodeStory, event: Fields): Refused {
    const leaderId = this.#names.idOf(nameOf(event["leader"]) ?? "");
    const term = integerOf(event["term"]) ?? story.term;
    if (leaderId === null) return "a leader without a name";
    story.heard = { leaderId, term };
    if (story.isKnown && term >= story.term && leaderId !== story.nodeId) {
      const votedFor = term === story.term ? story.votedFor : null;
      this.#changeRole(story, { role: "follower", term, votedFor });
    }
    return null;
  }

  /** Handles `voted`: some libraries log a vote only on the candidate, not on the voter. */
  #vote(story: NodeStory, event: Fields): Refused {
    const votedFor = this.#names.idOf(nameOf(event["vote"]) ?? "");
    const term = integerOf(event["term"]) ?? 0;
    const isNews = term > story.term || (term === story.term && story.votedFor === null);
    if (story.isKnown && isNews) this.#changeRole(story, { role: "follower", term, votedFor });
    return null;
  }

  #takeState(story: NodeStory, event: Fields): Refused {
    const role = "role" in event ? roleOf(event["role"]) : story.role;
    const term = "term" in event ? integerOf(event["term"]) : story.term;
    if (role === null) return "a state event with an unknown role";
    if (term === null || term < 0) return "a state event without a term";
    // If the event omits the vote, the previous vote is kept while the term is unchanged.
    const kept = term === story.term ? story.votedFor : null;
    const next = {
      role: role === "stopped" ? "follower" : role,
      term,
      votedFor: "vote" in event ? this.#names.knownId(nameOf(event["vote"])) : kept,
    } as const;
    if ("peers" in event) this.#changeMembers(story, event);
    const commitIndex = Math.max(0, integerOf(event["commit"]) ?? story.commitIndex);
    if (story.isKnown) {
      this.#changeRole(story, next);
      this.#changeLog(story, changeOf(event));
      if (commitIndex !== story.commitIndex) {
        story.commitIndex = commitIndex;
        this.#emit(story, { kind: "commit-advanced", commitIndex });
      }
    } else {
      const { first, from, entries } = changeOf(event);
      Object.assign(story, next, { isKnown: true, commitIndex, voters: this.#voters });
      if (role === "leader") story.leaderId = story.nodeId;
      story.log.beginAt(first ?? from ?? 1);
      if (from !== null) story.log.replace(from, entries);
      this.#emit(story, { kind: "node-view", view: this.#viewOf(story) });
    }
    if (role === "stopped") this.#stop(story);
    return null;
  }

  #changeRole(story: NodeStory, next: Pick<NodeStory, "role" | "term" | "votedFor">): void {
    const { nodeId, heard } = story;
    const isHeard = heard !== null && heard.term === next.term;
    const leaderId = next.role === "leader" ? nodeId : isHeard ? heard.leaderId : null;
    const isSame =
      next.role === story.role &&
      next.term === story.term &&
      next.votedFor === story.votedFor &&
      leaderId === story.leaderId;
    if (isSame) return;
    if (next.term !== story.term || next.role !== story.role) {
      story.granted = next.role === "candidate" ? [nodeId] : [];
      story.rejected = [];
    }
    const { role, term, votedFor } = next;
    Object.assign(story, { role, term, votedFor, leaderId });
    this.#emit(story, { kind: "role-changed", role, term, votedFor, leaderId, reason: "" });
  }

  #changeLog(story: NodeStory, { first, from, entries }: PrintedChange): void {
    const { log } = story;
    if (first !== null && first > log.firstIndex) this.#compact(story, first);
    // Lines are missing, so treat the unknown entries in the gap as compacted.
    else if (from !== null && from > log.lastIndex + 1) this.#compact(story, from);
    if (from === null) return;
    const { truncatedFrom, appended } = log.replace(from, entries);
    if (truncatedFrom !== null) {
      this.#emit(story, { kind: "log-truncated", fromIndex: truncatedFrom });
    }
    if (appended.length === 0) return;
    this.#emit(story, { kind: "log-appended", entries: appended });
    const durableIndex = log.lastIndex;
    this.#emit(story, { kind: "durable-advanced", durableIndex, lastSyncUs: 0, diskBytes: 0 });
  }

  /**
   * Records that a snapshot covers the entries before `first`. If the log did not reach that far,
   * the snapshot must have come from a leader.
   */
  #compact(story: NodeStory, first: number): void {
    const { log, nodeId, heard } = story;
    const throughIndex = first - 1;
    const snapshotTerm = log.termAt(throughIndex);
    if (throughIndex > log.lastIndex) {
      const peerId = heard?.leaderId ?? nodeId;
      const transfer = { snapshotIndex: throughIndex, offset: 0, done: true } as const;
      this.#emit(story, {
        kind: "snapshot-transfer",
        direction: "receiving",
        peerId,
        ...transfer,
      });
    }
    log.beginAt(first);
    const snapshot = { snapshotIndex: throughIndex, snapshotTerm };
    this.#emit(story, { kind: "log-compacted", throughIndex, ...snapshot });
  }

  #viewOf(story: NodeStory): NodeView {
    const { nodeId, incarnation, role, term, votedFor, leaderId, commitIndex, log } = story;
    const configuration = { ...BLANK_NODE.configuration, voters: story.voters };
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

  #takeSend(story: NodeStory, event: Fields): Refused {
    const target = this.#names.idOf(nameOf(event["to"]) ?? "");
    if (target === null) return "a message without a recipient";
    const summary = this.#messageOf(event);
    if (summary === null) return NOT_RAFTS;
    const message = answered(summary, story.requests.get(target));
    const id = this.#newId(story);
    const source = story.nodeId;
    this.#unreceived.add({ source, target, message: summary }, { id, sentAtUs: this.#nowUs });
    this.#emit(story, { kind: "message-sent", id, target, message });
    return null;
  }

  #newId({ nodeId, incarnation }: NodeStory): MessageId {
    this.#messageCount += 1;
    return { source: nodeId, incarnation, sequence: this.#messageCount };
  }

  #takeGot(story: NodeStory, event: Fields): Refused {
    const source = this.#names.idOf(nameOf(event["from"]) ?? "");
    if (source === null) return "a message without a sender";
    const message = this.#messageOf(event);
    if (message === null) return NOT_RAFTS;
    const link = { source, target: story.nodeId, message };
    const sent = this.#unreceived.take(link, this.#nowUs) ?? {
      id: this.#newId(this.#storyOf(source)),
      sentAtUs: this.#nowUs,
    };
    this.#emit(story, { kind: "message-received", target: story.nodeId, message, ...sent });
    if (!message.reply) story.requests.set(source, message);
    const { kind, reply, term, success } = message;
    if (!reply && (kind === "append" || kind === "heartbeat" || kind === "snapshot")) {
      story.heard = { leaderId: source, term };
      if (term === story.term && story.isKnown && story.role === "follower") {
        this.#changeRole(story, story);
      }
    }
    const isAnswer = kind === "vote" && reply && story.role === "candidate" && term <= story.term;
    if (isAnswer) this.#count(story, source, success);
    return null;
  }

  #count(story: NodeStory, voter: NodeId, isGranted: boolean): void {
    const { granted, rejected, term } = story;
    if (granted.includes(voter) || rejected.includes(voter)) return;
    (isGranted ? granted : rejected).push(voter);
    const votes = { granted: [...granted], rejected: [...rejected] };
    this.#emit(story, { kind: "votes-changed", term, preVote: false, ...votes });
  }
}

/** Detects a node that logged its initial state just before its start, as some libraries do. */
function hasJustBegun({ incarnation, life, isKnown, role, sequence }: NodeStory): boolean {
  return incarnation === 0 && life === null && isKnown && role === "follower" && sequence <= 3;
}

const NOT_RAFTS = "a message that is not a Raft RPC";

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
