/**
 * Maps a program's node names to node ids, which start at 1. Numeric names are kept if possible.
 */
import type { NodeId } from "@raftarium/raft";
import type { NamedNode } from "./run.ts";

/** Maximum number of nodes in a run. The web UI could not display this many anyway. */
export const NODES_MAX = 100;
const ALIASES_MAX = 10 * NODES_MAX;

const compareNames = (a: string, b: string): number => {
  const [x, y] = [Number(a), Number(b)];
  if (!Number.isNaN(x) && !Number.isNaN(y)) return x - y;
  return a < b ? -1 : Number(a > b);
};

/** Gives all spellings of a loopback address the same key. */
function keyOf(name: string): string {
  return name.replace(/^(?:localhost|0\.0\.0\.0|\[::1?\]|)(?=:\d+$)/, "127.0.0.1");
}

export class NodeNames {
  readonly #idByName = new Map<string, NodeId>();
  readonly #nameById = new Map<NodeId, string>();
  /** Added to numeric names: 1 if the program numbers its nodes from 0, otherwise 0. */
  #shift = 0;
  #nodes: readonly NamedNode[] | null = null;

  /** Registers node names. Names that are registered together get ids in sorted order. */
  register(names: readonly string[]): void {
    const unknown = names.filter((name) => this.knownId(name) === null).toSorted(compareNames);
    if (this.#idByName.size === 0 && unknown.includes("0")) this.#shift = 1;
    for (const name of unknown) {
      if (this.#nameById.size >= NODES_MAX) return;
      if (this.knownId(name) !== null) continue;
      const id = this.#freeId(name);
      this.#idByName.set(keyOf(name), id);
      this.#nameById.set(id, name);
      this.#nodes = null;
    }
  }

  /**
   * Makes `alias` refer to the node called `name`. If the node is known only by the alias so far,
   * it is renamed.
   */
  addAlias(name: string, alias: string): void {
    const byAlias = this.knownId(alias);
    if (byAlias === null) {
      const id = this.idOf(name);
      if (id !== null && this.#idByName.size < ALIASES_MAX) this.#idByName.set(keyOf(alias), id);
    } else if (this.knownId(name) === null && this.#nameById.get(byAlias) === alias) {
      this.#idByName.set(keyOf(name), byAlias);
      this.#nameById.set(byAlias, name);
      this.#nodes = null;
    }
  }

  /** Reassigns the id of `unused`, an assumed node that turned out not to exist, to `name`. */
  replace(unused: string, name: string): void {
    this.addAlias(name, unused);
    this.#idByName.delete(keyOf(unused));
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
    if (this.knownId(name) === null) this.register([name]);
    return this.knownId(name);
  }

  /** Returns the id for a registered name, or null. */
  knownId(name: string | null): NodeId | null {
    if (name === null) return null;
    return this.#idByName.get(name) ?? this.#idByName.get(keyOf(name)) ?? null;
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
