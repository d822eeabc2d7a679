/**
 * Tests that the gRPC server interoperates with three clients: grpc-js, connect-node, and buf curl,
 * which relies on reflection alone.
 */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Code, ConnectError, createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Client, Server, credentials, status } from "@grpc/grpc-js";
import {
  StatusError,
  addReflection,
  addHandlers,
  callUnary,
  createHealth,
  unaryHandler,
  type HealthService,
} from "@raftarium/grpc";
import { callServerStream } from "@raftarium/grpc/testing/streams";
import {
  Health,
  HealthCheckResponse_ServingStatus as ServingStatus,
  type HealthCheckResponse,
} from "@raftarium/protocol/health";
import { KV } from "@raftarium/protocol/etcd";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { ServerReflection } from "@raftarium/protocol/reflection";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { afterEach, beforeEach, expect, test } from "vitest";

let server: Server;
let health: HealthService;
let address: string;

beforeEach(async () => {
  server = new Server();
  health = createHealth();
  health.setServing("", true);
  addHandlers(server, Health, health.implementation);
  addReflection(server, [KV, PlaygroundService, Health, ServerReflection]);
  address = await bindGrpcServer(server);
});

afterEach(async () => {
  health.close();
  // A graceful shutdown completes only when no call is open, so a test that leaks a stream fails
  // here.
  await new Promise<void>((resolve, reject) => {
    server.tryShutdown((error) => (error === undefined ? resolve() : reject(error)));
  });
});

test("a grpc-js client checks health and gets NOT_FOUND for an unknown service", async () => {
  const client = new Client(address, credentials.createInsecure());
  try {
    const response = await callUnary(client, Health.method.check, { service: "" });
    expect(response.status).toBe(ServingStatus.SERVING);
    await expect(callUnary(client, Health.method.check, { service: "unknown" })).rejects.toThrow(
      expect.objectContaining({
        code: status.NOT_FOUND,
        details: 'cannot check "unknown": expected one of ""',
      }),
    );
  } finally {
    client.close();
  }
});

test("a grpc-js client can cancel a call with an AbortSignal", async () => {
  const client = new Client(address, credentials.createInsecure());
  try {
    const call = callUnary(client, Health.method.check, {}, { signal: AbortSignal.abort() });
    await expect(call).rejects.toThrow(expect.objectContaining({ code: status.CANCELLED }));
  } finally {
    client.close();
  }
});

test("a grpc-js client that watches health receives status changes", async () => {
  const client = new Client(address, credentials.createInsecure());
  const call = callServerStream(client, Health.method.watch, { service: "kv" });
  const seen: number[] = [];
  try {
    await new Promise<void>((resolve) => {
      call.on("error", () => resolve());
      call.on("data", (response: HealthCheckResponse) => {
        seen.push(response.status);
        if (seen.length === 1) health.setServing("kv", true);
        else call.cancel();
      });
    });
  } finally {
    client.close();
  }
  expect(seen).toEqual([ServingStatus.SERVICE_UNKNOWN, ServingStatus.SERVING]);
});

test("a handler's StatusError keeps its status code, and any other error becomes INTERNAL", async () => {
  let thrown: unknown = null;
  const fail = unaryHandler((): never => {
    throw thrown;
  });
  const others = { put: fail, deleteRange: fail, txn: fail, compact: fail };
  addHandlers(server, KV, { range: fail, rangeStream: fail as never, ...others });
  const client = new Client(address, credentials.createInsecure());
  try {
    thrown = new StatusError(status.OUT_OF_RANGE, "cannot read revision 9: expected at most 3 — é");
    await expect(callUnary(client, KV.method.range, {})).rejects.toThrow(
      expect.objectContaining({
        code: status.OUT_OF_RANGE,
        details: "cannot read revision 9: expected at most 3 — é",
      }),
    );
    thrown = new Error("a bug");
    await expect(callUnary(client, KV.method.put, {})).rejects.toThrow(
      expect.objectContaining({ code: status.INTERNAL, details: "a bug" }),
    );
  } finally {
    client.close();
  }
});

test("a connect-node client checks health and receives status changes", async () => {
  const transport = createGrpcTransport({ baseUrl: `http://${address}` });
  const client = createClient(Health, transport);
  expect((await client.check({})).status).toBe(ServingStatus.SERVING);
  const rejected = client.check({ service: "unknown" });
  await expect(rejected).rejects.toSatisfy(
    (error) => error instanceof ConnectError && error.code === Code.NotFound,
  );

  const abort = new AbortController();
  const seen: number[] = [];
  const watch = async (): Promise<void> => {
    for await (const { status: now } of client.watch({}, { signal: abort.signal })) {
      seen.push(now);
      if (seen.length === 1) health.setServing("", false);
      else abort.abort();
    }
  };
  await expect(watch()).rejects.toThrow();
  expect(seen).toEqual([ServingStatus.SERVING, ServingStatus.NOT_SERVING]);
});

const run = promisify(execFile);
const buf = fileURLToPath(new URL("../../../node_modules/.bin/buf", import.meta.url));
const curl = ["curl", "--reflect", "--protocol", "grpc", "--http2-prior-knowledge"];

test("buf curl finds services, methods and messages by reflection", async () => {
  const listed = await run(buf, [...curl, "--list-services", `http://${address}`]);
  expect(listed.stdout.trim().split("\n").toSorted()).toEqual([
    "etcdserverpb.KV",
    "grpc.health.v1.Health",
    "grpc.reflection.v1.ServerReflection",
    "raftarium.playground.v1.PlaygroundService",
  ]);
  const methods = await run(buf, [...curl, "--list-methods", `http://${address}`]);
  expect(methods.stdout).toContain("raftarium.playground.v1.PlaygroundService/SetLink");
  const url = `http://${address}/grpc.health.v1.Health/Check`;
  // Postman, grpcui and evans still use the v1alpha reflection service.
  for (const protocol of ["grpc-v1", "grpc-v1alpha"]) {
    const protocolArgs = ["--reflect-protocol", protocol];
    const checked = await run(buf, [...curl, ...protocolArgs, "-d", '{"service":""}', url]);
    expect(JSON.parse(checked.stdout)).toEqual({ status: "SERVING" });
  }
});

test("buf curl fails with an error that names an unknown service", async () => {
  const url = `http://${address}/mvccpb.Nothing/Get`;
  await expect(run(buf, [...curl, url])).rejects.toThrow(/mvccpb\.Nothing/);
});
