/**
 * Explains, from this node's own view, why it is not making progress. Status reports the result.
 */
import { createFold, diagnoseNode, type NodeView, type ObservationBody } from "@raftarium/observer";
import { formatDiagnosis } from "@raftarium/narration";

const RUNNING = {
  kind: "health-changed",
  health: "running",
  pid: 0,
  address: "",
  cause: "",
  lastWords: "",
} as const;
const CUT = {
  cut: true,
  delayMs: 0,
  jitterMs: 0,
  dropRate: 0,
  duplicateRate: 0,
  messageKinds: [],
};

/**
 * Returns the diagnosis as a sentence, or null if this node knows of no problem.
 *
 * @param inactivePeers on a leader, the peers that have not responded recently
 * @param pendingMove explains a move that needs all votes, and replaces the count toward a quorum
 */
export function diagnoseLocally(
  view: NodeView,
  inactivePeers: readonly number[],
  nowUs: number,
  pendingMove: string | null = null,
): string | null {
  const { nodeId, configuration, role, leaderId } = view;
  const fold = createFold();
  const emit = (subjectId: number, body: ObservationBody): void =>
    fold.apply({ nodeId: subjectId, incarnation: 1, sequence: 0, timeUs: nowUs, body });
  const { voters, votersOutgoing, learners } = configuration;
  for (const member of new Set([nodeId, ...voters, ...votersOutgoing, ...learners])) {
    emit(member, RUNNING);
  }
  emit(nodeId, { kind: "node-view", view: { ...view, incarnation: 1 } });
  const links = inactivePeers.map((source) => ({ ...CUT, source, target: nodeId }));
  emit(0, { kind: "links-changed", links });
  const diagnosis = diagnoseNode(fold.snapshot(), nodeId);
  if (diagnosis === null || diagnosis.kind === "few-copies") return null;
  const isOwnProblem = diagnosis.kind === "disk-waits" || diagnosis.kind === "excluded";
  if (pendingMove !== null && !isOwnProblem) return `Node ${nodeId} has no leader: ${pendingMove}`;
  // A follower does not know the state of other nodes, so it reports only its own problems.
  const follows = role !== "leader" && leaderId !== null;
  if (diagnosis.kind === "learns" || (follows && !isOwnProblem)) return null;
  return formatDiagnosis(diagnosis, nowUs);
}
