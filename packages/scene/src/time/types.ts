/**
 * Types of the graphical elements of the space-time diagram. Lengths are in pixels, times are in
 * microseconds, and the y axis points down.
 */
import type { LeaderBand, MessageFlight, RequestView } from "@raftarium/observer";
import type { NodeId, Point, Size } from "../types.ts";
import type { MessageFamily, NodeSpan, DiagramSegment } from "./segment.ts";

export interface TimeWindow {
  readonly fromUs: number;
  readonly toUs: number;
}

export interface DiagramInput {
  /** The messages, by key, that get an arrow even if their family is hidden. */
  readonly pinned?: ReadonlyMap<string, unknown> | undefined;
  /** The visible segments of the run, in chronological order. */
  readonly segments: readonly DiagramSegment[];
  /** The leaders' terms. Nothing else is drawn for the time before the first segment. */
  readonly bands: readonly LeaderBand[];
  readonly window: TimeWindow;
  /** The current time, up to which ongoing spans and messages are drawn. */
  readonly nowUs: number;
  readonly size: Size;
  readonly nodeIds: readonly NodeId[];
  /**
   * The message families to draw as arrows if there are few enough messages. Other messages are
   * drawn as tick marks at their receiver.
   */
  readonly families: ReadonlySet<MessageFamily>;
  /** If not null, only messages to and from this node are shown. */
  readonly nodeId: NodeId | null;
  /** The search filter, or null if there is none. Messages that do not match are dimmed. */
  readonly isFound: ((flight: MessageFlight) => boolean) | null;
  /** Whether clients get their own timeline below the nodes' timelines. Defaults to true. */
  readonly hasClients?: boolean;
}

/** The vertical position of a node's timeline, or of the clients' timeline (id 0). */
export interface TimelinePosition {
  readonly nodeId: NodeId;
  readonly y: number;
}

export interface BarMark {
  readonly span: NodeSpan;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  /** True if the start of this period of a node's state is within the viewport. */
  readonly begins: boolean;
  /**
   * True if the node's role, term or health differs from the previous period, and false if only its
   * connectivity changed.
   */
  readonly isNew: boolean;
}

export interface ArrowMark {
  readonly flight: MessageFlight;
  readonly family: MessageFamily;
  readonly from: Point;
  readonly to: Point;
  /**
   * Whether the message reached its receiver (`arrived`), never will (`lost`), or is still in
   * flight (`flying`).
   */
  readonly fate: "arrived" | "lost" | "flying";
  readonly faint: boolean;
}

export interface RequestMark {
  readonly request: RequestView;
  /**
   * The point at which the request starts on the clients' timeline. `to` is at the time of the
   * response or, if there is none yet, at the current time.
   */
  readonly from: Point;
  readonly to: Point;
  /** The y coordinate of the timeline of the node that received the request. */
  readonly nodeY: number;
}

/**
 * A tick mark that counts the messages that reached a node within a few pixels on the time axis. It
 * covers only messages that are not drawn as arrows.
 */
export interface TickMark extends Point {
  readonly family: MessageFamily | "requests";
  readonly count: number;
}

export interface Diagram {
  readonly size: Size;
  readonly lanes: readonly TimelinePosition[];
  /** The vertical distance between two timelines in the time diagram. */
  readonly gap: number;
  readonly bars: readonly BarMark[];
  readonly arrows: readonly ArrowMark[];
  readonly ticks: readonly TickMark[];
  readonly requests: readonly RequestMark[];
}
