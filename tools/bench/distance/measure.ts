/** Measures large requests and catch-up over links with a round trip and a bandwidth. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { connectNodes, type Connection } from "@raftarium/client/connect";
import { startDistantCluster } from "../../../test/e2e/processes/distant-cluster.ts";
import type { Link } from "../../../test/support/link-proxy.ts";
import { benchClusters, type RestartableCluster } from "../compare.ts";
import { startEtcd } from "../etcd.ts";
import type { LoadClient } from "../go-client.ts";
import { CASE_GROUPS, SNAPSHOT_ENTRIES, type CaseGroup } from "./cases.ts";

export interface DistanceOptions {
  readonly link: Link;
  /** The systems to measure. The ratios divide the time of the others by that of the last. */
  readonly systems: readonly ("raftarium" | "connect" | "etcd")[];
  readonly only: string;
  readonly goClient: LoadClient;
}

/** Returns the milliseconds of each case, by case and system. */
export async function measureDistance(
  directory: string,
  options: DistanceOptions,
  log: (line: string) => void,
): Promise<Record<string, Record<string, number>>> {
  const { link, systems, only, goClient } = options;
  const groups = CASE_GROUPS.filter(({ name }) => name.includes(only));
  if (groups.length === 0)
    throw new Error(
      `--only: expected one of ${CASE_GROUPS.map(({ name }) => name).join(", ")}, got ${only}`,
    );
  const all: Record<string, Record<string, number>> = {};
  for (const group of groups) {
    const rows: typeof all = {};
    for (const system of systems) {
      const peerLink = { roundTripMs: 0, megabitsPerSecond: Infinity };
      const cluster = await start(system, join(directory, system), group, peerLink, link);
      const connections: Connection[] = [];
      const connect = (address: string): Connection["client"] => {
        connections.push(connectNodes([address], { timeoutMs: 600_000 }));
        return connections.at(-1)!.client;
      };
      try {
        const [leader = "", , follower = ""] = (await cluster.members()).map(
          ({ address }) => address,
        );
        const context = {
          cluster,
          leader,
          follower,
          peerLink,
          distantLink: link,
          goClient,
          connect,
        };
        for await (const [name, ms] of group.run(context))
          rows[name] = { ...rows[name], [system]: ms };
      } finally {
        for (const { close } of connections) close();
        await cluster.close();
        rmSync(join(directory, system), { recursive: true });
      }
    }
    for (const [name, row] of Object.entries(rows)) log(name.padEnd(32) + describeRow(row, link));
    Object.assign(all, rows);
  }
  return all;
}

async function start(
  system: DistanceOptions["systems"][number],
  directory: string,
  { compactsLog = false }: CaseGroup,
  peerLink: Link,
  { roundTripMs }: Link,
): Promise<RestartableCluster & { close(): Promise<void> }> {
  // Both systems get etcd's default timing, scaled up for a round trip of over 100 ms.
  const heartbeatMs = Math.max(100, Math.ceil(roundTripMs));
  const electionMs = 10 * heartbeatMs;
  if (system === "etcd") {
    const flags = [`--heartbeat-interval=${heartbeatMs}`, `--election-timeout=${electionMs}`];
    if (compactsLog) flags.push("--snapshot-count=100", "--snapshot-catchup-entries=10");
    const etcd = await startEtcd(directory, 3, { link: peerLink, flags });
    return { ...etcd, name: system, members: async () => etcd.members };
  }
  const settings = {
    timing: { heartbeatMs, electionTimeoutMinMs: electionMs, electionTimeoutMaxMs: 2 * electionMs },
    peerTransport: system === "connect" ? "connect" : "direct",
    limits: compactsLog
      ? { trailingEntries: 10, snapshotEntries: SNAPSHOT_ENTRIES, snapshotBytes: 2 ** 30 }
      : {},
  };
  const ours = await startDistantCluster(peerLink, settings, directory);
  return {
    ...benchClusters(ours, null)[0]!,
    async close() {
      await ours.close();
      const logs = ours.members.map(({ process }) => process?.output()).join("");
      if (logs.includes("finished receiving a snapshot") !== compactsLog)
        process.emitWarning(
          `expected ${system} to send ${compactsLog ? "a" : "no"} snapshot; repeat the run`,
        );
    },
  };
}

function describeRow(row: Readonly<Record<string, number>>, { roundTripMs }: Link): string {
  const cells = Object.entries(row).map(([system, ms], at, all) => {
    const ratio = at === all.length - 1 ? "" : ` (ratio ${(ms / all.at(-1)![1]).toFixed(2)})`;
    return `${system} ${(ms / roundTripMs).toFixed(2)} round trips${ratio}`;
  });
  return cells.join(", ");
}
