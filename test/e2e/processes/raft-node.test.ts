/** Tests raft-node processes that are started directly, without the playground. */
import { readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { Client, Metadata, credentials, status as Status, type ServiceError } from "@grpc/grpc-js";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { beforeAll, describe, expect, test } from "vitest";
import { nodeProgram, type Member } from "./cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import { eventually, startChildProcess } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

let cluster: StableCluster;
beforeAll(async () => {
  cluster = await startStableCluster(3);
  return () => cluster.close();
});

/** Runs raft-node until it exits, and returns its exit code and output. */
async function runUntilExit(args: readonly string[]): Promise<{ code: unknown; output: string }> {
  const running = startChildProcess(process.execPath, [await nodeProgram(), ...args]);
  const code = await running.ended;
  return { code, output: running.output() };
}

function writeModifiedConfig(member: Member, change: (text: string) => string): string {
  const file = join(cluster.directory, `changed-${Math.random().toString(36).slice(2)}.yaml`);
  writeFileSync(file, change(readFileSync(member.config, "utf8")));
  return file;
}

/**
 * Calls a gRPC method with arbitrary bytes as the request, and returns the error or the raw
 * response.
 */
function callRaw(client: Client, path: string, request: Buffer): Promise<ServiceError | Buffer> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      path,
      (sent: Buffer) => sent,
      (response: Buffer) => response,
      request,
      new Metadata(),
      { deadline: Date.now() + 10_000 },
      (error, response) => resolve(error ?? response ?? Buffer.alloc(0)),
    );
  });
}

/** Encodes `content` as a length-delimited protobuf field. */
function encodeField(field: number, content: Buffer): Buffer {
  const head = [(field << 3) | 2];
  let length = content.length;
  for (; length > 127; length >>>= 7) head.push((length & 127) | 128);
  return Buffer.concat([Buffer.from([...head, length]), content]);
}

test("the node bundle is pure ASCII, because one non-ASCII character would double the memory used by its source text", async () => {
  const text = readFileSync(await nodeProgram(), "utf8");
  // oxlint-disable-next-line no-control-regex
  expect(text.match(/.{0,40}[^\x00-\x7f].{0,40}/)?.[0]).toBeUndefined();
});

