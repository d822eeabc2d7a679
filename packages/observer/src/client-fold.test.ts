/** Tests the folding of client events, names and faults into the cluster view. */
import { expect, test } from "vitest";
import type { ClientEvent } from "./client-observation.ts";
import { clusterOf, killed, type ObservationSpec } from "./testing/index.ts";

const did = (nodeId: number, event: ClientEvent, clientId = "pid-1"): ObservationSpec => [
  nodeId,
  { kind: "client-event", clientId, event },
];
const client = { id: "pid-1", host: "127.0.0.1", agent: "grpc-go", pid: 1, command: "orders" };
const ref = { streamId: 1, watchId: "0" };
const created = {
  kind: "watch-created",
  ...ref,
  range: { key: "a", rangeEnd: "" },
  startRevision: 0,
  headerRevision: 7,
  noPut: false,
  noDelete: false,
  requireLeader: true,
} as const;
const calls: ClientEvent = {
  kind: "calls",
  durationUs: 1_000_000,
  okCount: 2,
  rejected: [{ method: "Put", code: "UNAVAILABLE", count: 3 }],
};

test("a node's crash removes a client's connections and watches on it, and call counts are summed over nodes", () => {
  const view = clusterOf(3, [
    ...[1, 2].flatMap((nodeId) => [
      did(nodeId, { kind: "connected", address: `127.0.0.1:${nodeId}`, client }),
      did(nodeId, created),
      did(nodeId, calls),
    ]),
    did(1, { kind: "watch-sent", ...ref, revision: 9, eventCount: 1 }),
    [1, killed],
  ]);
  expect(view.clients).toMatchObject([
    {
      ...client,
      connections: [{ nodeId: 2 }],
      watches: [{ nodeId: 2, revision: 7 }],
      okCount: 4,
      rejected: [{ method: "Put", count: 6 }],
    },
  ]);
});

test("short-lived clients do not displace a client that has a fault", () => {
  const view = clusterOf(3, [
    [
      0,
      { kind: "client-settings-changed", clients: [{ clientId: "pid-1", name: "", fault: "cut" }] },
    ],
    ...Array.from({ length: 200 }, (_, at) => did(1, calls, `pid-${at + 2}`)),
  ]);
  expect(view.clients).toHaveLength(9);
  expect(view.clients?.[0]).toMatchObject({ id: "pid-1", fault: "cut" });
  expect(view.clients?.at(-1)?.id).toBe("pid-201");
});
