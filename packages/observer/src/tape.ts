/**
 * Builds the model of the tape, a timeline of a run that shows leader terms, writes and crashes.
 */
import { EMPTY_VIEW } from "./fold.ts";
import type { Health, Observation } from "./observation.ts";
import { leaderOf, type ClusterNode, type ClusterView } from "./view.ts";

/** A time range during which one node was leader in one term. */
export interface LeaderBand {
  readonly fromUs: number;
  /** The end of the range, or null if the node is still the leader. */
  readonly toUs: number | null;
  readonly term: number;
  readonly leaderId: number;
}

export interface CrashMarker {
  readonly atUs: number;
  readonly nodeId: number;
}

export interface TapeModel {
  readonly bands: readonly LeaderBand[];
  /** The times at which a leader advanced its commit index, in ascending order. */
  readonly writes: readonly number[];
  readonly kills: readonly CrashMarker[];
}

export interface Tape {
  take(observation: Observation): void;
  /**
   * Returns the current model of the timeline. The same object is returned until the timeline
   * changes.
   */
  model(): TapeModel;
}

export const EMPTY_TAPE: TapeModel = { bands: [], writes: [], kills: [] };

/**
 * The maximum number of timeline markers of one kind. Above this limit, markers that are too close
 * to distinguish on screen are merged.
 */
const MARKS_MAX = 4000;
/** Writes that are closer together than this are shown as a single marker on the timeline. */
const WRITE_GAP_US_MIN = 20_000;

/**
 * Downsamples the timeline's event markers if there are more than MARKS_MAX. From each group of
 * nearby markers, keeps the first one that has the highest weight.
 */
function downsample<Mark>(
  marks: readonly Mark[],
  atUs: (mark: Mark) => number,
  weightOf: (mark: Mark) => number = () => 0,
): Mark[] {
  const [first] = marks;
  const last = marks.at(-1);
  if (first === undefined || last === undefined || marks.length <= MARKS_MAX) return [...marks];
  // Choose the minimum time between markers so that at most about MARKS_MAX / 2 of them remain.
  const gapUs = (atUs(last) - atUs(first)) / (MARKS_MAX / 2);
  const kept: Mark[] = [];
  let fromUs = -Infinity;
  for (const mark of marks) {
    const before = kept.at(-1);
    if (before === undefined || atUs(mark) - fromUs >= gapUs) {
      fromUs = atUs(mark);
      kept.push(mark);
    } else if (weightOf(mark) > weightOf(before)) kept[kept.length - 1] = mark;
  }
  return kept;
}

const identity = (us: number): number => us;
const killedUs = (kill: CrashMarker): number => kill.atUs;

/** Downsamples the timeline's leadership periods, preferring the longest ones. */
function downsampleBands(bands: readonly LeaderBand[]): LeaderBand[] {
  return downsample(
    bands,
    ({ fromUs }) => fromUs,
    ({ fromUs, toUs }) => (toUs ?? Infinity) - fromUs,
  );
}

/**
 * Concatenates the timelines of consecutive time ranges, merging a leadership period that continues
 * across a boundary.
 */
export function joinTapes(parts: readonly TapeModel[]): TapeModel {
  const bands: LeaderBand[] = [];
  for (const band of parts.flatMap((part) => part.bands)) {
    const last = bands.at(-1);
    if (last?.toUs === null) {
      const continues = last.leaderId === band.leaderId && last.term === band.term;
      bands[bands.length - 1] = { ...last, toUs: continues ? band.toUs : band.fromUs };
      if (continues) continue;
    }
    bands.push(band);
  }
  const writes = parts.flatMap((part) => part.writes);
  const kills = parts.flatMap((part) => part.kills);
  return {
    bands: downsampleBands(bands),
    writes: downsample(writes, identity),
    kills: downsample(kills, killedUs),
  };
}

type NodeState = Pick<ClusterNode, "nodeId" | "role" | "term" | "health">;

const UNKNOWN = { role: "follower", term: 0, health: "running" } as const;

/**
 * Creates a `Tape`, which builds the timeline of a run from its observations.
 * @param start the view of the cluster at the start.
 * @param before the timeline of the period before `start`.
 */
export function createTape(start: ClusterView = EMPTY_VIEW, before: TapeModel = EMPTY_TAPE): Tape {
  const nodes = new Map<number, NodeState>(start.nodes.map((node) => [node.nodeId, node]));
  let bands: LeaderBand[] = [...before.bands];
  let writes: number[] = [...before.writes];
  let kills: CrashMarker[] = [...before.kills];
  let open = bands.at(-1)?.toUs === null ? (bands.at(-1) ?? null) : null;
  let model: TapeModel | null = null;

  /**
   * If the leader or its term has changed, ends the timeline's current leadership period and starts
   * one for the new leader, if there is one.
   */
  function updateBands(atUs: number): void {
    const now = leaderOf({ nodes: nodes.values() });
    if (open?.leaderId === now?.nodeId && open?.term === now?.term) return;
    model = null;
    if (open !== null) bands[bands.length - 1] = { ...open, toUs: Math.max(atUs, open.fromUs) };
    open =
      now === undefined ? null : { fromUs: atUs, toUs: null, term: now.term, leaderId: now.nodeId };
    if (open !== null) bands.push(open);
    if (bands.length > MARKS_MAX) bands = downsampleBands(bands);
  }

  function updateNode(nodeId: number, change: Partial<NodeState>, atUs: number): void {
    const { role, term, health } = nodes.get(nodeId) ?? UNKNOWN;
    nodes.set(nodeId, { nodeId, role, term, health, ...change });
    updateBands(atUs);
  }

  function changeHealth(nodeId: number, health: Health, atUs: number): void {
    const before = nodes.get(nodeId)?.health;
    if (health === "crashed" && before !== undefined && before !== "crashed") {
      kills = downsample([...kills, { atUs, nodeId }], killedUs);
      model = null;
    }
    updateNode(nodeId, health === "starting" ? { health, role: "follower" } : { health }, atUs);
  }

  function write(atUs: number): void {
    if (atUs - (writes.at(-1) ?? -Infinity) < WRITE_GAP_US_MIN) return;
    writes.push(atUs);
    if (writes.length > MARKS_MAX) writes = downsample(writes, identity);
    model = null;
  }

  updateBands(start.timeUs);
  return {
    take({ nodeId, timeUs, body }) {
      switch (body.kind) {
        case "role-changed":
          return updateNode(nodeId, { role: body.role, term: body.term }, timeUs);
        case "node-view":
          return updateNode(nodeId, { role: body.view.role, term: body.view.term }, timeUs);
        case "health-changed":
          return changeHealth(nodeId, body.health, timeUs);
        case "node-removed":
          nodes.delete(nodeId);
          return updateBands(timeUs);
        case "commit-advanced":
          if (open?.leaderId === nodeId) write(timeUs);
          return;
        default:
          return;
      }
    },
    model() {
      model ??= { bands: [...bands], writes: [...writes], kills };
      return model;
    },
  };
}