test("the node bundle does not import node:http as an ES module, which would load Node.js's WebSocket", async () => {
  const text = readFileSync(await nodeProgram(), "utf8");
  expect(text).toContain('require("http")');
  expect(text).not.toMatch(/(from|import) *\(?"(node:)?http"/);
});

describe("a manually started cluster", () => {
  test("on SIGTERM a leader transfers leadership, exits with code 0 and loses no data", async () => {
    const leader = await cluster.leader();
    await callUnary(leader.client, KV.method.put, { key: bytes("kept"), value: bytes("yes") });
    leader.process?.child.kill("SIGTERM");
    expect(await leader.process?.ended).toBe(0);
    leader.process = null;
    const next = await cluster.successor();
    const { kvs } = await callUnary(next.client, KV.method.range, { key: bytes("kept") });
    expect(kvs.map(({ value }) => new TextDecoder().decode(value))).toEqual(["yes"]);
    cluster.start(leader.id);
    await cluster.leader();
    const lastIndex = (await callUnary(next.client, Maintenance.method.status, {})).raftIndex;
    await eventually("the node to have caught up", async () => {
      const status = await callUnary(leader.client, Maintenance.method.status, {});
      return status.raftAppliedIndex >= lastIndex;
    });
  });

  test("a second raft-node on the same data directory exits, and the first keeps running", async () => {
    const member = cluster.member(1);
    const config = writeModifiedConfig(member, (text) =>
      text.replace(/listen: .*/, "listen: 127.0.0.1:0"),
    );
    const { code, output } = await runUntilExit(["--config", config]);
    expect(code).toBe(1);
    expect(output).toContain("another process uses it");
    await callUnary(member.client, Maintenance.method.status, {});
  });

  test("raft-node exits and reports the address if its port is in use", async () => {
    const member = cluster.member(2);
    const config = writeModifiedConfig(member, (text) =>
      text.replace(/dataDir: .*/, `dataDir: ${join(cluster.directory, "elsewhere")}`),
    );
    const { code, output } = await runUntilExit(["--config", config]);
    expect(code).toBe(1);
    expect(output).toContain(
      `expected to listen on ${member.address}, but another process listens`,
    );
  });

  test("raft-node exits and reports the address if its metrics port is in use", async () => {
    const member = cluster.member(2);
    const config = writeModifiedConfig(
      member,
      (text) =>
        text
          .replace(/dataDir: .*/, `dataDir: ${join(cluster.directory, "metrics")}`)
          .replace(/listen: .*/, "listen: 127.0.0.1:0") +
        `metrics: { listen: ${member.address} }\n`,
    );
    const { code, output } = await runUntilExit(["--config", config]);
    expect(code).toBe(1);
    expect(output).toContain(`expected to serve metrics on ${member.address}, but another process`);
  });

  test("raft-node rejects another node's data directory and leaves it unchanged", async () => {
    const member = cluster.member(3);
    await cluster.kill(3);
    const readIncarnation = (): string =>
      readFileSync(join(/^dataDir: (.*)$/m.exec(text)?.[1] ?? "", "incarnation"), "utf8");
    const text = readFileSync(member.config, "utf8");
    const before = readIncarnation();
    const config = writeModifiedConfig(member, (own) => own.replace(/^id: 3$/m, "id: 2"));
    const { code, output } = await runUntilExit(["--config", config]);
    const after = readIncarnation();
    cluster.start(3);
    await cluster.electLeader();
    expect(code).toBe(1);
    expect(output).toContain('expected files of node 2 of cluster "test"');
    expect(after).toBe(before);
  });

  test("raft-node --check prints the resolved configuration and exits", async () => {
    const file = writeModifiedConfig(cluster.members[0]!, (text) =>
      text.replace(/dataDir: .*/, "dataDir: ~/none"),
    );
    expect(await runUntilExit(["--check", "--config", file])).toEqual({
      code: 0,
      output: expect.stringContaining(`${join(homedir(), "none")} (new)`) as string,
    });
  });

  test.each(["--check --config", "--config"])(
    "raft-node %s refuses an empty JWT secret",
    async (flags) => {
      const jwt = "jwt: { signMethod: HS256, privKeyFile: /dev/null }";
      const file = writeModifiedConfig(cluster.members[0]!, (text) => `${text}\n${jwt}\n`);
      expect(await runUntilExit([...flags.split(" "), file])).toEqual({
        code: 64,
        output: expect.stringMatching(/jwt.privKeyFile: .* is empty/) as string,
      });
    },
  );

  test("raft-node rejects etcd's flags and warns about etcd's environment variables, naming the equivalent setting", async () => {
    const args = ["--check", "--config", cluster.member(1).config];
    expect(await runUntilExit([...args, "--data-dir=x"])).toEqual({
      code: 64,
      output: expect.stringContaining("--data-dir: set dataDir") as string,
    });
    const env = { ...process.env, ETCD_CLIENT_CERT_AUTH: "true" };
    const checking = startChildProcess(
      process.execPath,
      [await nodeProgram(), ...args],
      undefined,
      env,
    );
    expect(await checking.ended).toBe(0);
    expect(checking.output()).toMatch(/ETCD_CLIENT_CERT_AUTH is ignored.*tls\.clientCertAuth/);
  });

  test("raft-node reports each configuration error and exits with code 64", async () => {
    const member = cluster.member(1);
    const config = writeModifiedConfig(member, (text) =>
      `${text}color: red\n`.replace(/^id: 1$/m, "id: one"),
    );
    const { code, output } = await runUntilExit(["--config", config]);
    expect(code).toBe(64);
    expect(output).toContain('id: expected a whole number from 1 to 2^53 - 1, got "one"');
    expect(output).toContain("color: unknown key; expected one of cluster,");
    expect((await runUntilExit([])).output).toContain("expected --config FILE");
  });
});

describe("bad requests", () => {
  test("a node rejects a value above the size limit and writes nothing", async () => {
    const { client } = await cluster.leader();
    const before = await callUnary(client, KV.method.range, { key: bytes("large") });
    const put = callUnary(client, KV.method.put, {
      key: bytes("large"),
      value: new Uint8Array(2 * 1024 * 1024),
    });
    await expect(put).rejects.toMatchObject({
      code: Status.INVALID_ARGUMENT,
      details: "etcdserver: request is too large",
    });
    const after = await callUnary(client, KV.method.range, { key: bytes("large") });
    expect(after.header?.revision).toBe(before.header?.revision);
    expect(after.kvs).toEqual([]);
  });

  test("a node returns a response that is larger than the request size limit", async () => {
    const leader = await cluster.leader();
    const value = new Uint8Array(1024 * 1024);
    for (const digit of "0123456789") {
      await callUnary(leader.client, KV.method.put, { key: bytes(`many-${digit}`), value });
    }
    const client = new Client(leader.address, credentials.createInsecure(), {
      "grpc.max_receive_message_length": -1,
    });
    const many = { key: bytes("many-"), rangeEnd: bytes("many.") };
    const { kvs } = await callUnary(client, KV.method.range, many);
    client.close();
    expect(kvs.filter((kv) => kv.value.length === value.length)).toHaveLength(10);
  });

  test("a node rejects an empty key with etcd's error", async () => {
    const { client } = await cluster.leader();
    const put = callUnary(client, KV.method.put, { key: bytes(""), value: bytes("x") });
    await expect(put).rejects.toMatchObject({ details: "etcdserver: key is not provided" });
  });

  test("a node rejects malformed protobuf with the reason and keeps serving", async () => {
    const { client } = await cluster.leader();
    for (const request of [Buffer.from([0xff, 0xff, 0xff]), Buffer.from([0x0a, 0x7f, 0x01])]) {
      const response = await callRaw(client, "/etcdserverpb.KV/Put", request);
      expect(response).toMatchObject({
        code: Status.INVALID_ARGUMENT,
        details: expect.stringContaining("cannot read etcdserverpb.PutRequest: expected a message"),
      });
    }
    const unknown = await callRaw(client, "/etcdserverpb.KV/Nonsense", Buffer.alloc(0));
    expect(unknown).toMatchObject({ code: Status.UNIMPLEMENTED });
    await callUnary(client, KV.method.put, { key: bytes("alive"), value: bytes("yes") });
  });
});

test("a node rejects a transaction that is nested too deeply and states the limit", async () => {
  const { client } = await cluster.leader();
  const nested = (depth: number): Promise<ServiceError | Buffer> => {
    let txn: Buffer = Buffer.alloc(0);
    for (let level = 0; level < depth; level += 1) {
      // Add one level of nesting: a TxnRequest whose `success` (field 2) is a RequestOp with a
      // `request_txn` (field 4).
      txn = encodeField(2, encodeField(4, txn));
    }
    return callRaw(client, "/etcdserverpb.KV/Txn", txn);
  };
  expect(await nested(40)).toBeInstanceOf(Buffer);
  for (const depth of [60, 3000]) {
    expect(await nested(depth)).toMatchObject({
      code: Status.INVALID_ARGUMENT,
      details: expect.stringContaining("expected at most 100 levels of nested messages"),
    });
  }
});

test("a node serves metrics and health checks on the configured metrics address", async () => {
  const member = cluster.member(2);
  const [port] = await freePorts(1);
  const metricsAddress = `127.0.0.1:${port}`;
  await cluster.kill(2);
  writeFileSync(
    member.config,
    `${readFileSync(member.config, "utf8")}metrics: { listen: ${metricsAddress} }\n`,
  );
  cluster.start(2);
  await cluster.electLeader();
  const metrics = await eventually("metrics of a node that has applied something", async () => {
    const text = await (await fetch(`http://${metricsAddress}/metrics`)).text();
    return Number(/^raftarium_applied_index (\d+)$/m.exec(text)?.[1]) > 0 ? text : undefined;
  });
  expect(metrics).toMatch(/^raftarium_stall_seconds \d/m);
  for (const path of ["health", "livez", "readyz"]) {
    await expect
      .poll(async () => (await fetch(`http://${metricsAddress}/${path}`)).status)
      .toBe(200);
  }
  // The node's main port serves the metrics too.
  const own = await (await fetch(`http://${member.address}/metrics`)).text();
  expect(own).toMatch(/^etcd_server_proposals_applied_total [1-9]/m);
});
