/** Tests the client list and the animation of client requests. */
import { createHeldReport, type ClusterView } from "@raftarium/observer";
import { clusterOf, cut, links } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { dotBox, overlapArea } from "../boxes.ts";
import { lineBox, pointAt, sceneOf } from "../index.ts";
import { fractionEnteringCircle } from "../lanes.ts";
import { clientsOf } from "./column.ts";

const SIZE = { width: 900, height: 560 };
const OPTIONS = { expectedFlightUs: 100_000, marksMax: 100 };
const STARTED = { kind: "request-started", requestId: "page-1", write: true } as const;

test("a forwarded request stops at a cut link unless the leader has already proposed it", () => {
  const asked = [1, { ...STARTED, description: "put" }, 1] as const;
  const requestId = "page-1";
  const forwarded = [1, { kind: "request-forwarded", requestId, leaderId: 2 }, 2] as const;
  const isCut = [0, links(cut(1, 2), cut(2, 1)), 3] as const;
  const proposed = [2, { kind: "request-proposed", requestId, index: 1, term: 1 }, 4] as const;
  const onwardOf = (view: ClusterView) =>
    sceneOf(view, 5_000_000, SIZE, OPTIONS).clientMotion.requests[0]?.on;
  expect(onwardOf(clusterOf(3, [asked, forwarded]))).toBe(1);
  expect(onwardOf(clusterOf(3, [asked, forwarded, isCut]))).toBeCloseTo(0.5);
  expect(onwardOf(clusterOf(3, [asked, forwarded, isCut, proposed]))).toBe(1);
});

test("a forwarded request crosses a delayed link in cluster time, and does not arrive early", () => {
  const requestId = "page-1";
  const sites = { groups: [{ nodeIds: [1] }, { nodeIds: [2, 3] }], roundTripMs: 80 };
  const speed = { kind: "speed-changed", speed: 0.01, frozen: false } as const;
  const events = [
    [0, { kind: "sites-changed", sites }, 1],
    [0, speed, 1],
    [1, { ...STARTED, description: "put" }, 1],
    [1, { kind: "request-forwarded", requestId, leaderId: 2 }, 1],
    [0, { ...speed, frozen: true }, 2_000_000],
    [0, speed, 10_000_000],
    [2, { kind: "request-proposed", requestId, index: 1, term: 1 }, 13_000_000],
  ] as const;
  const progressAt = (seconds: number): number | undefined => {
    const view = clusterOf(
      3,
      events.filter((event) => event[2] <= seconds * 1e6),
    );
    return sceneOf(view, seconds * 1e6, SIZE, OPTIONS).clientMotion.requests[0]?.on;
  };
  expect([1, 9, 11, 12.5, 13].map((seconds) => progressAt(seconds)?.toFixed(2)).join(" ")).toBe(
    "0.25 0.50 0.75 0.90 1.00",
  );
});

test("steps move each forwarded request as far as its pending event has counted down", () => {
  const sites = { groups: [{ nodeIds: [1] }, { nodeIds: [2, 3] }], roundTripMs: 80 };
  const forward = (requestId: string) =>
    [
      [1, { ...STARTED, requestId, description: "put" }, 1],
      [1, { kind: "request-forwarded", requestId, leaderId: 2 }, 1],
    ] as const;
  const progressWith = (...leftMs: readonly number[]): string[] => {
    const delayed = leftMs.map(
      (ms, id) => ({ id, kind: "request", source: 1, leftUs: ms * 1000 }) as const,
    );
    const view = clusterOf(3, [
      [0, { kind: "sites-changed", sites }, 1],
      [0, { kind: "speed-changed", speed: 1, frozen: true }, 1],
      ...forward("page-1"),
      ...forward("page-2"),
      [2, createHeldReport(null, delayed), 2],
    ]);
    const { requests } = sceneOf(view, 5_000_000, SIZE, OPTIONS).clientMotion;
    return requests.map(({ key, on }) => `${key} ${on.toFixed(2)}`).toSorted();
  };
  expect(progressWith(40, 40)).toEqual(["page-1 0.00", "page-2 0.00"]);
  expect(progressWith(10, 30)).toEqual(["page-1 0.75", "page-2 0.25"]);
});

