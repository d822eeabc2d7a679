/** Tests the findings about lost leases and locks, and about exits. */
import { describe, expect, test } from "vitest";
import { singleKey } from "./keys.ts";
import { exitDefect } from "./process.ts";
import { ScriptedCluster, put } from "./testing/script.ts";

const [OLD, NEW, RIVAL] = ["694d7a1b2c3d4e01", "694d7a1b2c3d4e02", "694d7a1b2c3d4e00"];

/** Returns a client that has put a key and has renewed its lease twice. */
function registered(
  key = "services/orders/1",
  options: Parameters<ScriptedCluster["register"]>[2] = {},
): ScriptedCluster {
  const script = new ScriptedCluster();
  const { ttlSeconds = 10 } = options;
  script.register(key, OLD, options);
  script.renew(OLD, ttlSeconds);
  script.wait(Math.floor(ttlSeconds / 3));
  script.renew(OLD, ttlSeconds);
  return script;
}

test("a lost lock gets the advice to stop the protected work, and only evidence that the client received", () => {
  const script = registered(`scheduler/${OLD}`, { isLock: true });
  script.revoke(OLD);
  script.calls(1, "NOT_FOUND", "LeaseKeepAlive");
  script.calls(1, "NOT_FOUND", "Put");
  expect(script.kindsAfter(35)).toEqual(["registration-lost"]);
  const { evidence, fix } = script.model.findingOf(script.findings()[0]!);
  expect(fix).toMatch(/stop the work.*campaign.*`Session.Done\(\)`/u);
  expect(evidence.slice(3)).toEqual([
    "The nodes rejected its Put calls with NOT_FOUND.",
    expect.stringContaining("another instance has taken over"),
  ]);
});

