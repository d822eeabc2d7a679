/**
 * Types of the graphical elements of the cluster drawing. Lengths are in pixels, angles are in
 * radians, and the y axis points down.
 */
import type { Tally } from "@raftarium/narration";
import type { ClusterNode, MessageFlight, Site } from "@raftarium/observer";

/** The path from one node to another, or from a client to a node. */
export interface Lane {
  readonly from: Point;
  readonly to: Point;
  /**
   * The control point of the quadratic curve along which messages travel, or null if they travel in
   * a straight line.
   */
  readonly bend: Point | null;
}

export type NodeId = ClusterNode["nodeId"];
export type Term = ClusterNode["term"];
export type Role = ClusterNode["role"];
export type Health = ClusterNode["health"];

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** A rectangle, given by its center. */
export interface Box extends Point {
  readonly halfWidth: number;
  readonly halfHeight: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
  /** If true, a cluster drawing of this size reserves no room for the nodes' labels. */
  readonly isUnlabeled?: boolean;
  /** If true, each node's label is only its status, so the outlines of sites need less room. */
  readonly isStatusOnly?: boolean;
}

export type LabelSide = "above" | "below" | "left" | "right";

/** A node's position, and the side on which its label is drawn. */
export interface NodePosition extends Point {
  readonly nodeId: NodeId;
  readonly labelSide: LabelSide;
}

/** The room that is reserved for each node's caption, at text scale 1. */
export interface CaptionRoom {
  readonly halfWidth: number;
  readonly lines: number;
}

/** A site's outline runs at `radius` around a convex polygon, whose corners are in clockwise order. */
export interface SiteOutline extends Site {
  readonly corners: readonly Point[];
  readonly radius: number;
}

export interface SiteLabel extends Box {
  /** The prediction takes one line or two, or is reduced to its figure. */
  readonly form: "wide" | "wrapped" | "brief";
  readonly anchor: "start" | "middle" | "end";
}

export interface SiteArea extends SiteOutline {
  readonly label: SiteLabel;
}

export interface SiteMark extends SiteArea {
  /** The lines below the site's name, such as "a put here takes 160 ms". */
  readonly status: readonly string[];
  readonly textScale: number;
}

export interface Layout {
  readonly size: Size;
  readonly center: Point;
  /** The semi-axes of the ellipse on which the nodes are placed. */
  readonly ringX: number;
  readonly ringY: number;
  /** The radius of a node's disc. The timer arc is drawn outside it, at `timerRadius`. */
  readonly nodeRadius: number;
  readonly timerRadius: number;
  /** The scale factor for the shapes of messages. */
  readonly scale: number;
  /** The scale factor for labels, which exceeds 1 in a large drawing. */
  readonly textScale: number;
  /**
   * The top right corner of the client list or, if the list is not shown, the point from which all
   * client requests are drawn.
   */
  readonly clients: Point;
  /** True if clients other than the web UI exist, and their list fits beside the nodes. */
  readonly hasColumn: boolean;
  readonly positions: ReadonlyMap<NodeId, NodePosition>;
  /** Omitted if all nodes are in one site. */
  readonly sites?: readonly SiteArea[];
  /** Set if the outlines of the sites enclose the captions, and so limit their size. */
  readonly captionRoom?: CaptionRoom;
}

/** The label of a link or a wall, positioned by the midpoint of its baseline. */
export interface Label extends Point {
  readonly text: string;
  /** Defaults to 1. */
  readonly textScale?: number;
}

/** One line of a node's caption, positioned by the midpoint of its baseline. */
export interface CaptionLine extends Point {
  /** The node's status, its value of the followed key, or its part in a write or an election. */
  readonly part: "word" | "value" | "outcome";
  readonly text: string;
  readonly size: number;
  /** The estimated width, including the dots of the tally. */
  readonly width: number;
  readonly tally?: Tally;
  /** True if the line shows that the node is behind. */
  readonly isWarning?: boolean;
  /** True if the line is a mark that is no longer news. */
  readonly isMuted?: boolean;
}

