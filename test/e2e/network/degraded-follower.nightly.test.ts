/**
 * Degrades one follower of three, with the default timing and with authentication. Every client
 * starts at that follower, and must be served again. Each test prints the seconds since the fault.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, statfsSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lock, watch, type RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Auth } from "@raftarium/protocol/etcd";
import { expect, onTestFinished } from "vitest";
import { unmount } from "../processes/mounts.ts";
import { eventually } from "../processes/spawn.ts";
import { startNetworkCluster, type NetworkCluster } from "./cluster.ts";
import { networkTest } from "./network-test.ts";

const MIB = 1024 * 1024;
const FOLLOWER = 3;
const user = { name: "root", password: "secret" };

interface Scene {
  readonly cluster: NetworkCluster;
  /** The mount point of the follower's own file system. */
  readonly disk: string;
  /** Writes through the healthy nodes. */
  readonly write: (count: number, bytes: number) => Promise<void>;
}

/** Each fault returns once the follower has fallen behind. It is paired with the cause in the log. */
const FAULTS: Record<string, readonly [(scene: Scene) => Promise<unknown>, string | null]> = {
  "has a stalled disk": [stallDisk, "its disk has stalled"],
  "has a full disk": [fillDisk, "its disk is full"],
  "has a slow incoming link": [throttleLink, "its link from the leader is too slow"],
  "is paused": [async ({ cluster }) => cluster.pause(FOLLOWER), null],
  "is cut off": [({ cluster }) => cluster.network.isolate(FOLLOWER), null],
};

function stallDisk({ disk, write }: Scene): Promise<void> {
  execFileSync("fsfreeze", ["--freeze", disk]);
  onTestFinished(() => void execFileSync("fsfreeze", ["--unfreeze", disk]));
  // The follower applies entries from memory until the leader's window is full.
  return write(300, 10);
}

async function fillDisk({ disk, write }: Scene): Promise<void> {
  await write(32, MIB / 2);
  const { bavail, bsize } = statfsSync(disk);
  execFileSync("fallocate", ["--length", String(bavail * bsize - 4 * MIB), join(disk, "other")]);
  await write(48, MIB / 8);
}

async function throttleLink({ cluster, write }: Scene): Promise<void> {
  const { hosts } = cluster.network;
  const target = hosts[FOLLOWER - 1]!.address;
  const commands = [
    "qdisc add dev eth0 root handle 1: htb",
    "class add dev eth0 parent 1: classid 1:1 htb rate 1mbit",
    `filter add dev eth0 parent 1: protocol ip u32 match ip dst ${target} flowid 1:1`,
  ];
  for (const { id, namespace } of hosts)
    if (id !== FOLLOWER) await namespace.exec("tc", ["-batch", "-"], commands.join("\n"));
  // This backlog takes longer than the test waits.
  await write(60, 200_000);
}

function mountImage(directory: string): string {
  const [image, disk] = [join(directory, "image"), join(directory, `node-${FOLLOWER}`)];
  mkdirSync(disk);
  execFileSync("mkfs.ext4", ["-q", "-m", "0", image, "256m"]);
  execFileSync("mount", ["-o", "loop", image, disk]);
  onTestFinished(() => unmount(disk));
  return disk;
}

/** Gives a node a loopback address, because the client library dials only TCP. */
async function exposeNode({ directory }: NetworkCluster, id: number): Promise<string> {
  const relay = createServer({ noDelay: true }, (near) => {
    const far = connect(join(directory, `${id}.sock`)).on("error", () => near.destroy());
    near.on("error", () => far.destroy());
    near.pipe(far).pipe(near);
  });
  onTestFinished(() => void relay.close());
  return `127.0.0.1:${await listenOnLoopback(relay)}`;
}

const untilOk = (description: string, call: () => Promise<{ outcome: string }>) =>
  eventually(description, async () => (await call()).outcome === "ok");

async function acquire(client: RaftClient, name: string) {
  const locked = await lock(client, name, { timeoutMs: Infinity });
  if (locked.outcome !== "ok") throw new Error(locked.message);
  return locked.value;
}

