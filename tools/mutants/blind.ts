/**
 * Bugs that a language model wrote from the production code alone, without seeing the simulator or the other
 * mutants, to estimate how many unknown bugs the simulator finds. Some repeat another mutant by
 * chance. Each comment gives an execution in which the bug does harm. The set is frozen, so update
 * a patch only to follow the source. Tuning the simulator to these bugs uses them up: a later
 * estimate needs a new set.
 */
import type { Mutant } from "./mutant.ts";

export const BLIND_MUTANTS: readonly Mutant[] = [
  {
    bug: "a vote in an already known term is not written to disk",
    // A node adopts term T while rejecting one candidate, votes for a second without a write,
    // restarts and votes for a third.
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "return this.term !== term || this.votedFor !== votedFor;",
        to: "return this.term !== term;",
      },
    ],
  },
  {
    bug: "a leader or candidate that steps down clears its vote",
    // A leader steps down in its own term for lack of a quorum, forgets its vote and grants a
    // delayed request of that term.
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "  core.role = core.restingRole;\n  core.leaderId = leaderId;",
        to: "  if (!wasPassive) core.votedFor = null;\n  core.role = core.restingRole;\n  core.leaderId = leaderId;",
      },
    ],
  },
  {
    bug: "truncating the log does not lower the durable index",
    // A follower overwrites a conflicting suffix, acknowledges the unwritten replacement in a
    // heartbeat response and loses power after the leader commits it.
    packageName: "raft",
    patches: [
      {
        file: "log.ts",
        from: "    this.durableIndex = Math.min(this.durableIndex, index - 1);\n",
        to: "",
      },
    ],
  },
  {
    bug: "a follower with a full window behind the compacted log gets no snapshot",
    // A follower loses a full window of appends, the leader compacts past its nextIndex, and
    // heartbeats succeed forever without a snapshot being sent.
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: 'else if (progress.state !== "snapshot" && core.log.term(progress.nextIndex - 1) === null)',
        to: 'else if (progress.state === "probe" && core.log.term(progress.nextIndex - 1) === null)',
      },
    ],
  },
  {
    bug: "the bytes in flight are not reset when a peer is probed",
    // Each fallback to probing leaks the bytes in flight, until the window is closed for the rest
    // of the term.
    packageName: "raft",
    patches: [
      {
        file: "progress.ts",
        from: "    this.inflight = [];\n    this.inflightBytesTotal = 0;",
        to: "    this.inflight = [];",
      },
    ],
  },
  {
    bug: "a voter whose removal is uncommitted does not campaign",
    // The leader of two voters appends its own removal and restarts before replicating it; it
    // never campaigns and the other voter cannot get its vote.
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: "return isVoter(core.configuration, core.id) || isVoter(configuration, core.id);",
        to: "return isVoter(core.configuration, core.id);",
      },
    ],
  },
  {
    bug: "a configuration at the first truncated index stays active",
    // A configuration entry is the first entry that a new leader overwrites, and the node keeps
    // counting quorums with it.
    packageName: "raft",
    patches: [
      { file: "configurations.ts", from: "index < fromIndex);", to: "index <= fromIndex);" },
    ],
  },
  {
    bug: "replacing one voter skips joint consensus",
    // Replacing {1,2,3} with {1,2,4} takes effect directly, so {1,3} and {2,4} decide
    // independently.
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "      if (!isSameSet(next.voters, voters)) return core.transitionTo(next);",
        to: "      const addedCount = next.voters.filter((nodeId) => !voters.includes(nodeId)).length;\n      if (addedCount === 1) return next;\n      if (!isSameSet(next.voters, voters)) return { ...next, votersOutgoing: voters };",
      },
    ],
  },
  {
    bug: "a restored snapshot's configuration is missing from the next snapshot",
    // A node restores a snapshot that covers a membership change, takes its own snapshot with the
    // earlier members and restarts from it.
    packageName: "node",
    patches: [
      {
        file: "snapshot-taker.ts",
        from: "    this.#configuration = snapshot.configuration;\n    this.#configurationIndex = snapshot.configurationIndex;\n",
        to: "",
      },
    ],
  },
  {
    bug: "a snapshot is skipped if a conflicting log reaches its index",
    // A deposed leader whose uncommitted suffix reaches the snapshot index commits that suffix
    // instead of installing the snapshot.
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "index <= core.commitIndex || core.log.term(index) === term",
        to: "index <= core.log.lastIndex",
      },
    ],
  },
  {
    bug: "a late acknowledgement of a snapshot is credited to a newer transfer",
    // A delayed final acknowledgment of an older snapshot sets matchIndex to the index of the
    // snapshot in transfer, which the follower lacks.
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: 'const hasAdvanced = progress.acknowledged(snapshotIndex) && progress.state !== "replicate";',
        to: 'const installedIndex = transfer?.metadata.index ?? snapshotIndex;\n    const hasAdvanced = progress.acknowledged(installedIndex) && progress.state !== "replicate";',
      },
    ],
  },
  {
    bug: "ReadIndex request ids are reused after a restart",
    // A follower restarts, reuses a ReadIndex request id and accepts the delayed response to its
    // previous incarnation, with a stale index.
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "this.requestId = (incarnation - 1) * READ_INDEX_IDS_MAX;",
        to: "this.requestId = 0;",
      },
    ],
  },
  {
    bug: "a follower's read is confirmed before the leader's no-op commits",
    // A new leader answers a follower's ReadIndex with a commit index below a write that the
    // previous leader acknowledged.
    packageName: "raft",
    patches: [
      { file: "reads.ts", from: "if (formsQuorum && mayServe(core))", to: "if (formsQuorum)" },
    ],
  },
  {
    bug: "a learner's ReadIndex request confirms leadership",
    // A deposed leader of three voters that is partitioned with a learner takes the learner's
    // ReadIndex request for a quorum.
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "core.quorum(1, (peer) => Number(peer === core.peers.get(from))) === 1;",
        to: "votersOf(core.configuration).length <= 3;",
      },
    ],
  },
  {
    bug: "the end of a leadership transfer restores the lease",
    // A transfer times out, the leader serves lease reads again, and the delayed TimeoutNow elects
    // the target, which commits a write.
    packageName: "raft",
    patches: [
      {
        file: "transfer.ts",
        from: "  core.transfer = null;\n",
        to: "  core.transfer = null;\n  core.reads.leaseVoid = false;\n",
      },
    ],
  },
  {
    bug: "a lease starts when its round is confirmed instead of sent",
    // The lease is counted from when a round is found confirmed, so a partitioned leader serves
    // reads after its successor commits.
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "reads.leaseTick = reads.roundTicks.shift()!.tick;",
        to: "reads.roundTicks.shift();\n    reads.leaseTick = core.now;",
      },
    ],
  },
  {
    bug: "a restarted voter ignores the leader's lease",
    // A follower renews the leader's lease, restarts at once and votes for a candidate, which
    // commits a write while the lease lasts.
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: 'core.role === "leader" || hasJustStarted || core.now',
        to: 'core.role === "leader" || core.now',
      },
      {
        file: "core.ts",
        from: "options.leaseReads && hardState.term > 0 ? options.electionTicksMin : 0;",
        to: "0;",
      },
    ],
  },
  {
    bug: "a new WAL segment does not repeat the hard state",
    // The segments with the last hard state record are deleted after a snapshot, and the node
    // restarts without its term and vote.
    packageName: "storage",
    patches: [
      {
        file: "wal/wal-writer.ts",
        from: "      this.#builder.addHardState(this.hardState);\n",
        to: "",
      },
    ],
  },
  {
    bug: "recovered WAL segments count as obsolete",
    // After a restart, the next compaction deletes a recovered segment that holds entries beyond
    // the snapshot.
    packageName: "storage",
    patches: [{ file: "wal/recovery.ts", from: "        info.lastIndex = index;\n", to: "" }],
  },
  {
    bug: "a WAL reset that a crash interrupted is not repeated",
    // A node crashes between installing a snapshot and resetting its WAL, appends after the gap
    // and cannot recover at the next restart.
    packageName: "storage",
    patches: [
      {
        file: "wal/recovery.ts",
        from: "mustReset: !matchesSnapshot,",
        to: "mustReset: !matchesSnapshot && logTerm !== null,",
      },
    ],
  },
  {
    bug: "a session's acknowledged sequence number is lost in a snapshot",
    // A node restored from a snapshot applies a delayed duplicate of a write whose response the
    // client had acknowledged.
    packageName: "node",
    patches: [
      {
        file: "sessions/table.ts",
        from: "forgottenThrough: view.getFloat64(at + 8),",
        to: "forgottenThrough: 0,",
      },
    ],
  },
  {
    bug: "a proposal inside a restored snapshot is reported as superseded",
    // A deposed leader installs a later term's snapshot that contains its pending proposal,
    // reports it superseded and retries it.
    packageName: "node",
    patches: [
      {
        file: "pending-proposals.ts",
        from: "    this.#markUnknownThrough(index);\n    this.#committedIn(term);",
        to: "    this.#committedIn(term);\n    this.#markUnknownThrough(index);",
      },
    ],
  },
  {
    bug: "only the last attempt decides whether a write's outcome is unknown",
    // A session write takes effect with an unknown outcome, its last retry is rejected, and the
    // client reports a definite failure.
    packageName: "client-core",
    patches: [
      {
        file: "call-state.ts",
        from: 'if (outcome === "unknown" && this.kind !== "read") this.outcome = "unknown";',
        to: 'if (this.kind !== "read") this.outcome = outcome;',
      },
    ],
  },
  {
    bug: "a snapshot in progress does not keep its versions from being pruned",
    // A compaction applied while a snapshot is being written prunes versions that the snapshot
    // still needs.
    packageName: "kv",
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "const release = store.hold();",
        to: "const release = (): void => undefined;",
      },
    ],
  },
  {
    bug: "a snapshot contains versions written after it began",
    // A leased or often written key is changed while a snapshot is being written, and the write is
    // applied again after a restore.
    packageName: "kv",
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "log.between(entry, compactedRevision + 1, revision)",
        to: "log.between(entry, compactedRevision + 1, Infinity)",
      },
    ],
  },
  {
    bug: "a watch skips the compacted revision of a restored snapshot",
    // A node installs a snapshot compacted at exactly the next revision of a synced watch, which
    // misses that revision without being canceled.
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "this.deliveredRevision + 1 < store.oldestKept;",
        to: "this.deliveredRevision + 1 < store.compactedRevision;",
      },
    ],
  },
  {
    bug: "a watch that starts at the current revision misses it",
    // A watch that starts at exactly the store's revision counts as synced and never receives that
    // revision.
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "if (next > this.revision) this.#addSynced(watch);",
        to: "if (next >= this.revision) this.#addSynced(watch);",
      },
    ],
  },
  {
    bug: "a re-elected leader keeps the expiry times of its earlier term",
    // A node leads again and revokes a lease by its old expiry time, although the holder renewed
    // it with the leader in between.
    packageName: "kv",
    patches: [{ file: "lease/lessor.ts", from: "      this.#timers = new WeakMap();\n", to: "" }],
  },
  {
    bug: "a key stays attached to its lease after a put without a lease",
    // A leased key is overwritten without a lease and is still deleted when the lease ends.
    packageName: "kv",
    patches: [
      {
        file: "lease/leases.ts",
        from: "if (from === to) return;",
        to: "if (from === to || to === undefined) return;",
      },
    ],
  },
];
