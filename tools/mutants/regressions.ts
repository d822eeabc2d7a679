/** Mutants that restore bugs which the simulator found in this project. */
import type { Swarm } from "@raftarium/simulator";
import type { Mutant } from "./mutant.ts";

/** Returns settings with little load, in which each of these faults occurs about every three seconds. */
function withFaults(...kinds: Swarm["faults"][number]["kind"][]): Partial<Swarm> {
  const faults = kinds.map((kind) => ({ kind, intervalUs: 3_000_000, durationUs: 1_500_000 }));
  return { clientCount: 1, faults };
}

const LOCK_CONTENTION = { ...withFaults("isolate node", "slow link"), lockUserCount: 3 };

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
    ],
  },
  {
    bug: "a late lock request of a disconnected client deletes the key that another node has granted",
    packageName: "kv",
    overrides: LOCK_CONTENTION,
    patches: [
      {
        file: "lease/wait-queue.ts",
        from: "  if (!wasConnected && createRevision !== modRevision) return null;\n",
        to: "",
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
];
