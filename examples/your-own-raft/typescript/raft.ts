/**
 * A minimal Raft in the style of a course lab, over a lossy network. `bug` enables one of the
 * classic bugs.
 */
import { createSee, type See } from "./see.ts";

const HEARTBEAT_MS = 50;
/** The maximum number of entries in one AppendEntries request. */
const ENTRIES_MAX = 2;

export const BUGS = {
  "votes-blindly": "votes without comparing logs",
  "votes-twice": "votes for a second candidate in the same term",
  "forgets-vote": "forgets its vote after a restart",
  "commits-earlier-term": "commits an entry of an earlier term by counting replicas",
  "cuts-log": "truncates its log on every append, even if the entries match",
  "ignores-previous-term": "appends entries without checking prevLogTerm",
  "counts-itself-twice": "counts itself twice when it advances the commit index",
  "commits-unmatched": "commits up to leaderCommit, beyond the entries that are known to match",
} as const;
export type Bug = keyof typeof BUGS;

export interface Entry {
  readonly term: number;
  readonly command: string;
}

/** The persistent state, which survives a crash. */
export interface Disk {
  term: number;
  votedFor: number | null;
  log: readonly Entry[];
}

export interface RequestVote {
  readonly term: number;
  readonly candidateId: number;
  readonly lastLogIndex: number;
  readonly lastLogTerm: number;
}
export interface Vote {
  readonly term: number;
  readonly voteGranted: boolean;
}
export interface AppendEntries {
  readonly term: number;
  readonly leaderId: number;
  readonly prevLogIndex: number;
  readonly prevLogTerm: number;
  readonly entries: readonly Entry[];
  readonly leaderCommit: number;
}
export interface Appended {
  readonly term: number;
  readonly success: boolean;
}

/** The environment of a node: RPC transport, clock and randomness. */
export interface Network {
  readonly bug: Bug | null;
  readonly disks: readonly Disk[];
  readonly nowMs: number;
  random(): number;
  after(ms: number, run: () => void): void;
  call<Reply>(
    source: number,
    target: number,
    handle: (node: Raft) => Reply,
    onReply: (reply: Reply) => void,
  ): void;
}

export class Raft {
  role: "follower" | "candidate" | "leader" | "dead" = "follower";
  term: number;
  votedFor: number | null;
  /** The entry with index 1 is log[0]. */
  log: readonly Entry[];
  commitIndex = 0;
  readonly #me: number;
  readonly #peers: readonly number[];
  readonly #network: Network;
  readonly #disk: Disk;
  readonly #see: See;
  #votes = 0;
  #timer = 0;
  #nextIndex: number[] = [];
  #matchIndex: number[] = [];

  constructor(me: number, network: Network, disk: Disk) {
    this.#me = me;
    this.#network = network;
    this.#disk = disk;
    this.#peers = network.disks.map((_, peer) => peer).filter((peer) => peer !== me);
    this.#see = createSee(me, network.disks.length, () => network.nowMs * 1000);
    this.term = disk.term;
    this.votedFor = this.#has("forgets-vote") ? null : disk.votedFor;
    this.log = disk.log;
    this.#resetTimer();
    this.#report();
  }

