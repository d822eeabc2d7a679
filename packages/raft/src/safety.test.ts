/**
 * Checks the safety properties of Figure 3 on many randomized runs. See test/cluster.ts for the
 * harness.
 */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import type { ClusterOptions } from "../test/cluster.ts";

const variants: (Omit<ClusterOptions, "seed"> & { name: string; seeds: number })[] = [
  { name: "three nodes", voterCount: 3, seeds: 30 },
  { name: "five nodes", voterCount: 5, seeds: 15 },
  {
    name: "three nodes without PreVote and check-quorum",
    voterCount: 3,
    seeds: 20,
    overrides: { preVote: false, checkQuorum: false },
  },
  {
    name: "three nodes with different priorities",
    voterCount: 3,
    seeds: 15,
    overridesOf: (id) => ({ priority: id }),
  },
  { name: "four nodes with membership changes", voterCount: 4, seeds: 40, membership: true },
];

/** The cluster must make progress within this many rounds after all faults are healed. */
const recoveryRounds = 300;

/** STORY=40 prints the last 40 steps before a violation. SEED=7 SEEDS=1 runs only seed 7. */
const traceLength = Number(process.env["STORY"] ?? 1);

function run(options: ClusterOptions, steps: number): Cluster {
  const cluster = new Cluster(options);
  try {
    for (let i = 0; i < steps; i++) cluster.randomEvent(1);
    cluster.heal();
    let proposedAt = 0;
    for (let round = 0; round < recoveryRounds; round++) {
      cluster.runRound();
      const { leader } = cluster;
      if (leader !== undefined && proposedAt === 0 && round > recoveryRounds / 2) {
        cluster.propose("after all that");
        proposedAt = leader.raft.status().lastIndex;
      }
    }
    expect(proposedAt, "no leader was elected after all faults were healed").toBeGreaterThan(0);
    const { configuration } = cluster.leader!.raft.status();
    for (const id of configuration.voters) {
      expect(cluster.nodes.get(id)!.appliedIndex, `node ${id}`).toBeGreaterThanOrEqual(proposedAt);
    }
    expect(configuration.votersOutgoing, "stuck in a joint configuration").toEqual([]);
  } catch (error) {
    const trace = cluster.history.slice(-traceLength).join("\n");
    throw new Error(`seed ${options.seed}: ${String(error)}\n${trace}`, { cause: error });
  }
  return cluster;
}

const properties =
  "election safety, leader append-only, log matching, leader completeness, state machine safety";

describe(`Figure 3: ${properties}`, () => {
  for (const { name, seeds, ...variant } of variants) {
    test(`${name}: ${seeds} random runs stay safe and recover`, { timeout: 60_000 }, () => {
      const totals = { accepted: 0, reads: 0, leaders: 0, restored: 0, configurations: 0 };
      const first = Number(process.env["SEED"] ?? 1);
      const count = Number(process.env["SEEDS"] ?? seeds);
      for (let seed = first; seed < first + count; seed++) {
        const cluster = run({ ...variant, seed }, 4_000);
        totals.accepted += cluster.acceptedCount;
        totals.reads += cluster.readsReady;
        totals.leaders += cluster.checks.leadersCount;
        totals.restored += cluster.restoredCount;
        totals.configurations += cluster.checks.configurationsCommitted;
      }
      // Guard against vacuous runs: the random schedules must exercise each feature.
      expect(totals.accepted / count).toBeGreaterThan(20);
      expect(totals.reads / count).toBeGreaterThan(5);
      expect(totals.leaders / count).toBeGreaterThan(2);
      expect(totals.restored / count).toBeGreaterThan(0.2);
      if (variant.membership === true) expect(totals.configurations / count).toBeGreaterThan(1);
    });
  }
});
