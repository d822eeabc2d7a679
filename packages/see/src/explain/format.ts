/** Formats node names and log positions for explanations. */
import { formatList } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { plainTerm, richText, type TextSpan } from "@raftarium/narration";
import type { LogEnd } from "../printed-log.ts";

/** Formats nodes with the names that the program gave them. */
export interface NodeFormatter {
  /** Formats a node within a sentence: "node 2". */
  readonly node: (nodeId: NodeId) => string;
  /** Formats a node at the start of a sentence: "Node 2". */
  readonly Node: (nodeId: NodeId) => string;
  /** Formats a list of nodes: "node 2", or "nodes 0 and 1". */
  readonly nodes: (nodeIds: readonly NodeId[]) => string;
}

export function createNodeFormatter(nameOf: (nodeId: NodeId) => string): NodeFormatter {
  const node = (nodeId: NodeId): string => `node ${nameOf(nodeId)}`;
  return {
    node,
    Node: (nodeId) => `Node ${nameOf(nodeId)}`,
    nodes(nodeIds) {
      return `${nodeIds.length < 2 ? "node" : "nodes"} ${formatList(nodeIds.map(nameOf))}`;
    },
  };
}

/** Describes the end of a log: "ends at index 3, of term 2", or "is empty". */
export function formatLogEnd({ index, term }: LogEnd): readonly TextSpan[] {
  if (index === 0) return richText`is empty`;
  return term === 0
    ? richText`ends at index ${index}`
    : richText`ends at index ${index}, of ${plainTerm(term)}`;
}

/** Formats a range of the log: "index 3", or "indexes 3 to 5". */
export function formatIndexes(from: LogIndex, through: LogIndex): string {
  return from >= through ? `index ${through}` : `indexes ${from} to ${through}`;
}
