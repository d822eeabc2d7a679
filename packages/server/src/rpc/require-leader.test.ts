/** Tests the `hasleader` header on unary calls and streams. */
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { bytesOf } from "@raftarium/kv";
import { Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream } from "@raftarium/grpc/testing/streams";
import { expect, test } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";

const metadata = new Metadata();
metadata.set("hasleader", "true");
const options = { metadata };

test("a unary request with the hasleader header fails immediately while there is no leader", async () => {
  await using node = await serveScriptedNode(1);
  const key = bytesOf("a");
  const sendRequests = () => [
    callUnary(node.client, KV.method.put, { key }, options),
    callUnary(node.client, KV.method.range, { key, serializable: true }, options),
    callUnary(node.client, Cluster.method.memberList, {}, options),
    callUnary(node.client, Maintenance.method.status, {}, options),
  ];
  await Promise.all(sendRequests());
  node.leaderId = null;
  for (const rejection of await Promise.all(sendRequests().map((call) => rejectionOf(call)))) {
    expect(rejection).toBe("UNAVAILABLE, failed: etcdserver: no leader");
  }
  await callUnary(node.client, KV.method.range, { key, serializable: true });
});

test("a stream with the hasleader header ends once the node has had no leader for the length of the request timeout", async () => {
  await using node = await serveScriptedNode(1, { requestTimeoutMs: () => 700 });
  const ended: ServiceError[] = [];
  const open = (callOptions: object) =>
    [Watch.method.watch, Lease.method.leaseKeepAlive].map((method) => {
      const call = callBidiStream(node.client, method as typeof Watch.method.watch, callOptions);
      call.on("data", () => undefined);
      call.on("error", (error: ServiceError) => ended.push(error));
      return call;
    });
  const withoutHeader = open({});
  node.leaderId = null;
  open(options);
  await expect.poll(() => ended.length).toBe(2);
  open(options);
  await expect.poll(() => ended.length).toBe(4);
  for (const { code, details } of ended) {
    expect([code, details]).toEqual([Status.UNAVAILABLE, "etcdserver: no leader"]);
  }
  for (const call of withoutHeader) call.cancel();
  await expect.poll(() => ended.map(({ code }) => code).slice(4)).toEqual([1, 1]);
});
