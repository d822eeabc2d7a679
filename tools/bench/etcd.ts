/** Starts an etcd cluster for comparison, on the same host and file system as Raftarium. */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { freePorts } from "@raftarium/supervisor";
import {
  stopChildProcess,
  startChildProcess,
  retryOn,
  NOT_SERVING,
  type RunningProcess,
} from "../../test/e2e/processes/spawn.ts";
import { startLinkProxy, type Link } from "../../test/support/link-proxy.ts";

export interface EtcdCluster {
  /** The members, with the leader first. */
  readonly members: readonly { readonly address: string; readonly pid: number }[];
  /** Kills and restarts the last member, and returns its new process id. */
  restartLast(whileDown?: () => Promise<void>): Promise<number>;
  close(): Promise<void>;
}

const url = (port: number): string => `http://127.0.0.1:${port}`;

/** Returns the name and version of the `etcd` on PATH, such as `etcd 3.7.4`. */
export function etcdVersion(): string {
  const [line = ""] = execFileSync("etcd", ["--version"], { encoding: "utf8" }).split("\n");
  return line.replace(" Version:", "");
}

/** Starts etcd with an optional slow link between its members. Requires `etcd` on PATH. */
export async function startEtcd(
  directory: string,
  count: number,
  { link, flags = [] }: { readonly link?: Link; readonly flags?: readonly string[] } = {},
): Promise<EtcdCluster> {
  mkdirSync(directory, { recursive: true });
  const clientPorts = await freePorts(count);
  const peerPorts = await freePorts(count);
  const proxies =
    link && (await Promise.all(peerPorts.map((port) => startLinkProxy(`127.0.0.1:${port}`, link))));
  const advertised = proxies?.map(({ address }) => `http://${address}`) ?? peerPorts.map(url);
  const initial = advertised.map((peer, index) => `m${index}=${peer}`).join(",");
  const start = (port: number, index: number): RunningProcess => {
    const peer = url(peerPorts[index] as number);
    return startChildProcess("etcd", [
      `--name=m${index}`,
      `--data-dir=${join(directory, `m${index}`)}`,
      `--listen-client-urls=${url(port)}`,
      `--advertise-client-urls=${url(port)}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${advertised[index]}`,
      `--initial-cluster=${initial}`,
      "--initial-cluster-state=new",
      "--log-level=error",
      ...flags,
    ]);
  };
  const processes = clientPorts.map(start);
  const addresses = clientPorts.map((port) => `127.0.0.1:${port}`);
  const leaderAddress = await retryOn(NOT_SERVING, "etcd's leader", async () => {
    for (const address of addresses) {
      const client = new Client(address, credentials.createInsecure());
      try {
        const { leader, header } = await callUnary(
          client,
          Maintenance.method.status,
          {},
          { deadline: Date.now() + 1000 },
        );
        if (leader !== 0n && header?.memberId === leader) return address;
      } finally {
        client.close();
      }
    }
    return undefined;
  });
  const members = addresses.map((address, at) => ({ address, pid: processes[at]?.pid ?? 0 }));
  const isLeader = ({ address }: { address: string }): boolean => address === leaderAddress;
  const ordered = [...members.filter(isLeader), ...members.filter((member) => !isLeader(member))];
  return {
    members: ordered,
    async restartLast(whileDown) {
      const at = members.indexOf(ordered[ordered.length - 1]!);
      processes[at]!.child.kill("SIGKILL");
      await processes[at]!.ended;
      await whileDown?.();
      processes[at] = start(clientPorts[at]!, at);
      return processes[at].pid;
    },
    async close() {
      await Promise.all(processes.map((each) => stopChildProcess(each)));
      for (const proxy of proxies ?? []) proxy.close();
    },
  };
}
