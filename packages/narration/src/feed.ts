/**
 * The event feed, which turns observations into lines of English text. It uses no clock and no
 * randomness.
 *
 * Related events are merged: repetitions are counted, nodes that do the same thing share a line,
 * and routine events are aggregated under load. A line takes the timestamp of the latest event
 * merged into it, so that it is accurate at that time. After an event that would invalidate it, a
 * line accepts no more merges.
 */
import {
  createFold,
  nodeById,
  REQUESTS_IN_VIEW_MAX,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { describeObservation, isSilent } from "./describe.ts";
import type { FeedEvent, FeedTone } from "./feed-event.ts";
import { richText, strong, spansToText, type TextSpan } from "./spans.ts";
import { capitalized, formatNodes } from "./format.ts";

export interface FeedLine {
  /** The line's id, which stays the same when events are merged into the line. */
  readonly id: number;
  /** The time of the line's latest event, in microseconds. */
  readonly atUs: number;
  /** The nodes that the line is about, if any. */
  readonly nodeIds: readonly NodeId[];
  readonly words: readonly TextSpan[];
  readonly tone: FeedTone;
  /** The number of times that the same event occurred. */
  readonly count: number;
  /** True for routine events such as requests, writes and commits. Omitted otherwise. */
  readonly routine?: true;
}

export const FEED_LINES_MAX = 500;
/** The number of recent lines that a new event can be merged into. */
const JOIN_WITHIN_LINES = 10;
/**
 * The rate of routine events (requests, writes, commits) per second at which the feed starts to
 * aggregate them.
 */
const ROUTINE_PER_SECOND = 12;
/**
 * A feed line that aggregates events accepts more of them for SUM_WITHIN_US after its latest event,
 * and for at most SUM_US_MAX in total.
 */
const SUM_WITHIN_US = 2_000_000;
const SUM_US_MAX = 5_000_000;
/** The minimum cluster size at which a feed line says "All nodes" instead of listing them. */
const ALL_MIN = 3;

interface Line {
  readonly id: number;
  readonly begunAtUs: number;
  event: FeedEvent;
  atUs: number;
  count: number;
  /** The size of the cluster at the time of the line's latest event. */
  nodeCount: number;
  readonly routine: boolean;
  /**
   * True if no more events may be merged into this feed line. A merge would move the line to a
   * later time, at which its text is no longer accurate.
   */
  closed: boolean;
  shown: FeedLine | null;
}

function subject(nodeIds: readonly NodeId[], nodeCount: number): readonly TextSpan[] {
  if (nodeIds.length === 0) return [];
  const areAll = nodeIds.length >= ALL_MIN && nodeIds.length === nodeCount;
  return richText`${strong(areAll ? "All nodes" : capitalized(formatNodes(nodeIds)))} `;
}

function union(a: readonly NodeId[], b: readonly NodeId[]): readonly NodeId[] {
  const added = b.filter((nodeId) => !a.includes(nodeId));
  return added.length === 0 ? a : [...a, ...added].toSorted((x, y) => x - y);
}

function textOf({ words }: FeedEvent): string {
  return spansToText(words({ many: false, count: 0 }));
}

/** Merges two feed events that have the same merge key. */
function mergeEvents(first: FeedEvent, second: FeedEvent): FeedEvent {
  const { more } = second;
  const words: FeedEvent["words"] =
    more === undefined ? second.words : (predicate) => [...first.words(predicate), ...more];
  return {
    ...second,
    nodeIds: more === undefined ? union(first.nodeIds, second.nodeIds) : first.nodeIds,
    words,
    count: first.count + second.count,
  };
}

export class Feed {
  readonly #linesMax: number;
  readonly #folding = createFold();
  /** The lines, oldest first. */
  #lines: Line[] = [];
  #nextId = 1;
  #shown: readonly FeedLine[] | null = [];
  /** The timestamps of the newest routine events. */
  #routine: number[] = [];
  /** The ids of requests that were proposed but have not finished. */
  readonly #proposed = new Set<string>();

  constructor(linesMax: number) {
    this.#linesMax = linesMax;
  }

  /**
   * Adds an observation to the event feed.
   * @param viewBefore returns the cluster view before the observation. If omitted, the feed builds
   *   its own view from the observations.
   */
  take(observation: Observation, viewBefore?: () => ClusterView): void {
    const { nodeId, body } = observation;
    const view = viewBefore ?? (() => this.#folding.snapshot());
    // A node's first full view does not close its earlier feed lines to merging, because those
    // lines only describe its process.
    if (body.kind === "node-view" && nodeById(view(), nodeId)?.known === true) {
      this.#close(nodeId, undefined);
    }
    if (this.#mayProduceLine(observation)) {
      const before = view();
      const event = describeObservation(observation, before);
      // A resent view may carry old timestamps, so do not let a feed line's time go backward. Only
      // invariant violations keep their original time.
      const isPast = body.kind === "invariant-violated";
      const atUs = isPast ? observation.timeUs : Math.max(observation.timeUs, before.timeUs);
      if (body.kind === "role-changed") this.#close(nodeId, event?.key);
      // When a node's health is reported for the first time, the size of the cluster is not known
      // yet.
      const isFirst = body.kind === "health-changed" && nodeById(before, nodeId)?.healthAtUs === 0;
      const nodeCount = isFirst ? 0 : before.nodes.length;
      if (event !== null && event.tone !== "detail") this.#write(event, atUs, nodeCount);
    }
    // When the feed builds its own cluster view, it skips message observations, which are numerous
    // and not needed here.
    const usesOwnFold = viewBefore === undefined && !body.kind.startsWith("message-");
    if (usesOwnFold) this.#folding.apply(observation);
  }

  /** Returns the lines, newest first. The array is the same object until the feed changes. */
  lines(): readonly FeedLine[] {
    this.#shown ??= this.#lines
      .slice(-this.#linesMax)
      .toReversed()
      .map((line) => this.#show(line));
    return this.#shown;
  }

  /**
   * Returns true if the observation may produce a feed line. A request's first proposal never does,
   * so no cluster view has to be built for it.
   */
  #mayProduceLine(observation: Observation): boolean {
    const { body } = observation;
    if (body.kind === "request-finished") this.#proposed.delete(body.requestId);
    if (body.kind !== "request-proposed") return !isSilent(observation);
    if (this.#proposed.has(body.requestId)) return true;
    this.#proposed.add(body.requestId);
    // Limit the size of the set of proposed requests, because some requests never report an outcome
    // and so are never removed.
    if (this.#proposed.size > REQUESTS_IN_VIEW_MAX) this.#proposed.clear();
    return false;
  }

  /**
   * Records a routine event, and returns true if the rate is high enough to aggregate such events.
   */
  #isBusy(atUs: number): boolean {
    this.#routine.push(atUs);
    if (this.#routine.length > ROUTINE_PER_SECOND)
      this.#routine = this.#routine.slice(-ROUTINE_PER_SECOND);
    return (
      this.#routine.length === ROUTINE_PER_SECOND && atUs - (this.#routine[0] ?? 0) < 1_000_000
    );
  }

  /** Returns the recent line that an event with this key can be merged into, if any. */
  #find(key: string): Line | undefined {
    const oldest = Math.max(0, this.#lines.length - JOIN_WITHIN_LINES);
    for (let at = this.#lines.length - 1; at >= oldest; at -= 1) {
      const line = this.#lines[at];
      if (line?.event.key === key && !line.closed) return line;
      if (line?.event.isBarrier === true) return undefined;
    }
    return undefined;
  }

  /**
   * Stops further merging into the recent feed lines about a node, except lines whose merge key is
   * `key`. Called when the node's role, term, leader or vote has changed.
   */
  #close(nodeId: NodeId, key: string | undefined): void {
    for (const line of this.#lines.slice(-JOIN_WITHIN_LINES)) {
      if (line.event.key !== key && line.event.nodeIds.includes(nodeId)) line.closed = true;
    }
  }

  #add(event: FeedEvent, atUs: number, nodeCount: number, routine: boolean): void {
    const line = { id: this.#nextId, begunAtUs: atUs, event, atUs, count: 1, nodeCount, routine };
    this.#lines.push({ ...line, closed: false, shown: null });
    this.#nextId += 1;
    // Trim in batches, because copying the array for every line would be expensive under load.
    if (this.#lines.length > this.#linesMax + 64) this.#lines = this.#lines.slice(-this.#linesMax);
  }

  #join(line: Line, event: FeedEvent, atUs: number, nodeCount: number): void {
    const isRepeat =
      event.count === 0 &&
      event.nodeIds.every((id) => line.event.nodeIds.includes(id)) &&
      textOf(event) === textOf(line.event);
    if (isRepeat) line.count += 1;
    line.event = mergeEvents(line.event, event);
    line.atUs = atUs;
    line.nodeCount = nodeCount;
    line.shown = null;
    this.#lines.splice(this.#lines.indexOf(line), 1);
    this.#lines.push(line);
  }

  #write(event: FeedEvent, atUs: number, nodeCount: number): void {
    const line = this.#find(event.key);
    const { underLoad } = event;
    if (line === undefined && underLoad !== undefined && this.#isBusy(atUs)) {
      if (underLoad === null) return;
      const sum = this.#find(underLoad.key);
      const continues =
        sum !== undefined && atUs - sum.atUs <= SUM_WITHIN_US && atUs - sum.begunAtUs <= SUM_US_MAX;
      if (continues) this.#join(sum, underLoad, atUs, nodeCount);
      else this.#add(underLoad, atUs, nodeCount, true);
    } else if (line === undefined) this.#add(event, atUs, nodeCount, underLoad !== undefined);
    else this.#join(line, event, atUs, nodeCount);
    this.#shown = null;
  }

  #show(line: Line): FeedLine {
    if (line.shown !== null) return line.shown;
    const { id, atUs, event, count, nodeCount } = line;
    const { nodeIds, tone } = event;
    const predicate = event.words({ many: nodeIds.length > 1, count: event.count });
    line.shown = {
      id,
      atUs,
      nodeIds,
      words: [...subject(nodeIds, nodeCount), ...predicate],
      tone,
      count,
      ...(line.routine && { routine: true }),
    };
    return line.shown;
  }
}

/**
 * Creates an event feed.
 * @param linesMax the maximum number of lines. The oldest lines are dropped first.
 */
export function createFeed(linesMax: number = FEED_LINES_MAX): Feed {
  return new Feed(linesMax);
}
