/** Why nothing happens, as far as this node alone knows: for its status. */
import { createFold, whyOfNode, type NodeView, type ObservationBody } from "@raftarium/observer";
import { whyText } from "@raftarium/words";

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
 * @param silent of a leader: who has not answered it lately
 * @returns null: nothing is in its way that it knows of
 */
export function whyHere(view: NodeView, silent: readonly number[], nowUs: number): string | null {
  const { nodeId, configuration, role, leaderId } = view;
  const folding = createFold();
  const emit = (about: number, body: ObservationBody): void =>
    folding.apply({ nodeId: about, incarnation: 1, sequence: 0, timeUs: nowUs, body });
  const { voters, votersOutgoing, learners } = configuration;
  for (const member of new Set([nodeId, ...voters, ...votersOutgoing, ...learners])) {
    emit(member, RUNNING);
  }
  emit(nodeId, { kind: "node-view", view: { ...view, incarnation: 1 } });
  const links = silent.map((source) => ({ ...CUT, source, target: nodeId }));
  emit(0, { kind: "links-changed", links });
  const why = whyOfNode(folding.snapshot(), nodeId);
  if (why === null || why.kind === "few-copies") return null;
  // What others do is not known here: who follows has nothing to say but of itself.
  const follows = role !== "leader" && leaderId !== null;
  if (why.kind === "learns" || (follows && why.kind !== "disk-waits" && why.kind !== "excluded"))
    return null;
  return whyText(why, nowUs);
}
