/** Tests the findings about lost leases and locks, and about exits. */
import { describe, expect, test } from "vitest";
import { singleKey } from "./keys.ts";
import { exitDefect } from "./process.ts";
import { Script, put } from "./testing/script.ts";

const [OLD, NEW, RIVAL] = ["694d7a1b2c3d4e01", "694d7a1b2c3d4e02", "694d7a1b2c3d4e00"];

/** Returns a client that has put a key and has renewed its lease twice. */
function registered(
  key = "services/orders/1",
  options: Parameters<Script["register"]>[2] = {},
): Script {
  const script = new Script();
  const { ttlSeconds = 10 } = options;
  script.register(key, OLD, options);
  script.renew(OLD, ttlSeconds);
  script.wait(Math.floor(ttlSeconds / 3));
  script.renew(OLD, ttlSeconds);
  return script;
}

describe("a registration", () => {
  test("is lost if its lease is revoked and the key does not return within 35 s", () => {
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

  test("is lost 35 s after the end of the fault during which it expired", () => {
    const script = registered();
    script.setFault("cut");
    script.wait(10);
    script.expire(OLD);
    script.wait(4);
    script.setFault();
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("is lost if the client gets a new lease but does not put the key again", () => {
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
  ])("is restored by %s", (_title, before, after, value) => {
    const script = registered(before, { value: "a" });
    script.revoke(OLD);
    script.wait(30);
    script.register(after, NEW, { value });
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("may be replaced before its old lease expires", () => {
    const script = registered(`orders/${OLD}`);
    script.setFault("cut");
    script.setFault();
    script.register(`orders/${NEW}`, NEW);
    script.expire(OLD);
    expect(script.concerns()).toEqual([]);
  });

  test("is lost if only its sibling is restored", () => {
    const script = registered("orders/http");
    script.write([put("orders/grpc", OLD)]);
    script.revoke(OLD);
    script.register("orders/http", NEW);
    script.wait(35);
    expect(script.findings().map(({ summary }) => summary)).toEqual([
      expect.stringContaining("orders/grpc"),
    ]);
  });

  test("is meant to end if its lease was never renewed, or is abandoned or revoked by the client", () => {
    const never = new Script();
    never.register("cache/a", OLD);
    never.revoke(OLD);
    const abandoned = registered();
    abandoned.wait(10);
    abandoned.expire(OLD);
    const revoked = registered();
    revoked.event({ kind: "lease-revoked", leaseId: OLD });
    for (const script of [never, abandoned, revoked]) expect(script.concerns()).toEqual([]);
  });

  test("is doubted if the client has let such a key expire on purpose before", () => {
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

  test("is not lost if another client has taken the key", () => {
    const script = registered();
    script.revoke(OLD);
    script.write([put("services/orders/1", RIVAL)], {}, "pid-8");
    expect(script.concerns()).toEqual([]);
  });

  test("with a long TTL gets time to notice the loss", () => {
    const script = registered("services/orders/1", { ttlSeconds: 90 });
    script.revoke(OLD);
    expect(script.kindsAfter(94)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("does not take the first quick renewals of a lease for its usual interval", () => {
    const script = new Script();
    script.register("services/orders/1", OLD, { ttlSeconds: 600 });
    script.renew(OLD, 600);
    script.renew(OLD, 600);
    script.revoke(OLD);
    expect(script.kindsAfter(200)).toEqual([]);
  });

  test("is noticed as revoked when it leaves the list of the leader that had listed it", () => {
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

  test("is not lost while the cluster rejects the client's attempts", () => {
    const script = registered();
    script.revoke(OLD);
    for (let second = 0; second < 40; second += 1) script.calls(1, "UNAVAILABLE", "LeaseGrant");
    expect(script.kindsAfter(30)).toEqual([]);
  });

  test("is inconclusive if the nodes omitted writes from their observations", () => {
    const script = registered();
    script.revoke(OLD);
    script.event({ kind: "omitted", eventClass: "write", count: 1 });
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("facts");
  });
});

describe("a lock", () => {
  const KEY = `locks/report/${OLD}`;

  function holder(): Script {
    const script = registered(KEY, { isLock: true });
    script.write([put("report")]);
    return script;
  }

  test("that is lost must be acquired again, which is in doubt if the client releases it", () => {
    const script = holder();
    script.revoke(OLD);
    expect(script.kindsAfter(35)).toEqual(["registration-lost"]);
    script.write([], { method: "delete" });
    expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
    script.register(`locks/report/${NEW}`, NEW, { isLock: true });
    expect(script.concerns()).toEqual([]);
  });

  test("that was released only because of an earlier failure must still be acquired again", () => {
    const script = holder();
    script.crash(3);
    script.event({ kind: "lease-revoked", leaseId: OLD });
    script.register(`locks/report/${NEW}`, NEW, { isLock: true });
    script.renew(NEW);
    script.revoke(NEW);
    expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
  });

  test("that was released once during startup is still awaited after its loss", () => {
    const script = new Script();
    script.register(`locks/report/${RIVAL}`, RIVAL, { isLock: true });
    script.event({ kind: "lease-revoked", leaseId: RIVAL });
    script.register(KEY, OLD, { isLock: true });
    script.renew(OLD);
    script.revoke(OLD);
    script.write([], { method: "delete" });
    expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
  });

  test("is not lost if the client tried to release it during an outage", () => {
    const script = holder();
    script.crash(3);
    script.calls(1, "UNAVAILABLE", "DeleteRange");
    script.expire(OLD);
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("intent");
  });

  test("is not lost by a waiter, which learns of the loss only when its turn comes", () => {
    const script = registered(KEY, { isLock: true });
    script.watch(singleKey(`locks/report/${RIVAL}`));
    script.revoke(OLD);
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("is not lost while the client may wait in the Lock service with a new lease", () => {
    const script = registered("other");
    script.event({ kind: "lease-granted", leaseId: RIVAL, ttlSeconds: 10 });
    script.event({ kind: "lock-acquired", key: `lock/${RIVAL}`, leaseId: RIVAL });
    script.renew(RIVAL);
    script.revoke(RIVAL);
    script.event({ kind: "lease-granted", leaseId: NEW, ttlSeconds: 10 });
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("whose lost session is used again and again is a finding", () => {
    const script = holder();
    script.write([{ ...put(KEY), deletes: true }], { method: "delete" });
    script.revoke(OLD);
    expect(script.kindsAfter(20)).toEqual([]);
    for (let second = 0; second < 15; second += 1) script.calls(1, "NOT_FOUND", "Txn");
    expect(script.kindsAfter(1)).toEqual(["registration-lost"]);
  });

  test("that is lost makes an unfenced write a warning", () => {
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

  test("that is lost allows fenced writes, compare-and-swap, cleanup, other keys and a new acquisition", () => {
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

  test("does not protect a key that the client has also written without it", () => {
    const script = new Script();
    script.write([put("report")]);
    script.register(KEY, OLD, { isLock: true });
    script.renew(OLD);
    script.write([put("report")]);
    script.revoke(OLD);
    script.write([put("report")]);
    expect(script.findings()).toEqual([]);
  });

  test("is not assumed for a registration that is put only if absent", () => {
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

  test("is a warning while the client's lease is safe", () => {
    expect(kindOfExit(2, false)).toBe("exited");
  });

  test("is valid once the lease is lost or about to expire", () => {
    expect(kindOfExit(2, true)).toBeUndefined();
    expect(kindOfExit(8, false)).toBeUndefined();
  });
});
