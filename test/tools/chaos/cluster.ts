/** The hosts of a run, with their nodes and whoever asks them. */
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
  /** One for each host; it asks that one only. */
  readonly clients: readonly RaftClient[];
  /** Asks whoever answers. */
  readonly anyNode: RaftClient;
  /** Records whether a majority is joined. The cluster itself does at each change. */
  changed(): void;
  /** Ends the nodes. */
  stop(): Promise<void>;
  /** When they have ended: @param keepData somebody may want to look at what they wrote */
  close(keepData: boolean): Promise<void>;
}

/** Starts all nodes. This process must be in a network and a mount namespace of its own. */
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
    print(`node ${nodeId} on host ${host.id} ended by itself: ${why}; see ${logFile}`);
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