test("a request's status follows its text even if the text is right-to-left and truncated", () => {
  const description = `put \u2068${"שלום ".repeat(8)}שלום\u2069 = 1`;
  const view = clusterOf(3, [[1, { ...STARTED, requestId: "1", description }]]);
  const { layout } = sceneOf(view, view.timeUs, SIZE, OPTIONS).stage;
  const [, row] = clientsOf(view, view.timeUs, layout).rows;
  expect(row?.state).toMatch(/^put \u2068[\u0590-\u05ff ]+\u2069…: waiting at node 1$/);
});

test("the route of a client request to any node does not cross another node", () => {
  for (const size of [
    SIZE,
    { width: 390, height: 440 },
    { width: 947, height: 434 },
    { width: 1066, height: 570 },
    { width: 1400, height: 760 },
  ]) {
    for (const count of [3, 5, 7, 9]) {
      for (let nodeId = 1; nodeId <= count; nodeId += 1) {
        const view = clusterOf(count, [[nodeId, { ...STARTED, description: "put" }]]);
        const { stage, clientMotion } = sceneOf(view, view.timeUs, size, OPTIONS);
        const [mark] = clientMotion.requests;
        for (const place of stage.layout.positions.values()) {
          if (place.nodeId === nodeId) continue;
          const met = fractionEnteringCircle(mark!.route, place, stage.layout.timerRadius);
          expect(met, `to ${nodeId} of ${count} by ${place.nodeId}, ${size.width}`).toBeNull();
        }
      }
    }
  }
});

test("the route of a request to one of five nodes crosses no caption", () => {
  const mark = { wordings: ["committed, stored on 5 nodes"] } as const;
  const outcomes = [1, 2, 3, 4, 5].map((nodeId) => ({ nodeId, mark }));
  for (const { nodeId } of outcomes) {
    const view = clusterOf(5, [[nodeId, { ...STARTED, description: "put" }]]);
    const { stage, clientMotion } = sceneOf(
      view,
      view.timeUs,
      { width: 947, height: 410 },
      OPTIONS,
      outcomes,
    );
    const dots = Array.from({ length: 200 }, (_, at) =>
      dotBox(pointAt(clientMotion.requests[0]!.route, at / 200)),
    );
    const lines = stage.nodes.flatMap(({ caption = [] }) => caption);
    expect(lines.filter((line) => dots.some((dot) => overlapArea(dot, lineBox(line)) > 0))).toEqual(
      [],
    );
  }
});

test.each([
  ["the web UI's put", "page-1", "put", 1, false],
  ["the start of a session", "1", "open a session", 1, false],
  ["a membership change", "1", "promote 3", 1, false],
  ["another client's put", "1", "put", 20, true],
  ["another client's put", "1", "put", 40, false],
])(
  "after %s (%s, %s) %d s ago, the client list is shown: %s",
  (_, requestId, description, seconds, isShown) => {
    const view = clusterOf(3, [
      [1, { ...STARTED, requestId, description }, 1],
      [1, { kind: "request-finished", requestId, outcome: "ok", detail: "", durationUs: 1 }, 2],
      [0, links(), seconds * 1e6],
    ]);
    const { stage, clients } = sceneOf(view, view.timeUs, SIZE, OPTIONS);
    expect(clients.title !== null).toBe(isShown);
    expect(stage.layout.center.x > SIZE.width / 2).toBe(isShown);
  },
);

test("leases that are too many to list are shown as a count", () => {
  const many = { kind: "leases-changed", leases: [], otherCount: 8, expired: [] } as const;
  const view = clusterOf(3, [[1, many]]);
  const { stage } = sceneOf(view, view.timeUs, SIZE, OPTIONS);
  const names = clientsOf(view, view.timeUs, stage.layout).rows.map(({ name }) => name);
  expect(names).toEqual(["This page", "8 more leases"]);
});