async function startScene() {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-degraded-"));
  const disk = mountImage(directory);
  const cluster = await startNetworkCluster(3, {}, directory);
  onTestFinished(() => cluster.close());
  const addresses = await Promise.all([FOLLOWER, 1, 2].map((id) => exposeNode(cluster, id)));
  const clientOf = (endpoints = addresses): RaftClient => {
    const { client, close } = connectNodes(endpoints, { user });
    onTestFinished(close);
    return client;
  };
  const healthy = clientOf(addresses.slice(1));
  if ((await cluster.leader()).id === FOLLOWER) await clientOf().moveLeader(1n);
  const { userAdd, userGrantRole, authEnable } = Auth.method;
  await untilOk("the user", () => healthy.call(userAdd, user));
  await healthy.call(userGrantRole, { user: "root", role: "root" });
  await untilOk("authentication", () => healthy.call(authEnable, {}));
  const write = async (count: number, bytes: number): Promise<void> => {
    const value = new Uint8Array(bytes).fill(1);
    for (let at = 0; at < count; at += 1)
      await untilOk("a put", () => healthy.put({ key: `load/${at}`, value }));
  };
  return { cluster, disk, write, healthy, clientOf };
}

for (const [title, [degrade, cause]] of Object.entries(FAULTS)) {
  networkTest(`every client is served while a follower ${title}`, async () => {
    const scene = await startScene();
    const { cluster, healthy, clientOf } = scene;
    const [writer, reader, waiter] = [clientOf(), clientOf(), clientOf()];
    for (const client of [writer, reader]) await client.range({ key: "flag" });
    const changes = watch(clientOf(), { key: "flag", fromRevision: 1n });
    await healthy.put({ key: "flag", value: "before" });
    const before = (await changes.next()).value!.revision;
    const [holder, kept] = [await acquire(clientOf(), "job"), await acquire(clientOf(), "kept")];
    const turns: Promise<unknown>[] = [];
    const order: RaftClient[] = [];
    for (const client of [waiter, healthy]) {
      const turn = acquire(client, "job").then(({ release }) => {
        order.push(client);
        return release();
      });
      const count = BigInt(turns.push(turn) + 1);
      const queue = { key: "job/", rangeEnd: "job0" };
      await expect.poll(() => healthy.range(queue)).toMatchObject({ value: { count } });
    }
    expect(await healthy.findLeader()).not.toBeNull();

    const startedMs = performance.now();
    const seconds: Record<string, string> = {};
    const time = async <Value>(name: string, served: Promise<Value>): Promise<Value> => {
      const value = await served;
      seconds[name] = ((performance.now() - startedMs) / 1000).toFixed(1);
      return value;
    };
    await time("falling behind", degrade(scene));
    await untilOk("the event", () => healthy.put({ key: "flag", value: "after" }));
    const newChanges = watch(clientOf(), { key: "flag", fromRevision: before + 1n });
    const served = Promise.all([
      time("event", changes.next()),
      time("event of a new watch", newChanges.next()),
      time(
        "put",
        untilOk("a put", () => writer.put({ key: "put" })),
      ),
      time(
        "read",
        untilOk("a read", () => reader.range({ key: "flag" })),
      ),
      time("release", holder.release()),
      time("lock turns", Promise.all(turns)),
    ]);
    await eventually("every call to be served", () => Object.keys(seconds).length === 7).finally(
      () => process.stdout.write(`${title}: ${JSON.stringify(seconds)}\n`),
    );
    const [change, newChange] = await served;
    for (const { value } of [change, newChange])
      expect(String.fromCharCode(...value!.kv!.value)).toBe("after");
    expect(kept.lost.aborted).toBe(false);
    if (cause === null) return;
    // On a slow link, a waiter may find its node unresponsive first, and then takes a new lease.
    if (degrade !== throttleLink) expect(order.indexOf(waiter)).toBe(0);
    expect(
      cluster.member(FOLLOWER).process!.output().split(`probably because ${cause}`),
    ).toHaveLength(2);
  });
}