  #has(bug: Bug): boolean {
    return this.#network.bug === bug;
  }

  /**
   * Reports the node's state to `raftarium see`. Call this after anything that may have changed the
   * state.
   */
  #report(): void {
    const { role, term, votedFor, commitIndex, log } = this;
    this.#see.state({ role, term, vote: votedFor, commit: commitIndex }, log);
  }

  #print(message: string): void {
    process.stdout.write(`[${this.#me}] ${message}\n`);
  }

  #persist(): void {
    Object.assign(this.#disk, { term: this.term, votedFor: this.votedFor, log: this.log });
  }

  #termAt(index: number): number {
    return this.log[index - 1]?.term ?? 0;
  }

  /**
   * Restarts the election timer, or the heartbeat timer on a leader. The previous timer is
   * canceled.
   */
  #resetTimer(): void {
    this.#timer += 1;
    const timer = this.#timer;
    const isLeader = this.role === "leader";
    const ms = isLeader ? HEARTBEAT_MS : HEARTBEAT_MS * (3 + 4 * this.#network.random());
    this.#network.after(ms, () => {
      if (timer !== this.#timer || this.role === "dead") return;
      if (isLeader) this.#replicate();
      else this.#campaign();
      this.#report();
    });
  }

  kill(): void {
    this.role = "dead";
    this.#report();
  }

  /**
   * Appends a command to the log. Returns false, and does nothing, if this node is not the leader.
   */
  propose(command: string): boolean {
    if (this.role !== "leader") return false;
    this.log = [...this.log, { term: this.term, command }];
    this.#persist();
    this.#replicate();
    this.#report();
    return true;
  }

  #becomeFollower(term: number): void {
    if (term > this.term) {
      this.term = term;
      this.votedFor = null;
      this.#persist();
    }
    const led = this.role === "leader";
    this.role = "follower";
    if (led) this.#resetTimer();
  }

  #campaign(): void {
    this.role = "candidate";
    this.term += 1;
    this.votedFor = this.#me;
    this.#votes = 1;
    this.#print(`election timeout, requesting votes for term ${this.term}`);
    this.#persist();
    this.#resetTimer();
    const { term, log } = this;
    const [lastLogIndex, lastLogTerm] = [log.length, this.#termAt(log.length)];
    const request: RequestVote = { term, candidateId: this.#me, lastLogIndex, lastLogTerm };
    for (const peer of this.#peers) {
      this.#call(
        peer,
        request,
        (other) => other.requestVote(request),
        (reply) => {
          if (!reply.voteGranted || this.role !== "candidate" || this.term !== term) return;
          this.#votes += 1;
          if (this.#votes > (this.#peers.length + 1) / 2) this.#becomeLeader();
        },
      );
    }
  }

  #becomeLeader(): void {
    this.role = "leader";
    this.#print(`elected leader of term ${this.term} with ${this.log.length} entries`);
    this.#nextIndex = this.#network.disks.map(() => this.log.length + 1);
    this.#matchIndex = this.#network.disks.map(() => 0);
    this.#replicate();
  }

  /** Sends each follower the entries that it lacks. A request without entries is a heartbeat. */
  #replicate(): void {
    this.#matchIndex[this.#me] = this.log.length;
    for (const peer of this.#peers) this.#append(peer);
    this.#resetTimer();
  }

  #append(peer: number): void {
    const { term, log } = this;
    const next = this.#nextIndex[peer] ?? 1;
    const prevLogIndex = next - 1;
    // Send no entries until the follower's log is known to match at prevLogIndex.
    const isMatched = this.#matchIndex[peer] === prevLogIndex;
    const request: AppendEntries = {
      term,
      leaderId: this.#me,
      prevLogIndex,
      prevLogTerm: this.#termAt(prevLogIndex),
      entries: isMatched ? log.slice(prevLogIndex, prevLogIndex + ENTRIES_MAX) : [],
      leaderCommit: this.commitIndex,
    };
    this.#call(
      peer,
      request,
      (other) => other.appendEntries(request),
      (reply) => {
        if (this.role !== "leader" || this.term !== term) return;
        const matched = this.#matchIndex[peer] ?? 0;
        if (!reply.success) {
          // A delayed rejection must not move nextIndex back to entries that the follower has since
          // acknowledged.
          this.#nextIndex[peer] = Math.max(
            matched + 1,
            Math.min(next - 1, this.#nextIndex[peer] ?? 1),
          );
          return;
        }
        this.#matchIndex[peer] = Math.max(matched, prevLogIndex + request.entries.length);
        this.#nextIndex[peer] = this.#matchIndex[peer] + 1;
        this.#commit();
        if (this.#matchIndex[peer] < this.log.length) this.#append(peer);
      },
    );
  }

  /**
   * Commits up to the last entry of the current term that a majority has replicated (section
   * 5.4.2).
   */
  #commit(): void {
    for (let index = this.log.length; index > this.commitIndex; index -= 1) {
      if (this.#termAt(index) !== this.term && !this.#has("commits-earlier-term")) return;
      let count = this.#matchIndex.filter((match) => match >= index).length;
      if (this.#has("counts-itself-twice")) count += 1;
      if (count > this.#matchIndex.length / 2) this.commitIndex = index;
    }
  }

  #call<Reply extends { readonly term: number }>(
    peer: number,
    request: object,
    handle: (other: Raft) => Reply,
    onReply: (reply: Reply) => void,
  ): void {
    this.#see.sent(peer, request);
    this.#network.call(this.#me, peer, handle, (reply) => {
      if (this.role === "dead") return;
      this.#see.got(peer, reply);
      if (reply.term > this.term) this.#becomeFollower(reply.term);
      onReply(reply);
      this.#report();
    });
  }

  requestVote(request: RequestVote): Vote {
    this.#see.got(request.candidateId, request);
    if (request.term > this.term) this.#becomeFollower(request.term);
    const lastTerm = this.#termAt(this.log.length);
    const isUpToDate =
      request.lastLogTerm > lastTerm ||
      (request.lastLogTerm === lastTerm && request.lastLogIndex >= this.log.length) ||
      this.#has("votes-blindly");
    const canVote =
      this.votedFor === null ||
      this.votedFor === request.candidateId ||
      (this.role === "follower" && this.#has("votes-twice"));
    const voteGranted = request.term === this.term && canVote && isUpToDate;
    if (voteGranted) {
      this.votedFor = request.candidateId;
      this.#persist();
      this.#resetTimer();
    }
    const reply = { term: this.term, voteGranted };
    this.#see.sent(request.candidateId, reply);
    this.#report();
    return reply;
  }

  appendEntries(request: AppendEntries): Appended {
    this.#see.got(request.leaderId, request);
    const isCurrent = request.term >= this.term;
    if (isCurrent) {
      this.#becomeFollower(request.term);
      this.#resetTimer();
    }
    const reply = { term: this.term, success: isCurrent && this.#acceptEntries(request) };
    this.#see.sent(request.leaderId, reply);
    this.#report();
    return reply;
  }

  /**
   * Appends the entries and advances the commit index. Returns false if the log does not match at
   * prevLogIndex.
   */
  #acceptEntries({ prevLogIndex, prevLogTerm, entries, leaderCommit }: AppendEntries): boolean {
    if (prevLogIndex > this.log.length) return false;
    const isConflict = this.#termAt(prevLogIndex) !== prevLogTerm;
    if (isConflict && !this.#has("ignores-previous-term")) return false;
    const end = prevLogIndex + entries.length;
    const differs = entries.some(({ term }, at) => this.#termAt(prevLogIndex + at + 1) !== term);
    if (differs || this.#has("cuts-log")) {
      this.log = [...this.log.slice(0, prevLogIndex), ...entries];
      this.#persist();
    }
    const matched = this.#has("commits-unmatched") ? this.log.length : end;
    this.commitIndex = Math.max(this.commitIndex, Math.min(leaderCommit, matched));
    return true;
  }
}
