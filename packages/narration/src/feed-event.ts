/** Defines feed events, from which feed lines are built, and helpers for creating them. */
import type { BodyOf, ClusterNode, ClusterView, ObservationKind } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { spansToText, type TextSpan } from "./spans.ts";

/**
 * The display style of a feed line: normal (`plain`), less important (`quiet`), hidden by default
 * (`heartbeat`), an invariant violation (`broken`), or shown only in traces (`detail`).
 */
export type FeedTone = "plain" | "quiet" | "heartbeat" | "broken" | "detail";

/**
 * The inputs that select a sentence's wording: whether it is about several nodes, and the
 * accumulated count.
 */
export interface SentenceContext {
  readonly many: boolean;
  readonly count: number;
}

/** The description of one observation, with the rules for merging it into feed lines. */
export interface FeedEvent {
  /** The nodes that form the sentence's subject. If empty, `words` returns the whole sentence. */
  readonly nodeIds: readonly NodeId[];
  readonly words: (render: SentenceContext) => readonly TextSpan[];
  readonly tone: FeedTone;
  /**
   * Events with the same key are merged into one line, unless a relevant event occurred between
   * them.
   */
  readonly key: string;
  /** If true, the event is a barrier: later events are not merged into lines that precede it. */
  readonly isBarrier: boolean;
  /**
   * The amount that the event adds to the number in its sentence, as in "sent 4 heartbeats". If 0,
   * the feed line counts repetitions of the event instead.
   */
  readonly count: number;
  /** Text to append if the event is merged into an existing line. */
  readonly more?: readonly TextSpan[];
  /**
   * The event to use instead under heavy load, or null to omit it. If undefined, load makes no
   * difference.
   */
  readonly underLoad?: FeedEvent | null;
}

/**
 * An observation, together with the state of its node and the cluster view just before the
 * observation.
 */
export interface ObservationInContext<Kind extends ObservationKind> {
  readonly nodeId: NodeId;
  readonly timeUs: number;
  readonly body: BodyOf<Kind>;
  readonly node: ClusterNode | undefined;
  readonly view: ClusterView;
}

/**
 * A describing function for each observation kind. A function returns null if there is nothing to
 * report.
 */
export type ObservationDescribers = {
  readonly [Kind in ObservationKind]?: (
    observation: ObservationInContext<Kind>,
  ) => FeedEvent | null;
};

/** Formats an index range, such as "index 15" or "indexes 3 to 9". */
export function formatIndexRange(from: number, to: number): string {
  return from === to ? `index ${to}` : `indexes ${from} to ${to}`;
}

/**
 * Creates a feed event about one node, or about the cluster if `nodeId` is null. If the same node
 * repeats the event, the repetitions share one feed line.
 */
export function feedEvent(
  nodeId: NodeId | null,
  words: readonly TextSpan[],
  more: Partial<FeedEvent> = {},
): FeedEvent {
  const nodeIds = nodeId === null ? [] : [nodeId];
  const key = more.key ?? `${nodeId ?? ""} ${spansToText(words)}`;
  return { nodeIds, words: () => words, tone: "plain", key, isBarrier: true, count: 0, ...more };
}

/** Creates a feed event whose line is shared by all nodes that do the same thing. */
export function sharedEvent(
  nodeId: NodeId,
  one: readonly TextSpan[],
  more: Partial<FeedEvent> = {},
): FeedEvent {
  return feedEvent(nodeId, one, { key: spansToText(one), isBarrier: false, ...more });
}

/**
 * Creates a recurring feed event whose occurrences are counted in a single line, as in "sent 4
 * heartbeats".
 */
export function countedEvent(
  nodeId: NodeId | null,
  key: string,
  words: (count: number) => readonly TextSpan[],
  more: Partial<FeedEvent> = {},
): FeedEvent {
  const render = ({ count }: SentenceContext) => words(count);
  return feedEvent(nodeId, [], { key, isBarrier: false, count: 1, ...more, words: render });
}

/** Creates a low-level event that appears only in traces. */
export function traceOnlyEvent(nodeId: NodeId, words: readonly TextSpan[]): FeedEvent {
  // Trace-only events are never merged, so they need no key.
  return feedEvent(nodeId, words, { key: "", tone: "detail", isBarrier: false });
}
