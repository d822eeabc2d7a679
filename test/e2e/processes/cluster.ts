/**
 * Starts a cluster of real raft-node processes for tests, with one YAML configuration file per
 * node.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { credentials, Client } from "@grpc/grpc-js";
import { stringify } from "yaml";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { bundleNode } from "../../../apps/playground/src/local/bundle.ts";
import { freePorts } from "@raftarium/supervisor";
import { chooseNodeFlags } from "@raftarium/system/node-flags";
import {
  stopChildProcess,
  startChildProcess,
  retryOn,
  NOT_SERVING,
  type RunningProcess,
} from "./spawn.ts";

export interface Member {
  readonly id: number;
  readonly address: string;
  readonly config: string;
  readonly client: Client;
  /** The node's process, or null if the node is not running. */
  process: RunningProcess | null;
}

export interface TestCluster {
  /** The directory that holds the configuration files and each node's data directory, `node-N`. */
  readonly directory: string;
  readonly members: readonly Member[];
  /** The addresses of all members, as host:port. */
  readonly addresses: readonly string[];
  start(id: number): void;
  kill(id: number): Promise<void>;
  member(id: number): Member;
  /** Waits until all running members agree on a leader, and returns that leader. */
  leader(): Promise<Member>;
  close(): Promise<void>;
}

/**
 * Caps gRPC's exponential reconnect backoff, so that a client reconnects quickly to a restarted
 * node.
 */
const FAST_RECONNECT_OPTIONS = {
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 500,
};

/** The maximum election timeout in a node's default configuration. */
export const ELECTION_TIMEOUT_MS_MAX = 600;

/** The network environment in which a node runs. */
export interface NodeHost {
  /** The address on which the node listens and which its peers dial. */
  readonly address: string;
  /** The gRPC target at which the test process reaches the node. */
  readonly target: string;
  /** The node's memory limit, if it is lower than that of the test process. */
  readonly memoryBytes?: number;
  /** Returns the command line that runs a program on this host. */
  inside(program: string, args: readonly string[]): readonly [string, ...string[]];
}

async function loopbackHosts(count: number): Promise<NodeHost[]> {
  return (await freePorts(count)).map((port) => ({
    address: `127.0.0.1:${port}`,
    target: `127.0.0.1:${port}`,
    inside: (program, args) => [program, ...args],
  }));
}

let nodeBundle: Promise<string> | undefined;

/**
 * Returns the path of the raft-node bundle, which all tests and playgrounds share. Only the first call
 * checks whether it is stale, because that visits every source file.
 */
export const nodeProgram = (): Promise<string> => {
  nodeBundle ??= bundleNode(join(import.meta.dirname, "../../.."), null);
  return nodeBundle;
};

/**
 * Writes the configuration files of `count` nodes and starts all of them, with production timeouts.
 * A test with several nodes uses `startStableCluster`, unless those timeouts are its subject.
 *
 * @param settings extra configuration for every node, or a function that returns it for a node id.
 *   A node with `bootstrap: false`, which a single node needs to grow, is founded by `--bootstrap`.
 * @param directory holds the configuration files and the data. Defaults to a new temporary
 *   directory.
 * @param nodeHosts one host per node. By default all nodes listen on the loopback interface.
 */
export async function startCluster(
  count: number,
  settings: object | ((id: number) => object) = {},
  directory = mkdtempSync(join(tmpdir(), "raftarium-cluster-")),
  nodeHosts?: readonly NodeHost[],
): Promise<TestCluster> {
  mkdirSync(directory, { recursive: true });
  const program = await nodeProgram();
  const hosts = nodeHosts ?? (await loopbackHosts(count));
  const peers = hosts.map(({ address }, index) => ({ id: index + 1, address }));
  const unfoundedIds = new Set<number>();
  const members = hosts.map(({ address, target }, index): Member => {
    const id = index + 1;
    const config = join(directory, `node${id}.yaml`);
    const dataDir = join(directory, `node-${id}`);
    const extraSettings =
      typeof settings === "function" ? (settings as (id: number) => object)(id) : settings;
    if ("bootstrap" in extraSettings && extraSettings.bootstrap === false) unfoundedIds.add(id);
    writeFileSync(
      config,
      stringify({
        cluster: "test",
        id,
        listen: address,
        dataDir,
        peers,
        bootstrap: true,
        ...extraSettings,
      }),
    );
    const client = new Client(target, credentials.createInsecure(), FAST_RECONNECT_OPTIONS);
    return { id, address, config, client, process: null };
  });

  const cluster: TestCluster = {
    directory,
    members,
    addresses: hosts.map(({ address }) => address),
    member(id) {
      const member = members.find((each) => each.id === id);
      if (member === undefined) throw new Error(`no node ${id}`);
      return member;
    },
    start(id) {
      const member = cluster.member(id);
      const host = hosts[id - 1] as NodeHost;
      const args = [...chooseNodeFlags(host.memoryBytes), program, "--config", member.config];
      const [first, ...rest] = host.inside(process.execPath, args);
      member.process = startChildProcess(first, rest);
    },
    async kill(id) {
      const member = cluster.member(id);
      member.process?.child.kill("SIGKILL");
      await member.process?.ended;
      member.process = null;
    },
    leader() {
      const running = members.filter((member) => member.process !== null);
      return retryOn(NOT_SERVING, "all running nodes agree on a leader", async () => {
        const leaders = await Promise.all(
          running.map(async ({ client }) => {
            const status = await callUnary(
              client,
              Maintenance.method.status,
              {},
              { deadline: Date.now() + 1000 },
            );
            return status.leader;
          }),
        );
        const [first = 0n] = leaders;
        if (first === 0n || leaders.some((leader) => leader !== first)) return undefined;
        return running.find((member) => BigInt(member.id) === first);
      }).catch((error: unknown) => {
        running.forEach(assertRunning);
        throw error;
      });
    },
    async close() {
      await Promise.all(
        members.map(async (member) => {
          member.client.close();
          if (member.process !== null) await stopChildProcess(member.process);
        }),
      );
    },
  };
  for (const { id, config } of members) {
    if (unfoundedIds.has(id))
      await promisify(execFile)(process.execPath, [program, "--bootstrap", config]);
    cluster.start(id);
  }
  return cluster;
}

/** Reports a node's exit with its output, which benchmarks and campaigns do not save. */
function assertRunning({ id, process }: Member): void {
  const status = process?.child.exitCode ?? process?.child.signalCode ?? null;
  if (status === null) return;
  throw new Error(
    `expected node ${id} to run, but it exited (${status}):\n${process?.output().slice(-5000)}`,
  );
}
