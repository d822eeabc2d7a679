/** Converts a list of actions saved from the web UI into a fault schedule. */
import { isFaulty, type ClusterAction, type LinkView, type TimedAction } from "@raftarium/faults";
import { linkKey, partitionGroups } from "@raftarium/observer";
import { planOptionsOf, type Options } from "./options.ts";
import { planFaults, type ChaosFault, type PlannedFault } from "./plan.ts";

/** If no later action undoes a fault, the fault ends this long after the last action. */
const FINAL_FAULT_MS = 5000;

export interface ActionPlan {
  /** One list of faults for each resource that can fail independently. */
  readonly tracks: readonly (readonly PlannedFault[])[];
  /** The kinds of actions that were skipped because a chaos run cannot perform them. */
  readonly skipped: readonly ClusterAction["kind"][];
}

interface FaultChange {
  /** The affected resource, which has at most one fault at a time. */
  readonly track: string;
  /** The new fault, or null if the action heals the resource. */
  readonly fault: ChaosFault | null;
}

/** Converts cut links into a partition or a one-way cut. Returns null if they form neither. */
function cutsOf(links: readonly LinkView[]): ChaosFault | null {
  const cut = links.filter((link) => link.cut);
  const hosts = [...new Set(links.flatMap(({ source, target }) => [source, target]))];
  const byKey = new Map(cut.map((link) => [linkKey(link.source, link.target), link]));
  const sides = partitionGroups(hosts, byKey);
  if (sides.length > 1) return { kind: "partition", sides };
  const sources = [...new Set(cut.map(({ source }) => source))];
  const targets = [...new Set(cut.map(({ target }) => target))];
  const isOneWay = cut.length > 0 && cut.length === sources.length * targets.length;
  return isOneWay ? { kind: "one-way", sources, targets } : null;
}

/**
 * Converts an action into a change of faults. Returns null if a chaos run cannot perform the
 * action.
 */
function changeOf(action: ClusterAction): FaultChange | null {
  switch (action.kind) {
    case "crash":
    case "stop":
      return processChange(action.nodeId, {
        kind: "kill",
        target: action.leaderId === action.nodeId ? "leader" : action.nodeId,
      });
    case "pause":
      return processChange(action.nodeId, { kind: "pause", target: action.nodeId });
    case "restart":
    case "resume":
      return processChange(action.nodeId, null);
    case "wipe":
      return { track: `disk ${action.nodeId}`, fault: { kind: "wipe", target: action.nodeId } };
    case "disk": {
      const fault = { kind: "full-disk", target: action.nodeId } as const;
      return { track: `disk ${action.nodeId}`, fault: action.disk.full ? fault : null };
    }
    case "partition":
      return { track: "network", fault: { kind: "partition", sides: action.groups } };
    case "heal":
      return { track: "network", fault: null };
    case "link":
      return changeOf({ kind: "links", links: [action.link] });
    case "links": {
      const { links } = action;
      if (links.every((link) => !isFaulty(link))) return { track: "network", fault: null };
      const [first] = links;
      const loses = links.every(({ cut, dropRate }) => !cut && dropRate === first?.dropRate);
      const percent = loses ? Math.round((first?.dropRate ?? 0) * 100) : 0;
      if (percent > 0) return { track: "loss", fault: { kind: "loss", percent } };
      const fault = cutsOf(links);
      return fault === null ? null : { track: "network", fault };
    }
    default:
      return null;
  }
}

function processChange(nodeId: number, fault: ChaosFault | null): FaultChange {
  return { track: `process ${nodeId}`, fault };
}

export function planActions(actions: readonly TimedAction[]): ActionPlan {
  const tracks = new Map<string, PlannedFault[]>();
  const skipped = new Set<ClusterAction["kind"]>();
  for (const { atUs, action } of actions) {
    const change = changeOf(action);
    if (change === null) {
      skipped.add(action.kind);
      continue;
    }
    const atMs = Math.round(atUs / 1000);
    const track = tracks.getOrInsert(change.track, []);
    const last = track.at(-1);
    // A track holds the faults of one resource, which never overlap, so each change ends the
    // track's previous fault.
    if (last !== undefined)
      track[track.length - 1] = { ...last, untilMs: Math.min(last.untilMs, atMs) };
    if (change.fault !== null) {
      track.push({ fromMs: atMs, untilMs: Infinity, fault: change.fault });
    }
  }
  const endMs = Math.round((actions.at(-1)?.atUs ?? 0) / 1000) + FINAL_FAULT_MS;
  return {
    tracks: [...tracks.values()].map((track) =>
      track.map((planned) => ({ ...planned, untilMs: Math.min(planned.untilMs, endMs) })),
    ),
    skipped: [...skipped],
  };
}

export interface FaultSchedule {
  readonly tracks: readonly (readonly PlannedFault[])[];
  readonly totalMs: number;
  readonly skipped: ActionPlan["skipped"];
}

/**
 * Returns the fault schedule from the `--actions` file if one was given, and otherwise from the
 * seed.
 */
export function scheduleFor(options: Options): FaultSchedule {
  const planned = planOptionsOf(options);
  if (options.actions === null) {
    return { tracks: planFaults(planned), totalMs: planned.totalMs, skipped: [] };
  }
  const { tracks, skipped } = planActions(options.actions);
  const totalMs = Math.max(0, ...tracks.flat().map(({ untilMs }) => untilMs));
  return { tracks, totalMs, skipped };
}
