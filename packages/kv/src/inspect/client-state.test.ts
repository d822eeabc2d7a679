/** Tests how watches and leases are reported to observers. */
import { locksOf, type ObservationBody } from "@raftarium/observer";
import { expect, test } from "vitest";
import {
  Lessor,
  ClientStateReporter,
  WatchStream,
  bytesOf,
  createKv,
  encodeCommand,
  encodePut,
  runToCompletion,
} from "../index.ts";
import { Watches } from "../watch/watches.ts";

const CLIENT = { address: "10.0.0.7:5000", agent: "orders grpc-go/1.79" };

function setUp() {
  const machine = createKv();
  const lessor = new Lessor(() => machine.leases());
  const watches = new Watches(machine.store, (steps) => runToCompletion(steps));
  const streams = new Set<WatchStream>();
  const sent: ObservationBody[] = [];
  const viewers = { observing: true, viewsSent: 1 };
  let nowMs = 0;
  const reporter = new ClientStateReporter({
    machine,
    lessor,
    streams,
    node: { basicStatus: () => ({ role: "leader" }), observe: (body) => void sent.push(body) },
    observing: () => viewers.observing,
    viewsSent: () => viewers.viewsSent,
  });
  return {
    viewers,
    lessor,
    reporter,
    streams,
    apply: (command: Uint8Array) => {
      machine.apply(command, 1);
      watches.advance();
    },
    watch: (key: string, client = CLIENT) => {
      const sender = {
        begin: () => ({ length: 0, add: () => undefined }),
        send: () => undefined,
        sendEvents: () => undefined,
      };
      const stream = new WatchStream(watches, sender, client);
      stream.create({ key: bytesOf(key), rangeEnd: bytesOf(`${key.slice(0, -1)}0`) });
      streams.add(stream);
      return stream;
    },
    /** Advances cluster time, polls, and returns the new observations. */
    after: (ms: number): ObservationBody[] => {
      nowMs += ms;
      lessor.collectExpired(nowMs, 1);
      reporter.poll();
      return sent.splice(0);
    },
  };
}

const lock = (lease: bigint, key: string) =>
  encodeCommand({ kind: "put", key: bytesOf(key), value: bytesOf("pg1"), lease });

test("the reporter asks to be polled again while a stream or a lease exists", () => {
  const { reporter, streams, watch, apply } = setUp();
  expect(reporter.poll()).toBe(false);
  const stream = watch("order/");
  expect(reporter.poll()).toBe(true);
  streams.delete(stream);
  expect(reporter.poll()).toBe(false);
  apply(encodeCommand({ kind: "lease-grant", id: 7n, ttl: 5 }));
  expect(reporter.poll()).toBe(true);
  apply(encodeCommand({ kind: "lease-revoke", id: 7n }));
  expect(reporter.poll()).toBe(false);
});

test("watches and their events are reported once, grouped by client", () => {
  const { viewers, watch, apply, after } = setUp();
  const stream = watch("order/");
  watch("bill/");
  const watchers = [{ client: CLIENT, ranges: ["order/*", "bill/*"], count: 2 }];
  const all = { kind: "watchers-changed", watchers, otherCount: 0 };
  expect(after(100)).toEqual([all]);
  expect(after(100)).toEqual([]);
  apply(encodePut(bytesOf("order/1"), bytesOf("new")));
  apply(encodePut(bytesOf("order/1"), bytesOf("paid")));
  apply(encodePut(bytesOf("other"), bytesOf("1")));
  const notified = {
    kind: "watcher-notified",
    client: CLIENT,
    count: 2,
    description: "order/1=paid",
  };
  expect(after(100)).toEqual([notified]);
  viewers.observing = false;
  expect(after(100)).toEqual([]);
  expect(stream.sent).toBeNull();
  Object.assign(viewers, { observing: true, viewsSent: 2 });
  expect(after(100)).toEqual([all]);
  for (let port = 0; port < 1000; port += 1) {
    watch("other/", { ...CLIENT, address: `10.0.0.8:${port}` });
  }
  const [many] = after(100);
  expect(many).toMatchObject({ otherCount: 969 });
});

test("a lease is reported when it changes, is renewed or expires", () => {
  const { lessor, apply, after } = setUp();
  expect(after(100)).toEqual([]);
  apply(encodeCommand({ kind: "lease-grant", id: 0xabcn, ttl: 10 }));
  lessor.heldBy(0xabcn, CLIENT);
  const lease = { leaseId: "abc", ttlMs: 10_000, leftMs: 10_000, client: CLIENT };
  const changed = { kind: "leases-changed", otherCount: 0, expired: [] };
  expect(after(100)).toEqual([{ ...changed, leases: [{ ...lease, keys: [], keyCount: 0 }] }]);
  apply(lock(0xabcn, "db/leader/abc"));
  const keys = [{ key: "db/leader/abc", value: "pg1", revision: 2 }];
  const held = { ...lease, keys, keyCount: 1 };
  expect(after(1000)).toEqual([{ ...changed, leases: [{ ...held, leftMs: 9000 }] }]);
  expect(after(500)).toEqual([]);
  lessor.renew(0xabcn);
  expect(after(100)).toEqual([{ ...changed, leases: [{ ...held, leftMs: 9900 }] }]);
  expect(after(11_000)).toEqual([]);
  apply(encodeCommand({ kind: "lease-revoke", id: 0xabcn }));
  expect(after(100)).toEqual([{ ...changed, leases: [], expired: ["abc"] }]);
});

test("leases that hold or wait for a lock are reported first when the list is truncated", () => {
  const { apply, after } = setUp();
  for (let id = 1n; id <= 40n; id += 1n) {
    apply(encodeCommand({ kind: "lease-grant", id, ttl: 10 }));
  }
  apply(lock(40n, "db/leader/28"));
  const [sent] = after(100);
  if (sent?.kind !== "leases-changed") throw new Error("expected the leases");
  expect(sent.leases.slice(0, 2).map(({ leaseId }) => leaseId)).toEqual(["28", "1"]);
  expect([sent.leases.length, sent.otherCount]).toEqual([32, 8]);
});

test("a lease with a negative id is reported, and so is its expiry", () => {
  const { apply, after } = setUp();
  apply(encodeCommand({ kind: "lease-grant", id: -0xabcn, ttl: 10 }));
  expect(after(100)).toMatchObject([{ leases: [{ leaseId: "-abc" }] }]);
  after(11_000);
  apply(encodeCommand({ kind: "lease-revoke", id: -0xabcn }));
  expect(after(100)).toMatchObject([{ leases: [], expired: ["-abc"] }]);
});

test("contenders are grouped by the whole name of their lock, however long it is", () => {
  const { apply, after } = setUp();
  for (const [id, name] of [
    [1n, "a"],
    [0x222n, "a"],
    [3n, "b"],
  ] as const) {
    const key = bytesOf(`${"x".repeat(70)}${name}${"x".repeat(70)}/${id.toString(16)}`);
    apply(encodeCommand({ kind: "lease-grant", id, ttl: 10 }));
    apply(encodeCommand({ kind: "put", key, value: bytesOf(""), lease: id }));
  }
  const { leases } = after(100).find((body) => body.kind === "leases-changed")!;
  expect(locksOf(leases).map(({ positions }) => positions.length)).toEqual([2, 1]);
});
