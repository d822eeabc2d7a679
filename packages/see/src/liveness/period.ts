/** The last period of a run: its running nodes, the majority that was connected, and its clock. */
import type { NodeId } from "@raftarium/raft";
import type { NodeFormatter } from "../explain/format.ts";
import type { Interval, MessageRecord, ProgressRecorder, StateRecord } from "./recorder.ts";

/** A step counts as missing only if a node has let this many opportunities for it pass. */
export const REPEATS = 3;
const GRACE_US_MIN = 1_000_000;
/** Without timestamps, each event counts as 1 ms, so this is 40 events for each node of a quorum. */
const UNTIMED_GRACE_US = 40_000;
/** The maximum length of a period, as a multiple of `graceUs`. MIT's tester waits 10 s for an agreement. */
const PERIOD_GRACES = 10;

export function overlapUs(intervals: readonly Interval[], { fromUs, toUs }: Interval): number {
  const lengthOf = (each: Interval) => Math.min(toUs, each.toUs) - Math.max(fromUs, each.fromUs);
  return intervals.reduce((sum, each) => sum + Math.max(0, lengthOf(each)), 0);
}

/** Returns the longest suffix of a list whose items all satisfy a condition. */
export function trailing<Item>(
  list: readonly Item[],
  holds: (item: Item, at: number) => boolean,
): readonly Item[] {
  return list.slice(list.findLastIndex((item, at) => !holds(item, at)) + 1);
}

export function isReplication({ rpc }: MessageRecord): boolean {
  return rpc === "append" || rpc === "snapshot";
}

export class Period implements Interval {
  readonly recorder: ProgressRecorder;
  readonly naming: NodeFormatter;
  readonly quorum: number;
  readonly fromUs: number;
  readonly toUs: number;
  /** The time within which a correct node takes any step that is due. */
  readonly graceUs: number;
  readonly messages: readonly MessageRecord[];
  /** The final state of each running node. */
  readonly running: readonly StateRecord[];
  /** The nodes that exchanged messages at the end, or none if they are not a majority. */
  readonly connected: readonly StateRecord[];
  readonly #pauses: readonly Interval[];

  constructor(recorder: ProgressRecorder, naming: NodeFormatter, quorum: number, toUs: number) {
    this.recorder = recorder;
    this.naming = naming;
    this.quorum = quorum;
    this.toUs = toUs;
    const leastUs = recorder.hasTime ? GRACE_US_MIN : quorum * UNTIMED_GRACE_US;
    this.graceUs = Math.max(leastUs, recorder.isTraced ? 0 : 2 * (recorder.timeoutUs ?? 0));
    const nodes = [...recorder.nodes.values()].filter(({ stopUs }) => stopUs >= toUs);
    const starts = nodes.map(({ startUs }) => startUs);
    this.fromUs = Math.max(toUs - PERIOD_GRACES * this.graceUs, recorder.trimmedUs, ...starts);
    this.messages = recorder.messages.filter(({ atUs }) => atUs >= this.fromUs && atUs <= toUs);
    this.running = nodes.flatMap(({ node }) => this.states(node.nodeId).slice(-1));
    this.connected = this.#majority();
    this.#pauses = recorder.pauses.filter((pause) => pause.toUs > this.fromUs);
  }

  #majority(): readonly StateRecord[] {
    const groups = new Map(this.running.map((state) => [state.nodeId, [state]]));
    for (const { isSent, summary, atUs, nodeId, peerId } of this.messages) {
      if (isSent || summary.reply || atUs < this.toUs - 2 * this.graceUs) continue;
      const [one, other] = [groups.get(nodeId), groups.get(peerId)];
      if (one === undefined || other === undefined || one === other) continue;
      one.push(...other);
      for (const state of other) groups.set(state.nodeId, one);
    }
    const majority = [...groups.values()].find(({ length }) => length >= this.quorum) ?? [];
    return majority.toSorted((a, b) => a.nodeId - b.nodeId);
  }

  states(nodeId: NodeId): readonly StateRecord[] {
    return this.recorder.nodes.get(nodeId)?.states.filter(({ atUs }) => atUs <= this.toUs) ?? [];
  }

  /** Returns the state from which a condition has held until the end, if it holds at the end. */
  since(nodeId: NodeId, holds: (state: StateRecord) => boolean): StateRecord | undefined {
    return trailing(this.states(nodeId), holds)[0];
  }

  /** Returns the messages of one kind at a node, optionally only those exchanged with one peer. */
  select(
    nodeId: NodeId,
    kind: `${"sent" | "got"} ${"request" | "reply"}`,
    peerId?: NodeId,
  ): readonly MessageRecord[] {
    const [isSent, isReply] = [kind.startsWith("sent"), kind.endsWith("reply")];
    return this.messages
      .filter((each) => each.nodeId === nodeId && each.peerId === (peerId ?? each.peerId))
      .filter((each) => each.isSent === isSent && each.summary.reply === isReply);
  }

  /** Returns sent replies, each after the request that it answers. */
  exchanges(replies: readonly MessageRecord[]): readonly MessageRecord[] {
    const requestOf = ({ request }: MessageRecord) =>
      this.messages.find(({ id }) => id === request?.id);
    return replies.flatMap((reply) => [requestOf(reply) ?? [], reply].flat());
  }

  /** Returns the time between two moments of the period in which the host ran the program. */
  runningUs(sinceUs: number, toUs = this.toUs): number {
    const fromUs = Math.max(sinceUs, this.fromUs);
    return toUs - fromUs - overlapUs(this.#pauses, { fromUs, toUs });
  }

  /** Like `runningUs`, but also leaves out the short delays, which matter to timers. */
  promptUs(fromUs: number, toUs: number): number {
    return toUs - fromUs - overlapUs(this.recorder.delays, { fromUs, toUs });
  }

  /** Returns true if the host ran the program promptly for most of the time between two moments. */
  isSteady(fromUs: number, toUs: number): boolean {
    return this.promptUs(fromUs, toUs) >= ((toUs - fromUs) * 2) / 3;
  }

  /** Returns true if a step that is due since `sinceUs` is missing for too long to be delayed. */
  isOverdue(sinceUs: number, graces = 1): boolean {
    const promptUs = this.promptUs(Math.max(sinceUs, this.fromUs), this.toUs);
    return Math.min(this.runningUs(sinceUs), 2 * promptUs) >= graces * this.graceUs;
  }

  /** Returns true if a step was repeated too often and for too long to be caused by a delay. */
  persists(steps: readonly StateRecord[]): boolean {
    if (steps.length < REPEATS) return false;
    const [firstUs, lastUs] = [steps[0]!.atUs, steps.at(-1)!.atUs];
    const isCurrent = this.toUs - lastUs < REPEATS * this.graceUs;
    return isCurrent && this.runningUs(firstUs, lastUs) >= this.graceUs;
  }
}
