/** Tests a custom state machine (examples/counter) on real nodes over gRPC. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { status as Status, type ServiceError } from "@grpc/grpc-js";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callServerStream } from "@raftarium/grpc/testing/streams";
import { StateMachineService } from "@raftarium/protocol/machine";
import { ObserverService, type NodeView } from "@raftarium/protocol/observer";
import { beforeAll, expect, test } from "vitest";
import type { Member } from "./cluster.ts";
import { eventually } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";
import { controlMetadata } from "./elections.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

let cluster: StableCluster;
beforeAll(async () => {
  cluster = await startStableCluster(3, {
    stateMachine: join(import.meta.dirname, "../../../examples/counter/counter.ts"),
    // Take snapshots often, so that restarts and lagging nodes recover from a snapshot.
    limits: { snapshotEntries: 5, trailingEntries: 0 },
  });
  return () => cluster.close();
});

async function propose(member: Member, command: string): Promise<string> {
  const deadline = Date.now() + 20_000;
  const request = { command: encoder.encode(command) };
  const { method } = StateMachineService;
  return decoder.decode(
    (await callUnary(member.client, method.propose, request, { deadline })).result,
  );
}

async function query(member: Member, name: string, serializable = false): Promise<string> {
  const deadline = Date.now() + 20_000;
  const request = { question: encoder.encode(name), serializable };
  const { method } = StateMachineService;
  return decoder.decode(
    (await callUnary(member.client, method.query, request, { deadline })).answer,
  );
}

function viewOf(member: Member): Promise<NodeView> {
  return new Promise((resolve, reject) => {
    const stream = callServerStream(
      member.client,
      ObserverService.method.observe,
      {},
      { metadata: controlMetadata() },
    );
    stream.on("error", reject);
    stream.on("data", ({ observations }: { observations: { body?: unknown }[] }) => {
      for (const { body } of observations as { body: { case?: string; value?: unknown } }[]) {
        if (body.case !== "nodeView") continue;
        resolve((body.value as { view: NodeView }).view);
        stream.removeListener("error", reject).on("error", () => {});
        stream.cancel();
        return;
      }
    });
  });
}

test("every node accepts commands for a custom state machine and serves linearizable queries", async () => {
  let sum = 0;
  for (const member of cluster.members) {
    sum += member.id;
    expect(await propose(member, `add apples ${member.id}`)).toBe(String(sum));
    for (const other of cluster.members) expect(await query(other, "apples")).toBe(String(sum));
  }
});

test("a command that the state machine rejects returns a normal result and changes no state", async () => {
  const leader = await cluster.leader();
  expect(await propose(leader, "add plums -1")).toBe("cannot take 1 from plums: it has 0");
  expect(await propose(leader, "sing")).toBe("cannot apply 'sing': expected add NAME AMOUNT");
  expect(await query(leader, "plums")).toBe("0");
});

test("observers see a custom state machine's own descriptions of its commands and state", async () => {
  const leader = await cluster.leader();
  await propose(leader, "add pears 7");
  const view = await viewOf(leader);
  expect(view.rows.map(({ key, value }) => [key, value])).toContainEqual(["pears", "7"]);
  // A command that triggers a snapshot is compacted at once, and the next one stays in the log.
  await expect
    .poll(async () => {
      await propose(leader, "add pears 0");
      return (await viewOf(leader)).entries.map(({ description }) => description);
    })
    .toContain("add pears 0");
});

test("the KV API returns UNIMPLEMENTED on a cluster with a custom state machine", async () => {
  const leader = await cluster.leader();
  const put = callUnary(leader.client, KV.method.put, { key: encoder.encode("k") });
  const error = await put.catch((reason: unknown) => reason as ServiceError);
  expect(error).toMatchObject({
    code: Status.UNIMPLEMENTED,
    details: "this cluster runs a custom state machine: use StateMachineService",
  });
});

test("a custom state machine survives a leader crash, and the restarted node catches up from a snapshot", async () => {
  const crashed = await cluster.leader();
  expect(await propose(crashed, "add nuts 1")).toBe("1");
  await cluster.kill(crashed.id);
  const next = await cluster.electLeader();
  for (let value = 2; value <= 20; value += 1) {
    expect(await propose(next, "add nuts 1")).toBe(String(value));
  }
  cluster.start(crashed.id);
  await cluster.leader();
  await eventually(
    "the restarted node has caught up",
    async () => (await query(crashed, "nuts", true)) === "20",
  );
  // The node must have received a snapshot, because the leader has compacted the entries that it
  // missed.
  expect(Number((await viewOf(next)).firstIndex)).toBeGreaterThan(5);
  expect(await query(crashed, "nuts")).toBe("20");
  expect(await query(crashed, "apples")).toBe("6");
});

test("a backup records the name of the state machine", async () => {
  const stream = callServerStream(cluster.member(1).client, Maintenance.method.snapshot, {});
  const [first] = (await stream.toArray()) as { blob: Uint8Array }[];
  expect(JSON.parse(decoder.decode(first?.blob))).toMatchObject({ stateMachineName: "counter" });
});

test("a node configured with a different state machine rejects its data directory and fails the peer handshake", async () => {
  const member = cluster.member(3);
  await cluster.kill(3);
  await cluster.electLeader();
  const config = readFileSync(member.config, "utf8");
  writeFileSync(member.config, config.replace(/stateMachine: .*/, "stateMachine: kv"));
  cluster.start(3);
  expect(await member.process?.ended).toBe(1);
  expect(member.process?.output()).toContain('found data of "custom:counter"');

  rmSync(join(cluster.directory, "node-3"), { recursive: true });
  cluster.start(3);
  await eventually("a rejected handshake in the log", () =>
    /expected state machine .*custom:counter/.test(member.process?.output() ?? ""),
  );
  await cluster.kill(3);
  expect(await propose(await cluster.leader(), "add nuts 1")).toBe("21");
});
