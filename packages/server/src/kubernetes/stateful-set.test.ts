/**
 * Tests reading a StatefulSet from a fake API server, and deciding which of its pods remain
 * members.
 */
import { once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { shouldRemainMember } from "@raftarium/services/pod-membership";
import { fakeInactivity } from "../testing/inactivity.ts";
import { readStatefulSet, type ApiServer } from "./stateful-set.ts";

const account = mkdtempSync(join(tmpdir(), "raftarium-account-"));
const requests: string[] = [];
let server: ReturnType<typeof createServer>;
let api: ApiServer;

beforeAll(async () => {
  const { certFile, keyFile } = createAuthority(account).node("api-server");
  writeFileSync(join(account, "token"), "of-this-pod\n");
  writeFileSync(join(account, "namespace"), "demo");
  const files = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  server = createServer(files, ({ url = "", headers }, response) => {
    requests.push(`${url} ${headers.authorization}`);
    const name = url.slice(url.lastIndexOf("/") + 1);
    if (name === "silent") return;
    response.statusCode = { gone: 404, hidden: 403 }[name] ?? 200;
    response.end(name === "torn" ? "{" : JSON.stringify({ spec: { replicas: 3 } }));
  });
  api = { host: "127.0.0.1", port: String(await listenOnLoopback(server)), account };
});
afterAll(() => server.close());

test.each([
  { replicas: 3, start: 0, wanted: [0, 1, 2], rule: "ordinals start at 0" },
  { replicas: 2, start: 1, wanted: [1, 2], rule: "ordinals may have an offset" },
  { replicas: 0, start: 0, wanted: [0, 1, 2, 3], rule: "scaling to zero keeps every member" },
])("isWanted with $replicas replicas from ordinal $start: $rule", ({ replicas, start, wanted }) => {
  const set = { spec: { replicas, ordinals: { start } } };
  expect([0, 1, 2, 3].filter((ordinal) => shouldRemainMember(ordinal, set))).toEqual(wanted);
});

test("a pod reads its StatefulSet with its service account's token", async () => {
  expect(await readStatefulSet(api, "raftarium")).toEqual({ spec: { replicas: 3 } });
  expect(requests).toEqual([
    "/apis/apps/v1/namespaces/demo/statefulsets/raftarium Bearer of-this-pod",
  ]);
});

test("a deleted StatefulSet keeps its members, because its volumes remain", async () => {
  const set = await readStatefulSet(api, "gone");
  expect([set, shouldRemainMember(2, set)]).toEqual([null, true]);
});

test("a failed StatefulSet read names the missing Role or the API server's address", async () => {
  await expect(readStatefulSet(api, "hidden")).rejects.toThrow("expected a Role");
  await expect(readStatefulSet(api, "torn")).rejects.toThrow("cannot read StatefulSet torn");
  const unreachable = { ...api, port: "1" };
  await expect(readStatefulSet(unreachable, "raftarium")).rejects.toThrow(
    "at 127.0.0.1:1: connect",
  );
});

test("a StatefulSet read waits for the API server for 3 seconds", async () => {
  const idleFor = fakeInactivity(Socket.prototype);
  server.once("request", () => idleFor(2999));
  expect(await readStatefulSet(api, "slow")).toEqual({ spec: { replicas: 3 } });
  const read = readStatefulSet(api, "silent");
  await once(server, "request");
  idleFor(3000);
  await expect(read).rejects.toThrow("no response within 3000 ms");
});
