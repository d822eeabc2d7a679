/**
 * Defines the few events of a run from which its outages follow. Recordings store them in each
 * chunk's summary, so their fields must stay compatible.
 */
import type { NodeId, Term } from "@raftarium/raft";
import type { BodyOf } from "../observation.ts";
import type { Site } from "../settings/sites.ts";

/** A fault, or another change that can stop writes. */
export interface Incident {
  readonly kind:
    | "crashed"
    | "stopped"
    | "paused"
    | "silent"
    | "cut-off"
    | "links"
    | "disk"
    | "clock"
    | "transfer"
    | "membership"
    | "deposed";
  /** The affected node, or 0 for a fault of links that cuts no node off. */
  readonly nodeId: NodeId;
  /** All affected nodes, if several followers were cut off together. */
  readonly nodeIds?: readonly NodeId[];
  /** The node's site, if it has several nodes and all of them are affected. */
  readonly site?: Site;
}

/** The reason why the observations do not support an outage's duration. */
export type Uncertainty = "stepped" | "unobserved" | "attached" | "gradual" | "disk-space" | "busy";

/** The facts that are known when an outage begins. */
export interface OutageOnset {
  readonly cause: Incident;
  /** The leader before the outage, its term, and the running nodes that followed it. */
  readonly leaderId: NodeId;
  readonly term: Term;
  readonly followerIds: readonly NodeId[];
  /** The delay that was added to each hop, which later settings may change. */
  readonly hopMs: number;
  /** The `conditionsKey` before a leader's crash. An outage loses it if it is disturbed. */
  readonly conditions?: string;
}

export type SteadyPut = Omit<BodyOf<"steady-put-finished">, "kind">;

export type AvailabilityChange = Readonly<
  /** Cluster time now passes at `rate`. A simulation also gives the clock's exact reading. */
  | { kind: "clock"; rate: number; virtualUs?: number }
  | { kind: "fault"; incident: Incident }
  | ({ kind: "stopped" } & OutageOnset)
  /** A fault, a repair, a setting or a forced timeout has interfered with the outage. */
  | { kind: "disturbed" }
  | { kind: "majority-restored" }
  | { kind: "campaigned"; isTimeout: boolean }
  | { kind: "elected" }
  | { kind: "resumed"; term: Term }
  | { kind: "uncertain"; reason: Uncertainty }
  | ({ kind: "put" } & SteadyPut)
>;

export type AvailabilityEvent = AvailabilityChange & { readonly atUs: number };

const DOWNSAMPLED_EVENTS_MAX = 1000;

/** Shortens the events of a downsampled period. It loses its puts, and then its oldest events. */
export function downsampleAvailability(
  events: readonly AvailabilityEvent[],
): readonly AvailabilityEvent[] {
  const kept = events.filter(({ kind }) => kind !== "put");
  const dropped = kept.splice(0, Math.max(0, kept.length - DOWNSAMPLED_EVENTS_MAX));
  if (dropped.length === 0) return kept;
  // The last event of each kind preserves the clock's rate, and whether an outage is open.
  const last = [...new Map(dropped.map((event) => [event.kind, event])).values()];
  const gap = { kind: "uncertain", reason: "unobserved", atUs: dropped[0]!.atUs } as const;
  const bridge = dropped.filter((event) => last.includes(event)).flatMap((event) => [event, gap]);
  return [gap, ...bridge, ...kept];
}
