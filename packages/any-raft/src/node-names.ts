/**
 * Maps a program's node names to node ids, which start at 1. Numeric names are kept if possible.
 */
import type { NodeId } from "@raftarium/raft";
import type { NamedNode } from "./run.ts";

/** Maximum number of nodes in a run. The web UI could not display this many anyway. */
export const NODES_MAX = 100;

const compareNames = (a: string, b: string): number => {
  const [x, y] = [Number(a), Number(b)];
  if (!Number.isNaN(x) && !Number.isNaN(y)) return x - y;
  return a < b ? -1 : Number(a > b);
};

export class NodeNames {
  readonly #idByName = new Map<string, NodeId>();
  readonly #nameById = new Map<NodeId, string>();
  /** Added to numeric names: 1 if the program numbers its nodes from 0, otherwise 0. */
  #shift = 0;
  #nodes: readonly NamedNode[] | null = null;

  /** Registers node names. Names that are registered together get ids in sorted order. */
  register(names: readonly string[]): void {
    const unknown = names.filter((name) => !this.#idByName.has(name)).toSorted(compareNames);
    if (this.#idByName.size === 0 && unknown.includes("0")) this.#shift = 1;
    for (const name of new Set(unknown)) {
      if (this.#idByName.size >= NODES_MAX) return;
      const id = this.#freeId(name);
      this.#idByName.set(name, id);
      this.#nameById.set(id, name);
      this.#nodes = null;
    }
  }

  #freeId(name: string): NodeId {
    const preferred = Number(name) + this.#shift;
    const isInRange = Number.isSafeInteger(preferred) && preferred >= 1 && preferred <= NODES_MAX;
    if (isInRange && !this.#nameById.has(preferred)) return preferred;
    let id = 1;
    while (this.#nameById.has(id)) id += 1;
    return id;
  }

  /** Returns the id for a name, registering the name if needed. Returns null beyond `NODES_MAX`. */
  idOf(name: string): NodeId | null {
    if (!this.#idByName.has(name)) this.register([name]);
    return this.#idByName.get(name) ?? null;
  }

  /** Returns the id for a registered name, or null. */
  knownId(name: string | null): NodeId | null {
    return name === null ? null : (this.#idByName.get(name) ?? null);
  }

  nameOf(nodeId: NodeId): string {
    return this.#nameById.get(nodeId) ?? String(nodeId);
  }

  nodes(): readonly NamedNode[] {
    this.#nodes ??= [...this.#nameById]
      .map(([nodeId, name]) => ({ nodeId, name }))
      .toSorted((a, b) => a.nodeId - b.nodeId);
    return this.#nodes;
  }
}
