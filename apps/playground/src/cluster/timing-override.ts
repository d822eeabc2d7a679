/**
 * Applies a timing to attached nodes as a change of their own configuration, so that a setting that
 * the user has not changed, or has changed back, keeps each node's own value.
 */
import { validateTiming, type RaftTiming } from "@raftarium/faults";
import { configuredTimingOf, type ClusterNode, type ClusterView } from "@raftarium/observer";

/** Returns the timing for a node, or null if the node keeps its configuration. */
export type TimingOverride = (node: ClusterNode | undefined) => RaftTiming | null;

/** Throws if the change does not fit the configuration of a node. */
export function createTimingOverride(requested: RaftTiming, view: ClusterView): TimingOverride {
  const shown = { preVote: true, checkQuorum: true, ...configuredTimingOf(view) };
  const changed: Partial<RaftTiming> = Object.fromEntries(
    Object.entries(requested).filter(([name, value]) => value !== shown[name as keyof RaftTiming]),
  );
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = requested;
  const changesRange = (changed.electionTimeoutMinMs ?? changed.electionTimeoutMaxMs) !== undefined;
  const range = changesRange && { electionTimeoutMinMs, electionTimeoutMaxMs };
  if (Object.keys(changed).length === 0) return () => null;
  const override: TimingOverride = (node) =>
    node?.configuredTiming === undefined
      ? null
      : { ...node.configuredTiming, ...changed, ...range };
  for (const node of view.nodes.filter(({ health }) => health === "running")) {
    const timing = override(node);
    if (timing !== null) validateTiming(timing);
  }
  return override;
}
