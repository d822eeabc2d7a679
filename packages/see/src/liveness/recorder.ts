/** Records the recent steps of a run, from which the progress analysis takes its evidence. */
import type { MessageId, MessageSummary } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { JsonObject } from "../events.ts";
import { sourceLinesOfEvent, sourceLinesOfState } from "../explain/source-lines.ts";
import { canonicalCommandText, integerOf } from "../fields.ts";
import type { NodeState } from "../node-state.ts";
import type { LogEnd } from "../printed-log.ts";
import type { InboxRequest } from "../rpc/inbox.ts";
import type { Rpc } from "../rpc/printed-message.ts";
import type { SourceLines } from "../run.ts";
import type { NodeStep } from "../step.ts";

/** A step of a node, with its state after that step. */
export interface StateRecord extends Pick<NodeState, "nodeId" | "role" | "term" | "commitIndex"> {
  readonly atUs: number;
  readonly firstIndex: LogIndex;
  readonly end: LogEnd | null;
  readonly source: SourceLines | null;
}

export interface MessageRecord extends StateRecord {
  readonly peerId: NodeId;
  readonly isSent: boolean;
  readonly id: MessageId;
  readonly rpc: Rpc;
  readonly summary: MessageSummary;
  /** For a sent reply, the request that it answers. */
  readonly request: InboxRequest | undefined;
  /** The term of the node's entry at that request's prevLogIndex, or 0 if it has none. */
  readonly ownPrevTerm: Term;
}

export interface Interval {
  readonly fromUs: number;
  readonly toUs: number;
}

/** A long hold of a node's lock. `toUs` is Infinity until the lock is released. */
export interface LockHold extends Interval {
  readonly event: JsonObject;
}

/** The messages that wait for a service, which has received none since `sinceUs`. */
export interface Backlog {
  readonly sinceUs: number;
  readonly receivedCount: number | null;
  /** The number of messages in the buffer of applyCh. */
  readonly queuedCount: number;
}

/** The records of the current incarnation of a node. */
export interface NodeRecords {
  readonly node: NodeState;
  readonly startUs: number;
  readonly states: StateRecord[];
  readonly holds: LockHold[];
  applied: { readonly index: LogIndex; readonly command: string | null; readonly atUs: number };
  backlog: Backlog | null;
  stopUs: number;
}

const RECORDS_MAX = 50_000;
/** A program that runs at least this often is slow, but still takes the steps that are due. */
const PAUSE_US_MIN = 100_000;
/** The tracer ticks at least every 500 ms, so a longer silence means that the host paused it. */
const TICK_GAP_US_MAX = 700_000;

function nextBacklog(before: Backlog | null, tick: JsonObject, atUs: number): Backlog | null {
  const receivedCount = integerOf(tick["received"]);
  const queuedCount = integerOf(tick["queued"]) ?? 0;
  if (tick["applies"] !== true || (queuedCount === 0 && tick["sending"] !== true)) return null;
  const sinceUs = before?.receivedCount === receivedCount ? before.sinceUs : atUs;
  return { sinceUs, receivedCount, queuedCount };
}

export class ProgressRecorder {
  readonly nodes = new Map<NodeId, NodeRecords>();
  readonly messages: MessageRecord[] = [];
  /** The disjoint intervals in which the host delayed the program, in order. */
  readonly delays: Interval[] = [];
  /** The parts of those delays beyond `PAUSE_US_MIN`. */
  readonly pauses: Interval[] = [];
  /** True if the lab's tracer printed the run, so that no event is missing and pauses are known. */
  isTraced = false;
  tracesApplies = false;
  /** True if the student's service reads applyCh, rather than the lab's tester. */
  hasService = false;
  hasTime = false;
  printsCommit = false;
  /** True if leaders append an entry when they are elected, which may never be applied. */
  hasNoOps = false;
  /** The time from a node's start to the first election, which estimates the election timeout. */
  timeoutUs: number | null = null;
  /** The records before this time are incomplete. */
  trimmedUs = 0;
  #tickUs = Infinity;

