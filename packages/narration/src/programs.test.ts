/**
 * Tests how client programs are identified by user agent, and how their locks and watches are
 * described.
 */
import { createFold, type ObservationBody } from "@raftarium/observer";
import { createObservationStamper } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { describeLocks } from "./describe-programs.ts";
import { describeObservation } from "./describe.ts";
import { spansToText } from "./spans.ts";
import { programName, programsOf } from "./programs.ts";

const GO = { address: "127.0.0.1:40000", agent: "grpc-go/1.79.1" };
const ORDERS = { address: "127.0.0.1:40001", agent: "orders grpc-go/1.79.1" };

function lease(leaseId: string, key: string, revision: number, client = GO) {
  const keys = [{ key: `${key}/${leaseId}`, value: "", revision }];
  return { leaseId, ttlMs: 10_000, leftMs: 9000, client, keys, keyCount: 1 };
}

/**
 * Applies the observations to a cluster view, and returns their descriptions together with the
 * final view.
 */
function describeAll(bodies: readonly ObservationBody[]) {
  const folding = createFold();
  const emit = createObservationStamper();
  const lines = bodies.flatMap((body) => {
    const observation = emit(1, body);
    const event = describeObservation(observation, folding.snapshot());
    folding.apply(observation);
    return event === null ? [] : [spansToText(event.words({ many: false, count: 1 }))];
  });
  return { lines, view: folding.snapshot() };
}

test("programName uses the name at the start of a user agent, or else the library's language", () => {
  const names = ["orders grpc-go/1.79.1", "grpc-node-js/1.14.0", "Patroni/4.1 Python/3.13", ""];
  expect(names.map((agent) => programName({ address: "", agent }))).toEqual([
    { name: "orders", language: "Go", isNamed: true },
    { name: "A Node.js program", language: "", isNamed: false },
    { name: "Patroni", language: "Python", isNamed: true },
    { name: "A program", language: "", isNamed: false },
  ]);
});

const clients = ["etcdctl", "etcdctl", "backup", "node"].map((command, pid) => ({
  id: `pid-${pid}`,
  host: "127.0.0.1",
  pid,
  command,
  name: "",
  okCount: 1,
  lastSeenUs: 0,
  agent: command === "node" ? "raft-client" : GO.agent,
  connections: [],
  watches: [],
  leaseIds: [],
  rejected: [],
}));

test("a lock's handover names the processes of one executable by their pids", () => {
  const [first, second] = ["aa11", "bb22"].map((leaseId, pid) => {
    const client = { ...GO, id: `pid-${pid}` };
    return lease(leaseId, "db", pid, client);
  });
  const report = { kind: "leases-changed", otherCount: 0, expired: [] } as const;
  const view = { ...describeAll([{ ...report, leases: [first!, second!] }]).view, clients };
  expect(spansToText(describeLocks(view, { ...report, leases: [second!] })[0]!.words)).toBe(
    "etcdctl (pid 0) released the lock db: etcdctl (pid 1) holds it now",
  );
});

test("one-off commands are named after their executables, and their runs share a row", () => {
  const requests = clients.map(({ id, agent }): ObservationBody => {
    const client = { ...GO, id, agent };
    return { kind: "request-started", requestId: id, description: "k=v", write: true, client };
  });
  const programs = programsOf({ ...describeAll(requests).view, clients });
  expect(programs.map(({ name }) => name)).toEqual(["etcdctl", "backup", "raftarium client"]);
});

test("the feed describes a lock being acquired, awaited, lost by lease expiry and released", () => {
  const leases = (expired: readonly string[], ...all: readonly ReturnType<typeof lease>[]) =>
    ({ kind: "leases-changed", leases: all, otherCount: 0, expired }) as const;
  const [first, second] = [lease("aa11", "db", 3, ORDERS), lease("bb22", "db", 5)];
  const { lines } = describeAll([
    leases([], first),
    leases([], first, second),
    leases([], { ...first, leftMs: 10_000 }, second),
    leases(["aa11"], second),
    leases([]),
  ]);
  expect(lines).toEqual([
    "orders acquired the lock db",
    "A Go program (lease …bb22) waits for the lock db, behind orders",
    "The lease of orders expired, which released the lock db: " +
      "A Go program (lease …bb22) holds it now",
    "A Go program (lease …bb22) released the lock db",
  ]);
});

test("a program's requests and watches exclude lease renewals and watches on lock keys", () => {
  const started = (requestId: string, description: string, client = ORDERS) =>
    ({ kind: "request-started", requestId, description, write: true, client }) as const;
  const watcher = (client: typeof GO, range: string) => ({ client, ranges: [range], count: 1 });
  const { lines, view } = describeAll([
    { kind: "leases-changed", leases: [lease("aa11", "db", 3)], otherCount: 0, expired: [] },
    started("1", "order/1=new"),
    {
      ...started("2", "renew lease aa11", GO),
      intent: { writes: [], conditional: false, leaseId: "aa11" },
    },
    {
      kind: "watchers-changed",
      watchers: [watcher(ORDERS, "bill/*"), watcher(GO, "db/aa11")],
      otherCount: 0,
    },
    { kind: "watcher-notified", client: ORDERS, count: 2, description: "bill/7=paid" },
  ]);
  expect(lines.slice(1)).toEqual([
    "orders asked node 1: order/1=new",
    "orders watches bill/*, at node 1",
    "orders received bill/7=paid and 1 more",
  ]);
  expect(programsOf(view)).toMatchObject([
    { name: "orders", count: 1, requests: [{ requestId: "1" }], lastEvent: { count: 2 } },
  ]);
});
