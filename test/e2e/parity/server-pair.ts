/** Starts the etcd on PATH and a raft-node, each as an empty single-node cluster. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { beforeAll } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { startCluster } from "../processes/cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import {
  stopChildProcess,
  startChildProcess,
  retryOn,
  NOT_SERVING,
  type RunningProcess,
} from "../processes/spawn.ts";

const missingEtcd = missingCommand("etcd", "--version");

/** Defines a test that needs etcd. */
export const etcdTest = testUnless(missingEtcd);

export interface ServerPair {
  readonly theirs: Client;
  readonly ours: Client;
  /** The minor version of etcd, such as 7 for 3.7.4. */
  readonly theirMinor: number;
  close(): Promise<void>;
}

/** The servers that the tests of one file share. Set by `useServerPair`. */
export let sharedServers: ServerPair;

/** Starts both servers for all tests of the calling file, if etcd is installed. */
export function useServerPair(): void {
  beforeAll(async () => {
    if (missingEtcd !== undefined) return;
    sharedServers = await startServerPair();
    return () => sharedServers.close();
  });
}

export interface EtcdMember {
  readonly port: number;
  readonly etcdProcess: RunningProcess;
}

/** Starts an etcd with one member, and does not wait for it to listen. */
export async function startEtcd(): Promise<EtcdMember> {
  const [port = 0, peerPort = 0] = await freePorts(2);
  return startEtcdMember(port, peerPort, { "initial-cluster": `default=${loopbackUrl(peerPort)}` });
}

export function loopbackUrl(port: number): string {
  return `http://127.0.0.1:${port}`;
}

export function startEtcdMember(
  port: number,
  peerPort: number,
  flags: Readonly<Record<string, string>>,
): EtcdMember {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-etcd-"));
  const options = {
    "data-dir": join(directory, "etcd"),
    "listen-client-urls": loopbackUrl(port),
    "advertise-client-urls": loopbackUrl(port),
    "listen-peer-urls": loopbackUrl(peerPort),
    "initial-advertise-peer-urls": loopbackUrl(peerPort),
    ...flags,
  };
  const etcdProcess = startChildProcess(
    "etcd",
    Object.entries(options).map(([name, value]) => `--${name}=${value}`),
  );
  return { port, etcdProcess };
}

export async function startServerPair(): Promise<ServerPair> {
  const { port, etcdProcess } = await startEtcd();
  const theirs = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const cluster = await startCluster(1, { bootstrap: false });
  const ours = (await cluster.leader()).client;
  const { version } = await retryOn(NOT_SERVING, "etcd to elect itself leader", async () => {
    const status = await callUnary(theirs, Maintenance.method.status, {});
    return status.leader === 0n ? undefined : status;
  });
  return {
    theirs,
    ours,
    theirMinor: Number(version.split(".")[1]),
    async close() {
      theirs.close();
      await cluster.close();
      await stopChildProcess(etcdProcess);
    },
  };
}
