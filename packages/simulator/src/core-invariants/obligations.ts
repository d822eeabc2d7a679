/**
 * Checks that a core takes certain actions as soon as the specification allows them. Omitting such
 * an action is safe, but can block a cluster forever. A liveness check would detect the omission
 * only if no other event happened to unblock the cluster.
 */
import { isRetiredId } from "@raftarium/raft";
import type { Configuration, Effect, NodeId, RequestVote } from "@raftarium/raft";
import { committedConfigurationOf, isQuorum, isVoter } from "./core-step.ts";
import type { CoreHost, CoreStep, CoreView } from "./core-step.ts";

export class LivenessObligations {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #host: CoreHost;
  /** The tick at which the transfer in progress began. */
  #transferTick = 0;
  /** The snapshot chunk that the core is waiting to read for each peer. */
  readonly #chunkReads = new Map<NodeId, { snapshotIndex: number; offset: number }>();

  constructor(core: CoreView, step: CoreStep, host: CoreHost) {
    this.#core = core;
    this.#step = step;
    this.#host = host;
  }

  #fail(detail: string): void {
    this.#host.fail("no time lost", detail);
  }

  check(effects: readonly Effect[]): void {
    const [core, step] = [this.#core, this.#step];
    if (step.message?.type === "request-vote") this.#checkCandidateIsHeard(step.message);
    if (core.role === "follower" || core.role === "learner") this.#checkCampaign();
    if (core.role !== "leader") return;
    this.#checkTransfer();
    this.#checkSnapshotReads(effects);
    if (step.input.kind === "persisted") this.#checkCommit();
    if (step.input.kind !== "tick") this.#checkConfiguration();
  }

  /**
   * Checks that a node does not ignore a vote request from a candidate with an up-to-date log. The
   * candidate may be able to win even if this node has missed its addition to the cluster.
   */
  #checkCandidateIsHeard(request: RequestVote): void {
    const { term, role, now, options, leaderLeaseUntilTick, exclusion, log } = this.#core;
    const { from, isFromMember } = this.#step;
    const lead = request.lastLogTerm - log.lastTerm || request.lastLogIndex - log.lastIndex;
    if (request.preVote || request.term <= term || lead < 0) return;
    const isInLease =
      role === "leader" || now < Math.max(leaderLeaseUntilTick, options.electionTicksMin);
    if (isInLease || exclusion !== null || !isFromMember) return;
    if (isRetiredId(committedConfigurationOf(this.#core), from)) return;
    this.#fail(`ignores the election of node ${from} in term ${request.term}`);
  }

  /**
   * Checks that a voter campaigns until its removal is known to be committed, because it may be the
   * only node that can win (thesis 4.2.2).
   */
  #checkCampaign(): void {
    const core = this.#core;
    const { input, elapsedTicksBefore } = this.#step;
    const hasTimedOut = input.kind === "tick" && core.electionElapsedTicks < elapsedTicksBefore;
    const wasLeading = this.#step.roleBefore === "leader";
    if ((!hasTimedOut && input.kind !== "campaign") || wasLeading) return;
    if (core.restoring !== null || core.exclusion !== null) return;
    const hasVote = (configuration: Configuration): boolean => isVoter(configuration, core.id);
    if (!hasVote(core.configuration) && !hasVote(committedConfigurationOf(core))) return;
    this.#fail("does not campaign, although it is a voter until its removal is committed");
  }

  /**
   * Checks that a leadership transfer ends within an election timeout, because the leader rejects
   * proposals until it ends.
   */
  #checkTransfer(): void {
    const { transfer, options } = this.#core;
    const { transferBefore, ticks } = this.#step;
    if (transfer === null) return;
    if (transfer.targetId !== transferBefore?.targetId) this.#transferTick = ticks;
    const deadlineTick = this.#transferTick + options.electionTicksMax;
    if (transfer.sinceTick === this.#transferTick && ticks <= deadlineTick) return;
    this.#fail(`extends its transfer to node ${transfer.targetId} beyond an election timeout`);
  }

  #checkSnapshotReads(effects: readonly Effect[]): void {
    const { input } = this.#step;
    if (input.kind === "snapshot-chunk") {
      const { to, snapshotIndex, offset, data } = input;
      const read = this.#chunkReads.get(to);
      const isAwaited = read?.snapshotIndex === snapshotIndex && read.offset === offset;
      // A slow disk may complete a read twice, because the core repeats it after a timeout.
      if (isAwaited) this.#chunkReads.delete(to);
      if (
        isAwaited &&
        data === null &&
        this.#core.peers.get(to)?.snapshot?.metadata.index === snapshotIndex
      ) {
        this.#fail(
          `keeps sending node ${to} the snapshot at index ${snapshotIndex}, which is gone`,
        );
      }
    }
    for (const effect of effects) {
      if (effect.kind === "read-snapshot-chunk") this.#chunkReads.set(effect.to, effect);
    }
  }

  #checkCommit(): void {
    const { id, commitIndex, termStartIndex, log, peers } = this.#core;
    const index = Math.max(commitIndex + 1, termStartIndex);
    const stores = (voter: NodeId): boolean =>
      (voter === id ? log.durableIndex : (peers.get(voter)?.matchIndex ?? 0)) >= index;
    if (!isQuorum(this.#step.configurationBefore, stores)) return;
    this.#fail(`does not commit index ${index}, although a quorum stores it`);
  }

  #checkConfiguration(): void {
    const { configuration, configurationIndex, commitIndex, termStartIndex } = this.#core;
    if (commitIndex < Math.max(configurationIndex, termStartIndex)) return;
    if (configuration.votersOutgoing.length > 0) {
      return this.#fail("stays in a joint configuration that is committed");
    }
    const { identities, voters } = configuration;
    if (this.#core.transfer !== null) return;
    if (identities === undefined) return this.#checkFirstRegistration();
    for (const voter of voters) {
      const isKnown = (this.#core.peers.get(voter)?.directoryId ?? 0) !== 0;
      if (!isKnown || identities.directories[voter] !== undefined) continue;
      this.#fail(`does not register the directory of voter ${voter}, which it knows`);
    }
  }

  /** Checks that a leader waits at most one election timeout for the founders that have not started. */
  #checkFirstRegistration(): void {
    const { now, steadySinceTick, options } = this.#core;
    if (!options.directoryId || now - steadySinceTick <= options.electionTicksMax) return;
    this.#fail("registers no directory, although it has waited for the other founders");
  }
}
