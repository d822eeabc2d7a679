/** Runs our client library against three members of etcd. */
import { execFileSync } from "node:child_process";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { campaign, lock, watch, type Outcome, type RaftClient } from "@raftarium/client";
import { connectNodes, type ConnectOptions } from "@raftarium/client/connect";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished } from "vitest";
import { retryOn, stopChildProcess } from "../processes/spawn.ts";
import { etcdTest, loopbackUrl, startEtcdMember, type EtcdMember } from "./server-pair.ts";

const TIMEOUT_MS = 120_000;

function unwrap<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}

function connectTo(servers: readonly { port: number }[], options?: ConnectOptions): RaftClient {
  const urls = servers.map(({ port }) => loopbackUrl(port));
  const { client, close } = connectNodes(urls, { timeoutMs: TIMEOUT_MS, ...options });
  onTestFinished(close);
  return client;
}

function startMember(
  port: number,
  peerPorts: readonly number[],
  at: number,
  state = "new",
): EtcdMember {
  const member = startEtcdMember(port, peerPorts[at]!, {
    name: `m${at}`,
    "initial-cluster": peerPorts.map((peer, index) => `m${index}=${loopbackUrl(peer)}`).join(),
    "initial-cluster-state": state,
    "election-timeout": "5000",
    "pre-vote": "true",
  });
  onTestFinished(() => stopChildProcess(member.etcdProcess, 0));
  return member;
}

/** Starts three members, and returns them with the leader last. */
async function startMembers(): Promise<{ members: EtcdMember[]; peerPorts: number[] }> {
  const ports = await freePorts(6);
  const peerPorts = ports.slice(3);
  const members = peerPorts.map((_, at) => startMember(ports[at]!, peerPorts, at));
  for (const member of members) unwrap(await connectTo([member]).range({ key: "k" }));
  const leader = await connectTo(members).findLeader();
  const rank = ({ port }: EtcdMember): number => Number(leader === `127.0.0.1:${port}`);
  return { members: members.toSorted((a, b) => rank(a) - rank(b)), peerPorts };
}

/** Starts a TCP load balancer that sends each new connection to `pick()`. */
async function startBalancer(pick: () => EtcdMember): Promise<{ port: number }> {
  const server = createServer((near) => {
    pipeline(near, connect(pick().port, "127.0.0.1"), near, () => undefined);
  });
  onTestFinished(() => void server.close());
  return { port: await listenOnLoopback(server) };
}

/** Returns the number of Lock and Campaign handlers that have returned at a member. */
async function countEndedWaits({ port }: EtcdMember): Promise<number> {
  const metrics = await (await fetch(`${loopbackUrl(port)}/metrics`)).text();
  const lines = metrics.matchAll(/^grpc_server_handled_total.*"(?:Lock|Campaign)".* (\d+)$/gm);
  return [...lines].reduce((sum, [, count]) => sum + Number(count), 0);
}

for (const signal of ["SIGSTOP", "SIGKILL", "SIGTERM"] as const) {
  etcdTest(`a lock or an election has one holder after its member gets ${signal}`, async () => {
    const { members } = await startMembers();
    const [follower, , leader] = members as [EtcdMember, EtcdMember, EtcdMember];
    const healthy = connectTo([leader]);
    let target = follower;
    const balancer = await startBalancer(() => target);

    async function enqueue(kind: string, ttlSeconds: number, servers: { port: number }[]) {
      const name = `${kind}-${ttlSeconds}-${servers.length}`;
      const options = { ttlSeconds, timeoutMs: TIMEOUT_MS };
      const acquire = (client: RaftClient) =>
        kind === "lock" ? lock(client, name, options) : campaign(client, name, "me", options);
      const readQueue = async (): Promise<bigint[]> => {
        const { kvs } = unwrap(await healthy.range({ key: `${name}/`, rangeEnd: `${name}0` }));
        return kvs.map(({ createRevision }) => createRevision);
      };
      const holder = unwrap(await acquire(healthy));
      const turn = acquire(connectTo(servers));
      await expect.poll(readQueue).toHaveLength(2);
      return { name, holder, turn, readQueue, formerQueue: await readQueue() };
    }
    // With the short TTL, a renewal notices a pause first, and with the long one, a ping does.
    const waiters = await Promise.all(
      ["lock", "campaign"].flatMap((kind) =>
        [15, 3600].flatMap((ttl) => [members, [balancer]].map((to) => enqueue(kind, ttl, to))),
      ),
    );

    target = leader;
    follower.etcdProcess.child.kill(signal);
    if (signal !== "SIGSTOP") await follower.etcdProcess.ended;
    for (const { holder } of waiters) unwrap(await holder.release());
    for (const { turn } of waiters) unwrap(await turn);
    if (signal === "SIGSTOP") {
      follower.etcdProcess.child.kill("SIGCONT");
      await expect.poll(() => countEndedWaits(follower)).toBe(waiters.length);
    }
    for (const { name, turn, readQueue, formerQueue } of waiters) {
      const { fence, lost } = unwrap(await turn);
      expect([await readQueue(), lost.aborted], name).toEqual([[fence], false]);
      // The resumed member's deletion can be lost, as with etcd 3.4, which would hide a reused key.
      expect(formerQueue, name).not.toContain(fence);
    }
  });
}

etcdTest("puts, reads, watches and locks skip a learner", async () => {
  const { members, peerPorts } = await startMembers();
  const [port = 0, peerPort = 0] = await freePorts(2);
  const admin = connectTo(members);
  await retryOn(/unhealthy cluster/, "etcd to accept a learner", async () =>
    unwrap(await admin.memberAdd({ peerURLs: [loopbackUrl(peerPort)], isLearner: true })),
  );
  for (const member of members) unwrap(await connectTo([member]).range({ key: "k" }));
  const learner = startMember(port, [...peerPorts, peerPort], 3, "existing");
  unwrap(await connectTo([learner]).range({ key: "k", serializable: true }));

  const all = [learner, ...members];
  const { header } = unwrap(await connectTo(all).put({ key: "k" }));
  expect(unwrap(await connectTo(all).range({ key: "k" })).count).toBe(1n);
  const { value } = await watch(connectTo(all), { key: "k", fromRevision: 1n }).next();
  expect(value).toMatchObject({ revision: header!.revision });
  expect(await lock(connectTo(all), "job")).toMatchObject({ outcome: "ok" });
});

etcdTest("an oversized put and a denied lock or campaign definitely fail", async () => {
  const { members } = await startMembers();
  const put = await connectTo(members).put({ key: "k", value: new Uint8Array(3_000_000) });
  expect(put).toMatchObject({ outcome: "failed", code: "resource exhausted", attempts: 1 });

  const endpoints = `--endpoints=${loopbackUrl(members[0]!.port)}`;
  const setup = ["user add root:pw", "user grant-role root root", "user add app:pw", "auth enable"];
  for (const command of setup)
    execFileSync("etcdctl", [endpoints, ...command.split(" ")], { stdio: "pipe" });
  const app = connectTo(members, { user: { name: "app", password: "pw" } });
  const denied = { outcome: "failed", code: "permission denied" };
  expect(await lock(app, "job", { timeoutMs: Infinity })).toMatchObject(denied);
  expect(await campaign(app, "job", "me", { timeoutMs: Infinity })).toMatchObject(denied);
});
