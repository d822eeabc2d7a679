/** Tests the rows of the clients that the nodes have identified. */
import type { ClientEvent, ClientSettings } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { clientRowsOf, hasOtherClients } from "./rows.ts";

const AGENT = "grpc-go/1.79.1";

function reported(pid: number, event: ClientEvent) {
  return [1, { kind: "client-event", clientId: `pid-${pid}`, event }] as const;
}

/** Returns the observations of a process that connects and sends its latest of `okCount` calls. */
function calling(pid: number, command: string, okCount: number) {
  const identity = { id: `pid-${pid}`, host: "127.0.0.1", agent: AGENT, pid, command };
  const address = `127.0.0.1:${pid}`;
  const client = { id: identity.id, address, agent: AGENT };
  const request = { requestId: String(pid), description: "k=v", write: true, client };
  return [
    reported(pid, { kind: "connected", address, client: identity }),
    reported(pid, { kind: "calls", durationUs: 1, okCount, rejected: [] }),
    [1, { kind: "request-started", ...request }],
  ] as const;
}

function programRows(...observations: NonNullable<Parameters<typeof clusterOf>[1]>) {
  const view = clusterOf(3, observations);
  return clientRowsOf(view, view.timeUs).rows.slice(1);
}

test("long-lived processes with one user agent have a row each, and one-off commands share one", () => {
  const rows = programRows(
    ...calling(1, "orders", 9),
    ...calling(2, "orders", 9),
    ...calling(3, "etcdctl", 1),
    ...calling(4, "etcdctl", 1),
  );
  expect(rows).toMatchObject([
    { clientId: "pid-1", name: "orders", note: "pid 1" },
    { clientId: "pid-2", name: "orders", note: "pid 2" },
    { clientId: "pid-4", name: "etcdctl ×2" },
  ]);
});

test("the row of a lock's holder has its pid, because several processes may have its name", () => {
  const client = { id: "pid-3", address: "127.0.0.1:3", agent: AGENT };
  const keys = [{ key: "job/1a", value: "", revision: 2 }];
  const lease = { leaseId: "1a", ttlMs: 60_000, leftMs: 60_000, client, keys, keyCount: 1 };
  const leased = { kind: "leases-changed", leases: [lease], otherCount: 0, expired: [] } as const;
  expect(programRows(calling(3, "etcdctl", 1)[0], [1, leased])).toMatchObject([
    { name: "etcdctl has the lock", note: "pid 3" },
  ]);
  // The pid moves to the title if it would overlap a longer name.
  expect(programRows(calling(3, "order-service", 1)[0], [1, leased])).toMatchObject([
    { name: "order-service has the lock", note: "", title: "Lock job, held by pid 3" },
  ]);
});

test("a client with a fault has a row that shows it, even without any activity", () => {
  const clients: ClientSettings[] = [
    { clientId: "pid-1", name: "a name that is far too long for a row", fault: "cut" },
    { clientId: "pid-2", name: "cache", fault: "lose-response" },
  ];
  expect(programRows([0, { kind: "client-settings-changed", clients }])).toMatchObject([
    { name: expect.stringMatching(/^a name.{9}…$/u), alert: "cut off", isBlocked: true },
    { name: "cache", alert: "will lose a response", isBlocked: false },
  ]);
});

test("a client that made few calls keeps its row after an outage", () => {
  const [connected] = calling(1, "orders", 1);
  const reset = reported(1, { kind: "disconnected", address: "127.0.0.1:1", byGate: true });
  expect(programRows(connected)).toEqual([]);
  expect(programRows(connected, reset, connected)).toMatchObject([
    { clientId: "pid-1", state: "connected to node 1" },
  ]);
});

test.each([
  [[3, 3], "2 requests waiting at node 3"],
  [[1, 3, 3], "3 requests waiting"],
])("a row names a node only if all of its requests wait there: %j", (nodeIds, state) => {
  const put = { kind: "request-started", description: "k=v", write: true } as const;
  const puts = nodeIds.map((nodeId, at) => [nodeId, { ...put, requestId: `${at}` }] as const);
  expect(programRows(...puts)).toMatchObject([{ state }]);
});

test("the load's requests belong to its row, and other anonymous requests do not", () => {
  const load = { requestsPerSecond: 10, answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
  const namesAfter = (description: string) =>
    programRows(
      [0, { kind: "load-changed", load }],
      [1, { kind: "request-started", requestId: "1", description, write: true }],
    ).map(({ name }) => name);
  expect(namesAfter("load-3=23")).toEqual(["Load"]);
  expect(namesAfter("fruit=pear")).toEqual(["Other clients", "Load"]);
});

test.each([
  ["load-3=23", false],
  ["fruit=pear", true],
])("under load, the request %s brings the column of clients: %s", (description, expected) => {
  const load = { requestsPerSecond: 10, answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
  const view = clusterOf(3, [
    [0, { kind: "load-changed", load }],
    [1, { kind: "request-started", requestId: "1", description, write: true }],
  ]);
  expect(hasOtherClients(view)).toBe(expected);
});

test.each([
  [{ txnSucceeded: true }, "committed"],
  [{ txnSucceeded: false }, "condition false"],
  [{}, "answered"],
])("the row of a transaction with the result %j says: %s", (result, status) => {
  const [requestId, intent] = ["1", { writes: [], conditional: true }];
  const response = { requestId, outcome: "ok", detail: "", durationUs: 1, ...result } as const;
  const [row] = programRows(
    [1, { kind: "request-started", requestId, description: "txn", write: true, intent }],
    [1, { kind: "request-finished", ...response }],
  );
  expect(row?.state.split(": ").at(-1)).toBe(status);
});
