/** Tracks which nodes form the cluster of a run, and which addresses belong to which node. */
import type { NodeId } from "@raftarium/raft";
import { integerOf, nodeNameOf } from "./fields.ts";
import { NODES_MAX, type NodeNames } from "./node-names.ts";

export interface VoterSet {
  /** The voters that have been identified. There may be fewer than `size`. */
  readonly nodeIds: readonly NodeId[];
  readonly size: number;
}

const VOTER_SETS_MAX = 100;

export function isAddress(name: string): boolean {
  return /:\d+$|^\d+\.\d+\.\d+\.\d+$/.test(name.slice(-100));
}

/** Returns the names in a list of peers, or null if `peers` is not a list. */
export function peerList(peers: unknown): readonly string[] | null {
  if (!Array.isArray(peers)) return null;
  return peers.slice(0, NODES_MAX).flatMap((peer) => nodeNameOf(peer) ?? []);
}

export class Membership {
  /** The most recently printed voters. */
  voters: readonly NodeId[] = [];
  readonly #names: NodeNames;
  readonly #voterSets = new Map<string, VoterSet>();
  /** The nodes that have printed an event. */
  readonly #active = new Set<string>();
  /** The peers of each node that has an id of its own but lists its peers by address. */
  readonly #addressLists = new Map<string, readonly string[]>();
  /** The cluster size, if `peers` is a number. */
  #count = 0;

  constructor(names: NodeNames) {
    this.#names = names;
  }

  /** Returns the id of a node that prints an event, or null if there are too many nodes. */
  printerId(name: string): NodeId | null {
    const nodeId = this.peerId(name) ?? this.#names.idOf(name);
    if (nodeId !== null) this.#active.add(name);
    return nodeId;
  }

  /** Returns the id of a node that an event refers to, or null if it cannot be identified. */
  peerId(name: string): NodeId | null {
    const known = this.#names.knownId(name);
    if (known !== null || (this.#addressLists.size > 0 && isAddress(name))) return known;
    this.#renumber(name);
    return this.#names.idOf(name);
  }

  /**
   * If `peers` is a count N, the nodes are assumed to be 0 to N - 1. If node N appears and node 0
   * has printed nothing, node N takes over the id of node 0.
   */
  #renumber(name: string): void {
    const isLast = this.#count > 0 && name === String(this.#count) && !this.#active.has("0");
    if (isLast && this.#names.knownId("0") !== null) this.#names.replace("0", name);
  }

  /** True while some addresses may belong to nodes that have not started yet. */
  get isAwaitingNodes(): boolean {
    const [list] = this.#addressLists.values();
    return list !== undefined && this.#addressLists.size <= list.length && !this.#isResolved();
  }

  #isResolved(): boolean {
    return [...this.#addressLists.values()]
      .flat()
      .every((peer) => this.#names.knownId(peer) !== null);
  }

  /** Handles the fields of a `start` event. */
  start(name: string, peers: unknown, address: string | null): void {
    const list = peerList(peers);
    if (list !== null && !isAddress(name) && list.length > 0 && list.every(isAddress)) {
      if (address !== null) this.#names.addAlias(name, address);
      if (this.#names.idOf(name) !== null) this.#addressLists.set(name, list);
      return this.#resolveAddresses();
    }
    const others = list ?? this.#numbered(name, integerOf(peers) ?? 0);
    this.#names.register([name, ...others]);
    if (address !== null) this.#names.addAlias(name, address);
    if (list !== null || others.length > 0) this.change([name, ...others]);
    else if (this.#voterSets.size === 0) this.voters = this.#idsOf([name, ...this.#active]);
  }

  #numbered(own: string, count: number): readonly string[] {
    const size = Math.max(0, Math.min(count, NODES_MAX));
    // A cluster size reveals the names of the other nodes only if the nodes are numbered.
    if (integerOf(own) === null) return [];
    this.#count = size;
    if (this.#names.knownId(own) === null) this.#renumber(own);
    const isFromOne = Number(own) >= size || this.#names.knownId(String(size)) !== null;
    const first = isFromOne && !this.#active.has("0") && own !== "0" ? 1 : 0;
    return Array.from({ length: size }, (_, at) => String(at + first));
  }

  /** Records a new list of all voters. */
  change(names: readonly string[]): void {
    if (names.length === 0) return;
    this.#names.register(names.filter((name) => this.#addressLists.size === 0 || !isAddress(name)));
    this.voters = this.#idsOf(names);
    const unknown = names.filter((name) => this.#names.knownId(name) === null);
    const voterSet = { nodeIds: this.voters, size: this.voters.length + unknown.length };
    if (this.#voterSets.size <= VOTER_SETS_MAX) this.#voterSets.set(this.voters.join(), voterSet);
  }

  #idsOf(names: readonly string[]): readonly NodeId[] {
    const nodeIds = names.flatMap((name) => this.#names.knownId(name) ?? []);
    return [...new Set(nodeIds)].toSorted((a, b) => a - b);
  }

  /**
   * Finds each node's address: by its host name, as the only address missing from the node's own
   * list, or by position if all nodes print the same list.
   */
  #resolveAddresses(): void {
    const lists = [...this.#addressLists];
    const all = [...new Set(lists.flatMap(([, list]) => list))];
    const isShared = lists.length > 1 && lists.every(([, list]) => list.length === all.length);
    const first = this.#addressLists.has("0") ? 0 : lists.length === all.length ? 1 : Number.NaN;
    let size = 0;
    for (const [name, list] of lists) {
      const missing = all.filter((address) => !list.includes(address));
      const own =
        all.find((address) => address.startsWith(`${name}:`)) ??
        (missing.length === 1 ? missing[0] : undefined) ??
        (isShared ? all[Number(name) - first] : undefined);
      if (own !== undefined && this.#names.knownId(own) === null) this.#names.addAlias(name, own);
      const isListed = this.#idsOf(list).includes(this.#names.knownId(name) ?? 0);
      size = Math.max(size, list.length + (isListed ? 0 : 1));
    }
    this.voters = this.#idsOf(lists.map(([name]) => name));
    this.#voterSets.set("addresses", { nodeIds: this.voters, size: Math.max(size, lists.length) });
  }

  /**
   * Returns true if no majority can be formed without the nodes for which `isExcluded` holds. A
   * node may still use an earlier configuration, so this must be true for all of them. The result
   * is false if the membership is unknown, or has changed without being printed.
   */
  hasNoMajorityWithout(isExcluded: (nodeId: NodeId) => boolean): boolean {
    const sets = [...this.#voterSets.values()];
    if (sets.length === 0 || sets.length > VOTER_SETS_MAX) return false;
    const lacksMajority = ({ nodeIds, size }: VoterSet): boolean =>
      (size - nodeIds.filter(isExcluded).length) * 2 <= size;
    const isMember = (name: string): boolean =>
      sets.some(({ nodeIds }) => nodeIds.includes(this.#names.knownId(name) ?? 0));
    return sets.every(lacksMajority) && [...this.#active].every(isMember);
  }

  /** The size of the cluster, which counts nodes that have not been identified yet. */
  get size(): number {
    return this.#voterSets.get("addresses")?.size ?? this.voters.length;
  }
}
