/**
 * Decides whether a process is the member that the active configuration names. The log has one
 * address for each member. Another address is accepted in its place only if the operator or
 * a unanimous election has declared that the member moved there (see `DeclaredMove`).
 */
import type { Addresses, ConfigurationAt, NodeId, Raft } from "@raftarium/raft";
import { hasHost, isSameAddress, keepsEndpoints } from "./endpoints.ts";
import type { DeclaredMove, RaftOptions } from "./types.ts";

type Configurations = Pick<Raft, "activeConfiguration" | "committedConfiguration">;

export class AddressBook {
  /** The address that this node announces. */
  readonly ownAddress: string;
  readonly #id: NodeId;
  /** This node's own entry in `peers`. */
  readonly #entry: string | undefined;
  readonly #core: Configurations;
  readonly #moves = new Map<NodeId, DeclaredMove>();
  /**
   * This node's address in the log, once a connection to it has reached this process. That proves
   * the address to be this process's, even if `ownAddress` is spelled differently.
   */
  #reachedAt: string | null = null;

  constructor(core: Configurations, options: RaftOptions, address: string) {
    const { id, declaredMoves = {}, namedAddresses = {}, configuredAddresses = {} } = options;
    this.#id = id;
    this.#core = core;
    for (const [key, to] of Object.entries(namedAddresses)) this.declareMove(Number(key), to);
    for (const [key, move] of Object.entries(declaredMoves)) this.#moves.set(Number(key), move);
    if (options.forcesMove === true) this.#forceMoves(configuredAddresses);
    this.#entry = configuredAddresses[id];
    this.ownAddress = this.#moves.get(id)?.to ?? this.#addressToAnnounce(address);
  }

  /** Chooses between the listening address and the own entry, which differ behind a proxy. */
  #addressToAnnounce(address: string): string {
    const entry = this.#entry ?? address;
    const isInLog = hasHost(address) && isSameAddress(address, this.loggedAddressOf(this.#id));
    if (entry === address || isInLog) return address;
    // A node whose entry is logged has not moved, and no leader logs an address without a host.
    return this.isLogged(this.#id, entry) ? address.replace(/^.*:/, ":") : entry;
  }

  #forceMoves(addresses: Addresses): void {
    const committed = this.#core.committedConfiguration().configuration.addresses;
    for (const [key, to] of Object.entries(addresses)) {
      const nodeId = Number(key);
      const active = this.loggedAddressOf(nodeId);
      // An uncommitted entry with the new address may still be truncated.
      const from = active === to ? (committed[nodeId] ?? "") : active;
      if (from !== to) this.#moves.set(nodeId, { from, to });
    }
  }

  /** Declares that a member has moved from its logged address. */
  declareMove(nodeId: NodeId, to: string): void {
    this.#moves.set(nodeId, { from: this.loggedAddressOf(nodeId), to });
  }

  /** Returns a member's address in the active configuration, or "" if it has none. */
  loggedAddressOf(nodeId: NodeId): string {
    return this.#core.activeConfiguration().configuration.addresses[nodeId] ?? "";
  }

  /**
   * True if the active configuration lists this node's id at an address other than this process's.
   */
  get isUnlisted(): boolean {
    return !this.#isListedIn(this.#core.activeConfiguration());
  }

  /** True until this node knows that an entry with its current address is committed. */
  get hasMoved(): boolean {
    const committed = this.#core.committedConfiguration();
    const isLogged =
      committed.configurationIndex > 0 && this.#id in committed.configuration.addresses;
    return !isLogged || this.isUnlisted || !this.#isListedIn(committed);
  }

  #isListedIn({ configuration, configurationIndex }: ConfigurationAt): boolean {
    const logged = configuration.addresses[this.#id] ?? "";
    if (logged === "" || logged === this.#reachedAt) return true;
    // A caller may build the initial configuration from the new addresses, so the address in it
    // does not count as listed while this node has a declared move.
    if (configurationIndex === 0 && this.#moves.has(this.#id)) return false;
    return hasHost(this.ownAddress) && isSameAddress(this.ownAddress, logged);
  }

  /** Records the address that was dialed to reach this process. */
  recordReachedAt(address: string): void {
    const logged = this.loggedAddressOf(this.#id);
    if (logged === this.#reachedAt) return;
    // If the peer's endpoint list also has a declared address, it is unknown which one was dialed.
    if (keepsEndpoints(address, logged)) this.#reachedAt = logged;
  }

  /**
   * Records that this process has dialed itself, unless its entry places it elsewhere. On a cloned
   * machine, the original's address may lead to the clone.
   */
  recordReachedSelf(endpoint: string): void {
    if (this.isLogged(this.#id, this.#entry ?? endpoint)) this.recordReachedAt(endpoint);
  }

  /** Returns true if `address` is the member's logged address, or if the log has none for it. */
  isLogged(nodeId: NodeId, address: string): boolean {
    const logged = this.loggedAddressOf(nodeId);
    return logged === "" || isSameAddress(address, logged);
  }

  /** Returns the address to which a member is declared to have moved from its logged one. */
  declaredAddressOf(nodeId: NodeId): string | undefined {
    const move = this.#moves.get(nodeId);
    if (move === undefined) return undefined;
    if (nodeId === this.#id) return this.isUnlisted ? move.to : undefined;
    const isInitial = this.#core.activeConfiguration().configurationIndex === 0;
    const logged = this.loggedAddressOf(nodeId);
    // The move stays declared until its entry is committed, because the member may lack that entry.
    return isInitial || logged === move.from || logged === move.to ? move.to : undefined;
  }

  /**
   * Returns the address to dial for a member, or undefined if it is unknown.
   *
   * @param presumed an address to which the member may have moved
   */
  addressOf(nodeId: NodeId, presumed?: string): string | undefined {
    const logged = this.#core.activeConfiguration().configuration.addresses[nodeId];
    const declared = this.declaredAddressOf(nodeId) ?? presumed;
    if (declared === undefined || logged === undefined || logged === "") return logged;
    // Dial both addresses, because the operator may have declared the move before making it.
    return declared === logged ? logged : `${logged},${declared}`;
  }

  /** Discards a declared move, although the log does not have it. */
  discardMove(nodeId: NodeId): void {
    this.#moves.delete(nodeId);
  }

  /** Ends each declared move once the committed log has a new address for its member. */
  endMoves(): void {
    if (this.#moves.size === 0) return;
    const { configuration, configurationIndex } = this.#core.committedConfiguration();
    if (configurationIndex === 0) return;
    for (const [nodeId, { from, to }] of this.#moves) {
      const committed = configuration.addresses[nodeId] ?? "";
      if (committed !== this.loggedAddressOf(nodeId)) continue;
      // This node's own move ends only when its actual address is committed, because its log may
      // first replay an earlier move.
      const isOver = nodeId === this.#id ? isSameAddress(to, committed) : committed !== from;
      if (isOver) this.#moves.delete(nodeId);
    }
  }

  /** Returns the new addresses of the declared moves that have not ended, or null if none is left. */
  pendingAddresses(): Addresses | null {
    if (this.#moves.size === 0) return null;
    return Object.fromEntries([...this.#moves].map(([nodeId, { to }]) => [nodeId, to]));
  }
}
