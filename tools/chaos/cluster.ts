/** Starts the network, the nodes and the clients of a chaos run. */
import { rmSync } from "node:fs";
import type { RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { print } from "../../test/support/command.ts";
import { openNetwork, type Network } from "../../test/e2e/network/network.ts";
import { nodeProgram } from "../../test/e2e/processes/cluster.ts";
import { USER, signLastingToken } from "./auth.ts";
import { isQuorumConnected } from "./availability.ts";
import { addressOf, ChaosNode } from "./node.ts";
import type { Options } from "./options.ts";
import type { RunLog } from "./run-log.ts";

const CALL_TIMEOUT_MS = 3000;

export interface ChaosCluster {
  readonly network: Network;
  readonly nodes: readonly ChaosNode[];
  /** One client per host, each connected only to that host. */
  readonly clients: readonly RaftClient[];
  /** A client that fails over among all nodes. */
  readonly anyNode: RaftClient;
  /** Like `anyNode`, but it logs in, and its tokens expire within seconds. */
  readonly userClient: RaftClient;
  /** Records whether a quorum is connected. The cluster also calls this after every change. */
  recordQuorum(): void;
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
  { nodes: hostCount, connect }: Options,
  runLog: RunLog,
): Promise<ChaosCluster> {
  const program = await nodeProgram();
  const network = await openNetwork(hostCount, process.pid, () => recordQuorum());
  const founders = network.hosts.map((host) => ({ id: host.id, address: addressOf(host) }));
  const recordQuorum = (): void => {
    const healthy = nodes.filter((node) => node.healthy).map(({ host }) => host.id);
    const connected = isQuorumConnected(hostCount, healthy, (a, b) => network.reaches(a, b));
    runLog.availability.recordChange(runLog.nowMs(), connected);
  };
  const onUnexpectedExit = ({ host, nodeId, logFile }: ChaosNode, reason: string): void => {
    if (!runLog.recordUnexpectedExit(reason)) return;
    print(`node ${nodeId} on host ${host.id} exited unexpectedly: ${reason}; see ${logFile}`);
  };
  const nodes = network.hosts.map(
    (host) =>
      new ChaosNode({
        host,
        program,
        directory,
        founders,
        peerTransport: connect ? "connect" : "direct",
        onChange: recordQuorum,
        onUnexpectedExit,
      }),
  );
  const addresses = nodes.map(({ address }) => `http://${address}`);
  const connections = [...addresses.map((one) => [one]), addresses].map((endpoints) =>
    connectNodes(endpoints, {
      timeoutMs: CALL_TIMEOUT_MS,
      program: "chaos",
      token: signLastingToken(),
    }),
  );
  const asUser = connectNodes(addresses, { program: "chaos", user: USER });
  const clients = connections.map(({ client }) => client);
  for (const node of nodes) {
    await node.mountDisk();
    node.start();
  }
  return {
    network,
    nodes,
    clients: clients.slice(0, -1),
    anyNode: clients.at(-1) as RaftClient,
    userClient: asUser.client,
    recordQuorum,
    async stop() {
      for (const connection of [...connections, asUser]) connection.close();
      await Promise.all(nodes.map((node) => node.kill()));
    },
    async close(keepData) {
      await Promise.all(nodes.map((node) => node.unmountDisk(keepData)));
      await network.close();
      rmSync(program);
    },
  };
}
