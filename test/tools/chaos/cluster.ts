/** Starts the network, the nodes and the clients of a chaos run. */
import { rmSync } from "node:fs";
import type { RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { print } from "../../support/command.ts";
import { openNetwork, type Network } from "../../e2e/network/network.ts";
import { nodeProgram } from "../../e2e/processes/cluster.ts";
import { isMajorityJoined } from "./availability.ts";
import { addressOf, Machine } from "./machine.ts";
import type { Record } from "./record.ts";

const CALL_MS = 3000;

export interface ChaosCluster {
  readonly network: Network;
  readonly machines: readonly Machine[];
  /** One client per host, each connected only to that host. */
  readonly clients: readonly RaftClient[];
  /** A client that fails over among all nodes. */
  readonly anyNode: RaftClient;
  /** Records whether a quorum is connected. The cluster also calls this after every change. */
  changed(): void;
  /** Closes the clients and kills the nodes. */
  stop(): Promise<void>;
  /**
   * Releases the disks and the network. Call it after `stop`.
   * @param keepData whether to keep a copy of the nodes' data directories for inspection
   */
  close(keepData: boolean): Promise<void>;
}

/** Starts all nodes. The calling process must have its own network and mount namespaces. */
export async function startChaosCluster(
  directory: string,
  hostCount: number,
  record: Record,
): Promise<ChaosCluster> {
  const program = await nodeProgram();
  const network = await openNetwork(hostCount, process.pid, () => changed());
  const founders = network.hosts.map((host) => ({ id: host.id, address: addressOf(host) }));
  const changed = (): void => {
    const able = machines.filter((machine) => machine.able).map(({ host }) => host.id);
    const joined = isMajorityJoined(hostCount, able, (a, b) => network.reaches(a, b));
    record.availability.changed(record.nowMs(), joined);
  };
  const endedByItself = ({ host, nodeId, logFile }: Machine, why: string): void => {
    if (!record.endedByItself(why)) return;
    print(`node ${nodeId} on host ${host.id} exited unexpectedly: ${why}; see ${logFile}`);
  };
  const machines = network.hosts.map(
    (host) => new Machine({ host, program, directory, founders, changed, endedByItself }),
  );
  const addresses = machines.map(({ address }) => address);
  const connections = [...addresses.map((one) => [one]), addresses].map((asked) =>
    connectNodes(asked, { timeoutMs: CALL_MS, program: "chaos" }),
  );
  const clients = connections.map(({ client }) => client);
  for (const machine of machines) {
    await machine.mountDisk();
    machine.start();
  }
  return {
    network,
    machines,
    clients: clients.slice(0, -1),
    anyNode: clients.at(-1) as RaftClient,
    changed,
    async stop() {
      for (const connection of connections) connection.close();
      await Promise.all(machines.map((machine) => machine.kill()));
    },
    async close(keepData) {
      await Promise.all(machines.map((machine) => machine.unmountDisk(keepData)));
      await network.close();
      rmSync(program);
    },
  };
}
