/** Display names of nodes: their ids, or the names that a third-party Raft implementation uses. */
import type { Stage } from "@raftarium/scene";

let names: ReadonlyMap<number, string> | null = null;

export function nodeName(nodeId: number): string {
  return names?.get(nodeId) ?? String(nodeId);
}

/** Returns the cluster drawing with custom node names applied, if there are any. */
export function withCustomNodeNames(stage: Stage): Stage {
  if (names === null) return stage;
  const nodes = stage.nodes.map((mark) => ({ ...mark, name: nodeName(mark.nodeId) }));
  return { ...stage, nodes };
}

/**
 * Returns true if the nodes belong to a third-party implementation, which reports no disk state.
 */
export function isThirdPartyCluster(): boolean {
  return names !== null;
}

/** Sets custom node names. Pass null for Raftarium's own nodes. */
export function setNodeNames(
  nodes: readonly { readonly nodeId: number; readonly name: string }[] | null,
): void {
  names = nodes === null ? null : new Map(nodes.map(({ nodeId, name }) => [nodeId, name]));
}
