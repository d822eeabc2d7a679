/** Mutants that restore bugs which the simulator found in this project. */
import { LOCK_CONTENTION, withFaults, type Mutant } from "./mutant.ts";

export const REGRESSION_MUTANTS: readonly Mutant[] = [
  {
    bug: "a node deletes the lock key of a client that has since retried at another node",
    packageName: "kv",
    overrides: LOCK_CONTENTION,
    patches: [
      {
        file: "lease/wait-queue.ts",
        from: 'revisionEquals("mod", key, modRevision)',
        to: 'revisionEquals("create", key, createRevision)',
      },
      {
        file: "lease/wait-queue.ts",
        from: "if (createRevision === modRevision)",
        to: "if (wasConnected || createRevision === modRevision)",
      },
    ],
  },
  {
    bug: "a late lock request of a disconnected client deletes the key that another node has granted",
    packageName: "kv",
    overrides: LOCK_CONTENTION,
    patches: [
      {
        file: "lease/wait-queue.ts",
        from: "if (createRevision === modRevision) return",
        to: "return",
      },
    ],
  },
  {
    bug: "a node does not know its cluster id while a membership change is uncommitted",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "if (committed.identities !== undefined) {",
        to: "if (committed.identities !== undefined && core.configurationIndex <= core.commitIndex) {",
      },
    ],
  },
  {
    bug: "a removed node mistakes an uncommitted cluster id for that of another cluster",
    packageName: "raft",
    overrides: {
      ...withFaults("remove member"),
      nodeCount: 4,
      // The first change registers the cluster id.
      triggers: [
        {
          probe: "a leader starts a membership change",
          kind: "isolate node",
          rate: 0.5,
          delayUsMax: 1,
          durationUs: 30_000_000,
        },
      ],
    },
    patches: [
      {
        file: "removal.ts",
        from: "const ownClusterId = clusterIdOf(core);",
        to: "const ownClusterId = core.configuration.identities?.clusterId ?? 0;",
      },
    ],
  },
  {
    bug: "a leader forgets that a moved member has just needed a snapshot",
    packageName: "raft",
    overrides: {
      ...withFaults("move", "isolate node"),
      snapshotEntries: 3,
      trailingEntries: 0,
      restUs: 0,
      thinkUs: 100_000,
    },
    patches: [
      {
        file: "membership.ts",
        from: "  progress.neededSnapshot = core.peers.get(nodeId)!.neededSnapshot;\n",
        to: "",
      },
    ],
  },
  {
    bug: "the only voter never writes its new address to the log",
    packageName: "node",
    overrides: { ...withFaults("move"), nodeCount: 1 },
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "if (address === undefined) return effects;",
        to: "if (address === undefined || this.#core.status().configuration.voters.length === 1) return effects;",
      },
    ],
  },
  {
    bug: "a leader replicates to an empty data directory while the member's removal is uncommitted",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "if (directoryId !== undefined || isMember(core.configuration, nodeId)) return directoryId;",
        to: "if (nodeId > 0) return directoryId;",
      },
    ],
  },
  {
    bug: "a leader keeps its lease after its process was paused",
    packageName: "raft",
    overrides: { ...withFaults("pause leader", "isolate leader"), leaseReads: true },
    patches: [{ file: "raft.ts", from: "return reads.endLease(core);", to: "return;" }],
  },
];
