/** Finds the node that a program's own log line refers to: `[2] …`, `S2 …`, `node 2: …`. */
import type { NodeId } from "@raftarium/raft";

/** Number of leading characters to search. Names later in a line usually refer to other nodes. */
const SEARCHED_LENGTH_MAX = 100;
const NODE_MENTION =
  /[[(<{]\s*(?:[a-z]+[ :=#]*)?([\w.-]{1,20})\s*[\])>}]|\b(?:node|server|peer|raft|replica|s|n)[ :=#_-]*(\d+|[a-z]\d*)\b/gi;

export function nodeMentionedInLine(
  text: string,
  idOf: (name: string) => NodeId | null,
): NodeId | null {
  for (const [, bracketed, labeled] of text.slice(0, SEARCHED_LENGTH_MAX).matchAll(NODE_MENTION)) {
    const nodeId = idOf(bracketed ?? labeled ?? "");
    if (nodeId !== null) return nodeId;
  }
  return null;
}