export interface NodeMark extends Point {
  readonly nodeId: NodeId;
  readonly role: Role;
  readonly health: Health;
  readonly term: Term;
  /** False if the term was not observed, in which case it is not drawn. */
  readonly hasTerm: boolean;
  readonly radius: number;
  readonly timerRadius: number;
  /** True if the node is down or still starting, in which case its last known state is drawn. */
  readonly faint: boolean;
  /** True if the node is running but excluded from its cluster. */
  readonly excluded: boolean;
  /** The text inside the circle: the node's id. */
  readonly name: string;
  /** The node's status label, such as "candidate". */
  readonly word: string;
  readonly wordAt: Point;
  /** The lines that replace the bare status. Only `withCaptions` sets them. */
  readonly caption?: readonly CaptionLine[];
  /** The alignment of the status and the caption. */
  readonly textAnchor: "start" | "middle" | "end";
}

/** The line between two nodes. Each direction is drawn as its own parallel path, called a lane. */
export interface LinkMark {
  /** The lower of the two node ids. */
  readonly a: NodeId;
  readonly b: NodeId;
  readonly from: Point;
  readonly to: Point;
  /** The SVG paths of the link directions that are delayed (drawn bent) or lossy (drawn dashed). */
  readonly lanes: readonly { readonly path: string; readonly lossy: boolean }[];
  readonly cutAb: boolean;
  readonly cutBa: boolean;
  /** True if either node has no process, so that no message can be delivered. */
  readonly dead: boolean;
  /** The term of the leader or candidate that uses the link, or null if it is idle. */
  readonly activeTerm: Term | null;
  /** At most one fault label per direction, such as "+120 ms" or "30 % lost". */
  readonly labels: readonly Label[];
}

/** A row of dots that marks where a cut stops messages. */
export interface WallMark {
  readonly key: string;
  readonly dots: readonly Point[];
  readonly label: Label | null;
}

export interface TimerMark extends Point {
  readonly nodeId: NodeId;
  readonly term: Term;
  readonly radius: number;
  /** The remaining fraction of the timeout, from 0 to 1. */
  readonly remaining: number;
  readonly faint: boolean;
}

/** A message at its current position. */
export interface MessageMark extends Point {
  readonly key: string;
  readonly flight: MessageFlight;
  readonly term: Term;
  readonly angle: number;
  /** The far end of the trail that is drawn behind the message. */
  readonly tail: Point;
  /** The message's shape, centered on (0, 0) and pointing along the x axis. See `shapes.ts`. */
  readonly shape: MessageShape;
  /** The opacity from 0 to 1. It drops below 1 once the message has ended. */
  readonly opacity: number;
  /** The "+" or "-" that is drawn beside a reply, or the indexes in a held AppendEntries. Empty for other messages. */
  readonly sign: string;
  /** True if the message did not reach its receiver and is drawn crossed out. */
  readonly crossed: boolean;
}

export interface MessageShape {
  readonly outline: string;
  /** The strokes inside a message's outline: one notch per entry, or the lines on a snapshot. */
  readonly inner: string;
  readonly filled: boolean;
  readonly dashed: boolean;
}

/**
 * A brief flash of a link, which stands for messages that were too fast or too many to draw
 * individually. The flash is labeled with the measured latency if the latency is unusually high.
 */
export interface PulseMark {
  readonly key: string;
  readonly from: Point;
  readonly to: Point;
  readonly term: Term;
  /** The opacity, from 0 to 1. */
  readonly opacity: number;
  readonly count: number;
  readonly label: Point & { readonly text: string };
}

/** The static part of a scene, which changes only when the view or the size changes. */
export interface Stage {
  readonly layout: Layout;
  readonly nodes: readonly NodeMark[];
  readonly links: readonly LinkMark[];
  readonly walls: readonly WallMark[];
  readonly sites: readonly SiteMark[];
  /**
   * For each cut link direction, the fraction of its path at which messages stop, keyed by
   * `linkKey`. Other directions have no entry.
   */
  readonly stops: ReadonlyMap<string, number>;
  /** How far each delayed link direction is drawn bent, in pixels, keyed by `linkKey`. */
  readonly bends: ReadonlyMap<string, number>;
}

/** The animated part of a scene. */
export interface Motion {
  readonly timers: readonly TimerMark[];
  readonly messages: readonly MessageMark[];
  readonly pulses: readonly PulseMark[];
}
