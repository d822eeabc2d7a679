/** Finds the node that a program's own log line refers to: `[2] …`, `S2 …`, `node 2: …`. */
import type { NodeId } from "@raftarium/raft";

/** Number of leading characters to search. Names later in a line usually refer to other nodes. */
const LOOKED_AT = 100;
const NAMED =
  /[[(<{]\s*(?:[a-z]+[ :=#]*)?([\w.-]{1,20})\s*[\])>}]|\b(?:node|server|peer|raft|replica|s|n)[ :=#_-]*(\d+|[a-z]\d*)\b/gi;

export function nodeNamedIn(text: string, idOf: (name: string) => NodeId | null): NodeId | null {
  for (const [, bracketed, called] of text.slice(0, LOOKED_AT).matchAll(NAMED)) {
    const nodeId = idOf(bracketed ?? called ?? "");
    if (nodeId !== null) return nodeId;
  }
  return null;
}
