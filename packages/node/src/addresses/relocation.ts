/**
 * Elects a leader after so many voters have moved that the others are no quorum.
 *
 * The configuration file says only where to look for them. A process at such an address may run on
 * an outdated copy, and this node's log may be outdated too, so its vote counts only if _every_
 * voter votes for this node. No voter then has a newer log or follows another leader. The moves are
 * declared for the winner's term, in which it writes them to the log.
 */
import { quorumValue, votersOf } from "@raftarium/raft";
import type {
  Addresses,
  Configuration,
  NodeId,
  Raft,
  Term,
  RequestVoteResponse,
} from "@raftarium/raft";
import type { AddressBook } from "./address-book.ts";
import { isSameAddress, keepsEndpoints } from "./endpoints.ts";
import { mayClaimAddress } from "./moves.ts";
import type { MessageInput, Sender } from "./types.ts";

export class Relocation {
  readonly #core: Raft;
  readonly #book: AddressBook;
  readonly #id: NodeId;
  readonly #configured: Addresses;
  /** The members whose last message showed that their entry in the file is stale. */
  readonly #stale = new Set<NodeId>();
  /** The granted votes of the current election or pre-vote. */
  readonly #votes = new Map<NodeId, MessageInput>();
  #election = "";
  #won: { readonly term: Term; readonly moverIds: readonly NodeId[] } | null = null;
  /** The members that this node also dials at their configured addresses, while it has no leader. */
  #soughtIds: readonly NodeId[] = [];
  /** The last configuration that agreed with the file, which needs no further work. */
  #agreed: Configuration | null = null;
  /** True once a connection has reached this process at its own entry, which may otherwise be stale. */
  #isAtOwnEntry = false;
  /** True while this node has no leader, and seems to need a unanimous election. */
  isNeeded = false;

  constructor(core: Raft, book: AddressBook, id: NodeId, configured: Addresses) {
    this.#core = core;
    this.#book = book;
    this.#id = id;
    this.#configured = configured;
    this.update();
  }

  /** Returns the configured address of a member that this node is looking for. */
  presumedAddressOf(nodeId: NodeId): string | undefined {
    return this.#soughtIds.includes(nodeId) ? this.#configured[nodeId] : undefined;
  }

