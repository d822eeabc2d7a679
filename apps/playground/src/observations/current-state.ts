/** Converts a cluster view to observations, for subscribers that join late. */
import {
  HOST_FAULTS,
  createHeldReport,
  nodeById,
  type ClusterView,
  type Observation,
  type ObservationBody,
} from "@raftarium/observer";
import { nodeViewFromWire, nodeViewToWire } from "@raftarium/protocol";

/**
 * Returns observations that rebuild `view` when applied to an empty state. They cover the speed,
 * links, invariant violations, watches, leases, clients and findings, and each node's health, state, connections and
 * pending messages.
 */
export function stateAsObservations(
  view: ClusterView,
  ofCluster: (body: ObservationBody) => Observation,
  sequenceOf: (nodeId: number) => number,
): readonly Observation[] {
  const { speed, frozen, defaultSpeed, extraDelayMs, timing, sites, load } = view;
  const state = [
    ofCluster({
      kind: "speed-changed",
      speed,
      frozen,
      ...(defaultSpeed && { defaultSpeed }),
      ...(extraDelayMs && { extraDelayMs }),
    }),
    ofCluster({ kind: "links-changed", links: [...view.links.values()] }),
  ];
  if (timing !== undefined) state.push(ofCluster({ kind: "timing-changed", timing }));
  if (sites !== undefined) state.push(ofCluster({ kind: "sites-changed", sites }));
  if (load !== undefined) state.push(ofCluster({ kind: "load-changed", load }));
  const { pendingMembership: operations } = view;
  if (operations !== undefined) state.push(ofCluster({ kind: "membership-pending", operations }));
  if (view.hasSteadyWrites) state.push(ofCluster({ kind: "steady-writes-changed", running: true }));
  for (const { invariant, explanation, atUs, reporter } of view.violations) {
    const violation = ofCluster({ kind: "invariant-violated", invariant, explanation });
    state.push({ ...violation, ...(reporter && { ...reporter, sequence: 0 }), timeUs: atUs });
  }
  for (const node of view.nodes) {
    const { nodeId, incarnation, health, pid, address, cause, lastWords } = node;
    const sequence = sequenceOf(nodeId);
    const { timeUs } = view;
    const add = (body: ObservationBody) =>
      state.push({ nodeId, incarnation, sequence, timeUs, body });
    const sinceUs = (health === "running" ? node.upSinceUs : undefined) ?? node.healthAtUs;
    const ofProcess = (body: ObservationBody) =>
      state.push({ nodeId, incarnation, sequence: 0, timeUs: sinceUs, body });
    const bug = node.bug === undefined ? {} : { bug: node.bug };
    ofProcess({ kind: "health-changed", health, pid, address, cause, lastWords, ...bug });
    for (const fault of HOST_FAULTS) ofProcess(fault.toObservation(fault.fromFields(node)));
    if (node.clockErrorUs !== undefined) {
      const { clockErrorUs, configuredTiming, program, trouble } = node;
      const member = program === undefined ? {} : { program, trouble: trouble ?? "" };
      ofProcess({
        kind: "attached",
        clockErrorUs,
        ...member,
        ...(configuredTiming && { configuredTiming }),
      });
    }
    if (node.term === 0 && !node.known) continue;
    if (node.lostCount > 0) add({ kind: "gap", droppedCount: node.lostCount });
    add({ kind: "node-view", view: nodeViewFromWire(nodeViewToWire(node)) });
    const { timerLeftUs: leftUs, delayedEvents } = node;
    if (frozen && leftUs !== undefined) add(createHeldReport(leftUs, delayedEvents));
    for (const [peerId, connection] of node.connections) {
      add({ kind: "connection-changed", peerId, state: connection });
    }
    if (node.watching !== undefined) add({ kind: "watchers-changed", ...node.watching });
  }
  const nodeOf = (nodeId: number) => ({
    nodeId,
    incarnation: nodeById(view, nodeId)?.incarnation ?? 0,
    sequence: sequenceOf(nodeId),
  });
  if (view.leases !== undefined) {
    const { nodeId, atUs, ...leases } = view.leases;
    const body = { kind: "leases-changed", ...leases, expired: [] } as const;
    state.push({ ...nodeOf(nodeId), timeUs: atUs, body });
  }
  if (view.clients !== undefined) {
    state.push(ofCluster({ kind: "clients-view", clients: view.clients }));
  }
  for (const finding of view.findings ?? []) {
    state.push(ofCluster({ kind: "client-finding", finding }));
  }
  for (const flight of view.messages.values()) {
    const { id, source, target, message, sentAtUs, dueAtUs, held, leftUs, endedAtUs } = flight;
    if (endedAtUs !== null) continue;
    if (dueAtUs === null && !held) {
      const body = { kind: "message-sent", id, target, message } as const;
      state.push({ ...nodeOf(source), timeUs: sentAtUs, body });
    } else {
      const left = leftUs === undefined ? {} : { leftUs };
      const arriving = { id, target, sentAtUs, dueAtUs: dueAtUs ?? 0, ...left, message };
      const body = { kind: "message-arriving", ...arriving } as const;
      state.push({ ...nodeOf(target), timeUs: view.timeUs, body });
    }
  }
  return state;
}
