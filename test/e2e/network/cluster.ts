/** Starts a cluster of real raft-node processes, each in its own network namespace. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster, type TestCluster } from "../processes/cluster.ts";
import { stopChildProcess, eventually, startChildProcess } from "../processes/spawn.ts";
import { openNetwork, type Network } from "./network.ts";

/** A `TestCluster` in which node N runs on host N of a network with fault injection. */
export interface NetworkCluster extends TestCluster {
  readonly network: Network;
  /** Pauses a node with SIGSTOP. Its connections stay open. */
  pause(id: number): void;
  resume(id: number): void;
}

const PORT = 7101;

/**
 * Starts `count` nodes in an isolated network. Each member's `client` connects from this process
 * through a relay, which network faults do not affect.
 */
export async function startNetworkCluster(
  count: number,
  settings: object = {},
  directory = mkdtempSync(join(tmpdir(), "raftarium-network-")),
): Promise<NetworkCluster> {
  const network = await openNetwork(count);
  try {
    const endpoints = network.hosts.map(({ id, address, namespace }) => ({
      address: `${address}:${PORT}`,
      socketPath: join(directory, `${id}.sock`),
      inside: (program: string, args: readonly string[]) => namespace.inside(program, args),
    }));
    const relays = endpoints.map(({ socketPath, address }) => `${socketPath}=${address}`);
    const [first, ...rest] = network.outside.namespace.inside(process.execPath, [
      join(import.meta.dirname, "relays.ts"),
      ...relays,
    ]);
    const relayProcess = startChildProcess(first, rest);
    await eventually("the relays to the nodes", () => {
      if (relayProcess.child.exitCode !== null) throw new Error(relayProcess.output());
      return relayProcess.output().includes("ready");
    });
    const cluster = await startCluster(
      count,
      (id: number) => ({
        insecure: true,
        ...(typeof settings === "function" ? (settings as (id: number) => object)(id) : settings),
      }),
      directory,
      endpoints.map(({ address, socketPath, inside }) => ({
        address,
        target: `unix:${socketPath}`,
        inside,
      })),
    );
    return {
      ...cluster,
      network,
      pause: (id) => void cluster.member(id).process?.child.kill("SIGSTOP"),
      resume: (id) => void cluster.member(id).process?.child.kill("SIGCONT"),
      async close() {
        // A paused process would not handle the termination signal.
        for (const { process } of cluster.members) process?.child.kill("SIGCONT");
        await cluster.close();
        await stopChildProcess(relayProcess);
        await network.close();
      },
    };
  } catch (error) {
    await network.close();
    throw error;
  }
}
