/** Fixtures for writing observations and cluster views in tests. */
import type { NodeId } from "@raftarium/raft";
import {
  EMPTY_NODE,
  BLANK_SUMMARY,
  createFold,
  type BodyOf,
  type ClusterView,
  type CommandIntent,
  type EntryView,
  type LinkView,
  type MessageSummary,
  type NodeView,
  type Observation,
  type ObservationBody,
} from "../index.ts";

/**
 * A test's shorthand for an observation: its node, body and optional time. If `atUs` is omitted,
 * the observation occurs one time step after the previous one.
 */
export type ObservationSpec = readonly [
  nodeId: NodeId,
  body: ObservationBody,
  atUs?: number | undefined,
];

/**
 * Returns a function that stamps observations with per-node sequence numbers, advancing time by
 * `stepUs` for each.
 */
export function createObservationStamper(stepUs = 1000) {
  const sequences = new Map<string, number>();
  let timeUs = 0;
  return (nodeId: NodeId, body: ObservationBody, incarnation = 1, atUs = -1): Observation => {
    const key = `${nodeId}.${incarnation}`;
    const sequence = (sequences.get(key) ?? 0) + 1;
    sequences.set(key, sequence);
    timeUs = atUs >= 0 ? atUs : timeUs + stepUs;
    return { nodeId, incarnation, sequence, timeUs, body };
  };
}

export function stampObservations(
  specs: readonly ObservationSpec[],
  stepUs?: number,
): readonly Observation[] {
  const emit = createObservationStamper(stepUs);
  return specs.map(([nodeId, body, atUs]) => emit(nodeId, body, 1, atUs));
}

export function viewOf(observations: readonly Observation[]): ClusterView {
  const folding = createFold();
  for (const observation of observations) folding.apply(observation);
  return folding.snapshot();
}

/** The nodes of a test cluster, given as partial views or as a count. Ids start at 1. */
export type NodeSpecs = readonly Partial<NodeView>[] | number;

/**
 * Returns the initial observations of a cluster, in which every node is running and reports a full
 * view.
 */
export function runningClusterObservations(nodes: NodeSpecs): readonly ObservationSpec[] {
  const views = typeof nodes === "number" ? Array.from({ length: nodes }, () => ({})) : nodes;
  return views.flatMap((view, at): readonly ObservationSpec[] => [
    [at + 1, health("running"), 0],
    [at + 1, nodeView(at + 1, view), 0],
  ]);
}

/**
 * Returns the view of a running cluster after the observations in `more`, which are one second
 * apart by default.
 */
export function clusterOf(nodes: NodeSpecs, more: readonly ObservationSpec[] = []): ClusterView {
  return viewOf(stampObservations([...runningClusterObservations(nodes), ...more], 1_000_000));
}

export function nodeView(nodeId: NodeId, part: Partial<NodeView> = {}): BodyOf<"node-view"> {
  const lastIndex = part.entries?.at(-1)?.index ?? 0;
  const view = { ...EMPTY_NODE, lastIndex, durableIndex: lastIndex, ...part, nodeId };
  return { kind: "node-view", view };
}

export function health(
  state: BodyOf<"health-changed">["health"],
  more: Partial<BodyOf<"health-changed">> = {},
): BodyOf<"health-changed"> {
  const process = { pid: 1, address: "", cause: "", lastWords: "" };
  return { kind: "health-changed", health: state, ...process, ...more };
}

export const killed = health("crashed", { pid: 0, cause: "SIGKILL" });

export function role(
  to: BodyOf<"role-changed">["role"],
  term: number,
  more: Partial<BodyOf<"role-changed">> = {},
): BodyOf<"role-changed"> {
  const defaults = { leaderId: null, votedFor: null, reason: "" };
  return { kind: "role-changed", role: to, term, ...defaults, ...more };
}

export function configured(
  voters: readonly NodeId[],
  more: { readonly votersOutgoing?: NodeId[]; readonly learners?: NodeId[] } = {},
  index = 1,
  committed = false,
): BodyOf<"configuration-changed"> {
  const configuration = { voters, votersOutgoing: [], learners: [], addresses: {}, ...more };
  return { kind: "configuration-changed", configuration, index, committed };
}

export function entry(index: number, term = 1, description = `k${index}=v`): EntryView {
  return { index, term, kind: "command", description };
}

export function entries(from: number, to: number, term = 1): readonly EntryView[] {
  return Array.from({ length: Math.max(0, to - from + 1) }, (_, at) => entry(from + at, term));
}

/** Returns the `CommandIntent` that describes a put of `key`, or a delete if `value` is null. */
export function intentTo(key: string, value: string | null): CommandIntent {
  return { writes: [{ key, scope: "one", deletes: value === null, value }], conditional: false };
}

export function appended(...list: readonly EntryView[]): BodyOf<"log-appended"> {
  return { kind: "log-appended", entries: list };
}

export function durable(durableIndex: number): BodyOf<"durable-advanced"> {
  return { kind: "durable-advanced", durableIndex, lastSyncUs: 1, diskBytes: 1 };
}

export function committed(commitIndex: number): BodyOf<"commit-advanced"> {
  return { kind: "commit-advanced", commitIndex };
}

/**
 * Returns the fields that all observations of a message share. The message is a heartbeat by
 * default.
 */
export function message(
  source: NodeId,
  target: NodeId,
  sequence = 1,
  of: Partial<MessageSummary> = {},
) {
  const id = { source, incarnation: 1, sequence };
  return { id, target, message: { ...BLANK_SUMMARY, term: 1, ...of } };
}

export function link(source: NodeId, target: NodeId, fault: Partial<LinkView> = {}): LinkView {
  const whole = { cut: false, delayMs: 0, jitterMs: 0, dropRate: 0, duplicateRate: 0 };
  return { source, target, ...whole, messageKinds: [], ...fault };
}

export const cut = (source: NodeId, target: NodeId): LinkView =>
  link(source, target, { cut: true });

export const links = (...list: readonly LinkView[]): BodyOf<"links-changed"> => ({
  kind: "links-changed",
  links: list,
});