  /** Returns true if a process is at its configured address, and its own log places it elsewhere. */
  isMover(nodeId: NodeId, { address = "", unlisted }: Partial<Sender>): boolean {
    return unlisted === true && isSameAddress(address, this.#configured[nodeId] ?? "");
  }

  /** Returns true if a moved candidate needs all votes, and no leader could move it instead. */
  mayVoteFor(nodeId: NodeId, sender: Sender): boolean {
    const hasLeader = this.#core.basicStatus().leaderId !== null;
    return sender.relocating === true && !hasLeader && this.isMover(nodeId, sender);
  }

  /** Returns true if this node has no leader, and its vote in `term` went to this mover's id. */
  hasVotedFor(nodeId: NodeId, sender: Sender, term: Term): boolean {
    const status = this.#core.basicStatus();
    const hasVote = status.term === term && status.votedFor === nodeId;
    return hasVote && status.leaderId === null && this.isMover(nodeId, sender);
  }

  /** Records whether a message agrees with its sender's entry in the file. */
  observe(from: NodeId, sender: Sender, isLogged: boolean): void {
    if (isLogged || sender.unlisted !== true) this.#stale.add(from);
    else if (this.isMover(from, sender)) this.#stale.delete(from);
  }

  /** Records the address that was dialed to reach this process. */
  recordReachedAt(address: string): void {
    if (this.#agreed !== null || this.#isAtOwnEntry) return;
    this.#isAtOwnEntry = keepsEndpoints(address, this.#configured[this.#id] ?? "");
  }

  /** Records a granted vote. Returns all votes once the election is unanimous, and otherwise none. */
  collect(input: MessageInput, sender: Sender, vote: RequestVoteResponse): MessageInput[] {
    const { role, term } = this.#core.basicStatus();
    const isCurrent = vote.preVote
      ? role === "pre-candidate" && vote.term === term + 1
      : role === "candidate" && vote.term === term;
    if (!isCurrent || !mayClaimAddress(this.#core, input.from, sender)) return [];
    if (this.#election !== `${role} ${term}`) this.#votes.clear();
    this.#election = `${role} ${term}`;
    this.#votes.set(input.from, input);
    if (this.awaitedVoters().length > 0) return [];
    const votes = [...this.#votes.values()];
    this.#votes.clear();
    const moverIds = votes
      .filter((one) => !this.#book.isLogged(one.from, one.sender?.address ?? ""))
      .map(({ from }) => from);
    if (this.#isAtOwnEntry && this.#hasMoved(this.#id)) moverIds.push(this.#id);
    else if (this.#book.isUnlisted) return [];
    if (!this.#needsException(moverIds)) return [];
    if (!vote.preVote) this.#declare(term, moverIds);
    return votes;
  }

  awaitedVoters(): NodeId[] {
    const voters = votersOf(this.#core.activeConfiguration().configuration);
    return voters.filter((voter) => voter !== this.#id && !this.#votes.has(voter));
  }

  /** Follows the core's state after a step. Returns true if the addresses to dial have changed. */
  update(): boolean {
    const { configuration } = this.#core.activeConfiguration();
    if (configuration === this.#agreed) return false;
    const { role, term, leaderId } = this.#core.basicStatus();
    const isInOffice = term === this.#won?.term && (role === "leader" || role === "candidate");
    const expiredIds = isInOffice ? [] : (this.#won?.moverIds ?? []);
    for (const nodeId of expiredIds) this.#book.discardMove(nodeId);
    if (!isInOffice) this.#won = null;
    // The election of the only voter is always unanimous.
    const isAlone = role === "leader" && configuration.voters.join() === `${this.#id}`;
    if (isAlone && !isInOffice && this.#hasMoved(this.#id)) this.#declare(term, [this.#id]);

    const ids = Object.keys(this.#configured).map(Number);
    const moverIds = leaderId === null ? ids.filter((nodeId) => this.#hasMoved(nodeId)) : [];
    this.isNeeded = moverIds.length > 0 && this.#needsException(moverIds);
    const before = this.#soughtIds.join();
    // No leader dials a node that has moved, so it also looks for members whose moves are complete.
    if (moverIds.includes(this.#id)) this.#soughtIds = ids.filter((id) => this.#differs(id));
    else this.#soughtIds = this.isNeeded ? moverIds : [];
    const isAgreed = this.#won === null && !ids.some((nodeId) => this.#differs(nodeId));
    this.#agreed = isAgreed ? configuration : null;
    return expiredIds.length > 0 || this.#soughtIds.join() !== before;
  }

  #declare(term: Term, moverIds: readonly NodeId[]): void {
    this.#won = { term, moverIds };
    for (const nodeId of moverIds) this.#book.declareMove(nodeId, this.#configured[nodeId]!);
  }

  #differs(nodeId: NodeId): boolean {
    const configured = this.#configured[nodeId];
    return configured !== undefined && !this.#book.isLogged(nodeId, configured);
  }

  #hasMoved(nodeId: NodeId): boolean {
    if (!this.#differs(nodeId)) return false;
    return nodeId === this.#id ? this.#book.isUnlisted : !this.#stale.has(nodeId);
  }

  /**
   * Returns true if half of the voters or more have moved, and the others are no quorum. Fewer movers
   * can block a joint configuration, but the fault model allows their old machines to return.
   */
  #needsException(moverIds: readonly NodeId[]): boolean {
    const { configuration } = this.#core.activeConfiguration();
    const stays = (nodeId: NodeId): boolean => !moverIds.includes(nodeId);
    const voters = votersOf(configuration);
    if (voters.filter(stays).length * 2 > voters.length) return false;
    return quorumValue(configuration, (nodeId) => Number(stays(nodeId))) === 0;
  }
}