  takeStep(step: NodeStep, event: JsonObject, atUs: number): void {
    const { nodeId, role, term, commitIndex, log } = step.node;
    const { states, startUs } = this.#recordsOf(step.node, atUs);
    const end = log.isKnown ? log.end : null;
    const state = { atUs, nodeId, role, term, commitIndex, end, firstIndex: log.firstIndex };
    if (role !== "follower") this.timeoutUs ??= atUs - startUs;
    if (step.kind === "sent" || step.kind === "received") {
      const { id, rpc, summary, peer } = step;
      const isSent = step.kind === "sent";
      const request = isSent ? step.request : undefined;
      const ownPrevTerm = log.termAt(request?.summary.prevLogIndex ?? 0);
      const message = { id, rpc, summary, isSent, request, ownPrevTerm, peerId: peer.nodeId };
      return this.#remember(this.messages, {
        ...state,
        ...message,
        source: sourceLinesOfEvent(event),
      });
    }
    const before = states.at(-1) ?? state;
    const isElected = role === "leader" && before.role !== "leader";
    this.hasNoOps ||= isElected && log.end.term === term;
    this.printsCommit ||= "commit" in event;
    const isNewRole = role !== before.role || term !== before.term;
    const part = isNewRole ? "role" : commitIndex === before.commitIndex ? "log" : "commit";
    // The role has no line if it is written through a pointer, or has never been assigned.
    const termSource = term === before.term ? null : sourceLinesOfState(step.node, "term");
    this.#remember(states, { ...state, source: sourceLinesOfState(step.node, part) ?? termSource });
  }

  takeEvent(event: JsonObject, node: NodeState, atUs: number): void {
    const { raft, index, command, heldUs, lateUs, applies } = event;
    const records = this.#recordsOf(node, atUs);
    this.hasTime ||= "us" in event;
    this.isTraced ||= raft === "tick" || event["traced"] === true;
    const { holds } = records;
    records.stopUs = node.isStopped ? Math.min(records.stopUs, atUs) : Infinity;
    // A test that fails because of a pause may end before the tracer can report that pause.
    if (atUs - this.#tickUs > TICK_GAP_US_MAX) this.#addDelay(this.#tickUs, atUs);
    if (raft === "applied") {
      const highest = Math.max(records.applied.index, integerOf(index) ?? 0);
      records.applied = {
        index: highest,
        command: canonicalCommandText(command),
        atUs,
      };
    } else if (raft === "blocked" || raft === "unblocked") {
      const open = holds.at(-1)?.toUs === Infinity ? holds.pop() : undefined;
      const fromUs = atUs - (integerOf(heldUs) ?? 0);
      if (raft === "blocked") this.#remember(holds, { fromUs, toUs: Infinity, event });
      else if (open !== undefined) holds.push({ ...open, toUs: atUs });
    } else if (raft === "tick") {
      this.tracesApplies ||= applies === true;
      this.hasService ||= event["service"] === true;
      if (!node.isStopped) records.backlog = nextBacklog(records.backlog, event, atUs);
      this.#tickUs = atUs;
      this.#addDelay(atUs - (integerOf(lateUs) ?? 0), atUs);
    }
  }

  /** Returns true if a node has applied an index. A lower commit index may then have been misread. */
  hasApplied(nodeId: NodeId, index: LogIndex): boolean {
    return this.nodes.get(nodeId)!.applied.index >= index;
  }

  #addDelay(fromUs: number, toUs: number): void {
    this.#addInterval(this.delays, fromUs, toUs);
    this.#addInterval(this.pauses, fromUs + PAUSE_US_MIN, toUs);
  }

  #addInterval(list: Interval[], sinceUs: number, toUs: number): void {
    if (sinceUs >= toUs) return;
    const overlapping = list.splice(list.findLastIndex((each) => each.toUs < sinceUs) + 1);
    this.#remember(list, { fromUs: Math.min(sinceUs, overlapping[0]?.fromUs ?? toUs), toUs });
  }

  #remember<Item extends StateRecord | Interval>(list: Item[], item: Item): void {
    if (list.push(item) <= RECORDS_MAX) return;
    const last = list.splice(0, RECORDS_MAX / 4).at(-1)!;
    this.trimmedUs = Math.max(this.trimmedUs, "atUs" in last ? last.atUs : last.toUs);
  }

  #recordsOf(node: NodeState, startUs: number): NodeRecords {
    const known = this.nodes.get(node.nodeId);
    if (known?.node === node) return known;
    const applied = { index: 0, command: null, atUs: 0 };
    const records = {
      node,
      startUs,
      states: [],
      holds: [],
      applied,
      backlog: null,
      stopUs: Infinity,
    };
    this.nodes.set(node.nodeId, records);
    return records;
  }
}