describe("a registration", () => {
  test("a key is reported as lost if its lease is revoked and it is not put again within 35 s", () => {
    const script = registered();
    script.renew(OLD, 0);
    script.revoke(OLD);
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
    const finding = script.model.findingOf(script.findings()[0]!);
    expect(finding.summary).toBe(
      "services/orders/1 lost its lease and was not registered again within 35 s",
    );
    expect(finding.evidence[1]).toBe("The lease was revoked, and a renewal told the program so.");
    expect(finding.fix).toContain("`KeepAlive` channel");
  });

  test("a key from an abandoned attempt to register again need not return", () => {
    const script = registered();
    script.revoke(OLD);
    // The client abandons this attempt, because the response to its put comes too late.
    script.register("services/orders/2", NEW);
    script.renew(NEW);
    script.wait(1);
    script.register("services/orders/3", RIVAL);
    script.renew(NEW, 0);
    script.expire(NEW);
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("two keys that the client renews side by side must both return", () => {
    const script = new ScriptedCluster();
    script.register("services/orders/1", OLD);
    script.register("services/orders/2", NEW);
    for (const leaseId of [OLD, NEW]) script.renew(leaseId);
    for (const leaseId of [OLD, NEW]) script.revoke(leaseId);
    script.register("services/orders/3", RIVAL);
    expect(script.kindsAfter(40)).toEqual(["registration-lost"]);
  });

  test("a key that expires during a fault is reported as lost 35 s after the fault ends", () => {
    const script = registered();
    script.setFault("cut");
    script.wait(10);
    script.expire(OLD);
    script.wait(4);
    script.setFault();
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("a key is reported as lost if the client gets a new lease but does not put the key again", () => {
    const script = registered();
    script.revoke(OLD);
    script.register("other/key", NEW);
    expect(script.kindsAfter(35)).toEqual(["registration-lost"]);
  });

  test.each([
    ["the same key", "services/orders/1", "services/orders/1", "b"],
    ["a key with the new lease id", `orders/${OLD}`, `orders/${NEW}`, "b"],
    ["a generated name in the middle", "nodes/3f2a-77/address", "nodes/9c1b-e0/address", "b"],
    ["another name with the same value", "orders-red", "orders-blue", "a"],
  ])("a lost key counts as restored by %s", (_title, before, after, value) => {
    const script = registered(before, { value: "a" });
    script.revoke(OLD);
    script.wait(30);
    script.register(after, NEW, { value });
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("a key that is replaced before its old lease expires is not reported", () => {
    const script = registered(`orders/${OLD}`);
    script.setFault("cut");
    script.setFault();
    script.register(`orders/${NEW}`, NEW);
    script.expire(OLD);
    expect(script.concerns()).toEqual([]);
  });

  test("a key is reported as lost if the client restores only another key of the same lease", () => {
    const script = registered("orders/http");
    script.write([put("orders/grpc", OLD)]);
    script.revoke(OLD);
    script.register("orders/http", NEW);
    script.wait(35);
    expect(script.findings().map(({ summary }) => summary)).toEqual([
      expect.stringContaining("orders/grpc"),
    ]);
  });

  test("a key is not reported if its lease was never renewed, or the client abandoned or revoked it", () => {
    const never = new ScriptedCluster();
    never.register("cache/a", OLD);
    never.revoke(OLD);
    const abandoned = registered();
    abandoned.wait(10);
    abandoned.expire(OLD);
    const revoked = registered();
    revoked.event({ kind: "lease-revoked", leaseId: OLD });
    for (const script of [never, abandoned, revoked]) expect(script.concerns()).toEqual([]);
  });

  test("a lost key is inconclusive if the client has deliberately let a similar key expire before", () => {
    const script = registered("jobs/1");
    script.wait(10);
    script.expire(OLD);
    script.wait(30);
    script.register("jobs/2", NEW);
    script.renew(NEW);
    script.revoke(NEW);
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("intent");
  });

  test("a lost key is not reported if another client has taken it", () => {
    const script = registered();
    script.revoke(OLD);
    script.write([put("services/orders/1", RIVAL)], {}, "pid-8");
    expect(script.concerns()).toEqual([]);
  });

  test("a key with a long TTL is reported as lost only after that TTL has passed", () => {
    const script = registered("services/orders/1", { ttlSeconds: 90 });
    script.revoke(OLD);
    expect(script.kindsAfter(94)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("the first quick renewals of a lease are not mistaken for its usual renewal interval", () => {
    const script = new ScriptedCluster();
    script.register("services/orders/1", OLD, { ttlSeconds: 600 });
    script.renew(OLD, 600);
    script.renew(OLD, 600);
    script.revoke(OLD);
    expect(script.kindsAfter(200)).toEqual([]);
  });

  test("a lease counts as revoked once it is missing from the full list of the leader that had listed it", () => {
    const script = registered();
    const list = { kind: "leases-changed", otherCount: 0, expired: [] } as const;
    const lease = { leaseId: OLD, ttlMs: 10_000, leftMs: 9000, keys: [], keyCount: 1 };
    script.emit(1, { ...list, leases: [lease] });
    script.emit(3, { ...list, leases: [] });
    script.emit(1, { ...list, leases: [], otherCount: 1 });
    expect(script.concerns()).toEqual([]);
    script.emit(1, { ...list, leases: [] });
    expect(script.concerns()).toHaveLength(1);
  });

  test("a lost key is not reported while the cluster rejects the client's attempts to restore it", () => {
    const script = registered();
    script.revoke(OLD);
    for (let second = 0; second < 40; second += 1) script.calls(1, "UNAVAILABLE", "LeaseGrant");
    expect(script.kindsAfter(30)).toEqual([]);
  });

  test("a lost key is inconclusive if the nodes omitted writes from their observations", () => {
    const script = registered();
    script.revoke(OLD);
    script.event({ kind: "omitted", eventClass: "write", count: 1 });
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("facts");
  });
});

describe("a lock", () => {
  const KEY = `locks/report/${OLD}`;

  function holder(): ScriptedCluster {
    const script = registered(KEY, { isLock: true });
    script.write([put("report")]);
    return script;
  }

  test("a lost lock that is not acquired again is reported, but is inconclusive if the client releases it", () => {
    const script = holder();
    script.revoke(OLD);
    expect(script.kindsAfter(35)).toEqual(["registration-lost"]);
    script.write([], { method: "delete" });
    expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
    script.register(`locks/report/${NEW}`, NEW, { isLock: true });
    expect(script.concerns()).toEqual([]);
  });

  test("a lost lock is reported even if the client released it once before, during a failure", () => {
    const script = holder();
    script.crash(3);
    script.event({ kind: "lease-revoked", leaseId: OLD });
    script.register(`locks/report/${NEW}`, NEW, { isLock: true });
    script.renew(NEW);
    script.revoke(NEW);
    expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
  });

  test("a lost lock remains a concern even if the client released it once during startup", () => {
    const script = new ScriptedCluster();
    script.register(`locks/report/${RIVAL}`, RIVAL, { isLock: true });
    script.event({ kind: "lease-revoked", leaseId: RIVAL });
    script.register(KEY, OLD, { isLock: true });
    script.renew(OLD);
    script.revoke(OLD);
    script.write([], { method: "delete" });
    expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
  });

  test("a lost lock is inconclusive if the client tried to release it during an outage", () => {
    const script = holder();
    script.crash(3);
    script.calls(1, "UNAVAILABLE", "DeleteRange");
    script.expire(OLD);
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("intent");
  });

  test("a waiter's lost key is not reported, because the waiter learns of the loss only at its turn", () => {
    const script = registered(KEY, { isLock: true });
    script.watch(singleKey(`locks/report/${RIVAL}`));
    script.revoke(OLD);
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("a lost lock is not reported while the client may be waiting in the Lock service with a new lease", () => {
    const script = registered("other");
    script.event({ kind: "lease-granted", leaseId: RIVAL, ttlSeconds: 10 });
    script.event({ kind: "lock-acquired", key: `lock/${RIVAL}`, leaseId: RIVAL });
    script.renew(RIVAL);
    script.revoke(RIVAL);
    script.event({ kind: "lease-granted", leaseId: NEW, ttlSeconds: 10 });
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("a client that keeps using its lost lease is reported", () => {
    const script = holder();
    script.write([{ ...put(KEY), deletes: true }], { method: "delete" });
    script.revoke(OLD);
    expect(script.kindsAfter(20)).toEqual([]);
    for (let second = 0; second < 15; second += 1) script.calls(1, "NOT_FOUND", "Txn");
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("an unfenced write after the client has lost its lock is reported", () => {
    const script = holder();
    script.revoke(OLD);
    script.write([put("report")]);
    expect(script.findings()).toMatchObject([
      {
        kind: "write-without-lock",
        summary: "report was written after the lock locks/report was lost",
      },
    ]);
  });

  test("after a lock is lost, fenced writes, compare-and-swap, deletes, other keys and reacquiring are allowed", () => {
    const script = holder();
    script.revoke(OLD);
    script.write([put("report")], { compared: [singleKey(KEY)] });
    script.write([put("report")], { compared: [singleKey("report")] });
    script.write([{ ...put("report"), deletes: true }]);
    script.write([put("status")]);
    script.write([put("status")]);
    script.register(`locks/report/${NEW}`, NEW, { isLock: true });
    script.write([put("report")]);
    expect(script.concerns()).toEqual([]);
  });

  test("a write after a lock is lost is not reported if the client has written that key without the lock before", () => {
    const script = new ScriptedCluster();
    script.write([put("report")]);
    script.register(KEY, OLD, { isLock: true });
    script.renew(OLD);
    script.write([put("report")]);
    script.revoke(OLD);
    script.write([put("report")]);
    expect(script.findings()).toEqual([]);
  });

  test("a registration that is put only if absent is not mistaken for a lock", () => {
    const script = registered("services/orders/1", { isLock: true });
    script.write([put("report")]);
    script.revoke(OLD);
    script.write([put("report")]);
    expect(script.findings()).toEqual([]);
  });
});

describe("an exit", () => {
  function kindOfExit(seconds: number, isRevoked: boolean): string | undefined {
    const script = registered();
    const faultAtUs = script.nowUs;
    if (isRevoked) script.revoke(OLD);
    script.wait(seconds);
    return exitDefect(script.model.leases, { cause: "exit code 1", atUs: script.nowUs, faultAtUs })
      ?.kind;
  }

  test("an exit is reported while the client's lease is not close to expiring", () => {
    expect(kindOfExit(2, false)).toBe("exited");
  });

  test("an exit is not reported once the client's lease is lost or about to expire", () => {
    expect(kindOfExit(2, true)).toBeUndefined();
    expect(kindOfExit(8, false)).toBeUndefined();
  });
});
