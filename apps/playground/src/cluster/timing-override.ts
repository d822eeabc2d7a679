/**
 * Applies a timing to attached nodes as a change of their own configuration, so that a setting that
 * the user has not changed, or has changed back, keeps each node's own value.
 */
import { validateTiming, type RaftTiming } from "@raftarium/faults";
import { configuredTimingOf, type ClusterNode, type ClusterView } from "@raftarium/observer";
import { failedPrecondition } from "../base/errors.ts";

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
  const override: TimingOverride = (node) => {
    if (node?.configuredTiming !== undefined)
      return { ...node.configuredTiming, ...changed, ...range };
    // A node of 0.16.0 or earlier does not report its timeouts, so they can only be replaced.
    return changesRange ? requested : null;
  };
  for (const node of view.nodes.filter(({ health }) => health === "running")) {
    const timing = override(node);
    if (timing !== null) validateTiming(timing);
    else {
      throw failedPrecondition(
        `cannot keep the election timeout of node ${node.nodeId}, which does not report it: choose ` +
          "another election timeout, or the default for every setting, or upgrade the node",
      );
    }
  }
  return override;
}