test("a lock holder is not listed again among the idle clients", () => {
  const client = { agent: "backup grpc-go/1.79.1", address: "127.0.0.1:50001" };
  const key = { key: "db/leader/1a", value: "", revision: 2 };
  const lease = { leaseId: "1a", ttlMs: 60_000, leftMs: 60_000, client, keys: [key], keyCount: 1 };
  const leased = { kind: "leases-changed", leases: [lease], otherCount: 0, expired: [] } as const;
  const asked = { kind: "request-started", requestId: "1", write: false, client } as const;
  const response = { outcome: "ok", detail: "", durationUs: 1 } as const;
  const view = clusterOf(3, [
    [1, { ...asked, description: "get a" }, 1],
    [1, { kind: "request-finished", requestId: "1", ...response }, 2],
    [1, leased, 3],
  ]);
  const { stage } = sceneOf(view, 10_000_000, SIZE, OPTIONS);
  const names = clientsOf(view, 10_000_000, stage.layout).rows.map(({ name }) => name);
  expect(names).toEqual(["This page", "backup has the lock"]);
  const narrow = sceneOf(view, 10_000_000, { width: 305, height: 440 }, OPTIONS);
  expect(narrow.clients).toMatchObject({ title: { text: "backup has the lock" }, rows: [] });
});

test.each([
  ["get db/1a", []],
  ["get db/*", []],
  ["get other/*", ["backup"]],
])(
  "a lock holder that sends %s is counted once, and has the further rows %j",
  (description, more) => {
    const client = { agent: "backup grpc-go/1.79.1", address: "127.0.0.1:50001" };
    const key = { key: "db/1a", value: "", revision: 2 };
    const lease = {
      leaseId: "1a",
      ttlMs: 60_000,
      leftMs: 60_000,
      client,
      keys: [key],
      keyCount: 1,
    };
    const leased = { kind: "leases-changed", leases: [lease], otherCount: 0, expired: [] } as const;
    const asked = { kind: "request-started", requestId: "1", write: false, client } as const;
    const view = clusterOf(3, [
      [1, leased, 1],
      [1, { ...asked, description }, 2],
    ]);
    const { stage, clientMotion } = sceneOf(view, 3, SIZE, OPTIONS);
    const { rows, title } = clientsOf(view, 3, stage.layout);
    expect(title?.count).toBe("2");
    expect(rows.map(({ name }) => name)).toEqual(["This page", "backup has the lock", ...more]);
    expect(clientMotion.requests[0]?.route.from.y).toBe(rows.at(-1)?.y);
  },
);

test("the row for unidentified clients disappears a few seconds after their last response", () => {
  const asked = { kind: "request-started", requestId: "1", write: true } as const;
  const response = { requestId: "1", outcome: "ok", detail: "", durationUs: 1 } as const;
  const view = clusterOf(3, [
    [1, { ...asked, description: "put" }, 1],
    [1, { kind: "request-finished", ...response }, 2],
  ]);
  const namesAt = (timeUs: number) => {
    const { stage } = sceneOf(view, timeUs, SIZE, OPTIONS);
    return clientsOf(view, timeUs, stage.layout).rows.map(({ name }) => name);
  };
  expect(namesAt(1_000_000)).toEqual(["This page", "Other clients"]);
  expect(namesAt(10_000_000)).toEqual(["This page"]);
});

test("a program that keeps a lease without keys alive has a row of its own", () => {
  const client = { agent: "grpc-go/1.79.1", address: "127.0.0.1:5000" };
  const lease = {
    leaseId: "3c94e273",
    ttlMs: 10_000,
    leftMs: 10_000,
    client,
    keys: [],
    keyCount: 0,
  };
  const changed = { kind: "leases-changed", leases: [lease], otherCount: 0, expired: [] } as const;
  const view = clusterOf(3, [[1, changed]]);
  const { layout } = sceneOf(view, view.timeUs, SIZE, OPTIONS).stage;
  expect(clientsOf(view, view.timeUs, layout).rows[1]).toMatchObject({
    name: "A Go program",
    state: "lease …e273, 10 s left",
  });
});

test.each([3, 5, 6, 7, 9])("the page's line to each of %i nodes has a label", (count) => {
  for (let nodeId = 1; nodeId <= count; nodeId += 1) {
    const view = clusterOf(count, [[nodeId, { ...STARTED, description: "put" }]]);
    const { clientMotion } = sceneOf(view, view.timeUs, { width: 947, height: 399 }, OPTIONS);
    expect(clientMotion.requests[0]!.labelAt, `node ${nodeId}`).toBeDefined();
  }
});
