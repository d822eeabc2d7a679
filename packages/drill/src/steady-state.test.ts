/** Tests that a client must return to its steady state after a failure, and stay there. */
import { describe, expect, test } from "vitest";
import { singleKey } from "./keys.ts";
import { CONFIG_RANGE, ScriptedCluster, put } from "./testing/script.ts";

const [OLD, NEW, RIVAL] = ["694d7a1b2c3d4e01", "694d7a1b2c3d4e02", "694d7a1b2c3d4e00"];
const KEY = "services/orders/1";

function renewFor(script: ScriptedCluster, leaseId: string, seconds: number): void {
  for (let second = 0; second < seconds; second += 2) {
    script.wait(2);
    script.renew(leaseId);
  }
}

function registered(key = KEY, isLock = false): ScriptedCluster {
  const script = new ScriptedCluster();
  script.register(key, OLD, { isLock });
  renewFor(script, OLD, 4);
  return script;
}

function fail(script: ScriptedCluster, seconds = 4): void {
  script.setFault("refuse");
  script.wait(seconds);
  script.setFault();
}

describe("a registered key", () => {
  test.each([
    [
      "revokes its lease",
      (script: ScriptedCluster) => script.event({ kind: "lease-revoked", leaseId: OLD }),
    ],
    ["deletes it", (script: ScriptedCluster) => script.write([{ ...put(KEY), deletes: true }])],
  ])(
    "a key must be put again if the client %s before recovering from a failure, but not afterward",
    (_title, end) => {
      for (const hasRecovered of [false, true]) {
        const script = registered();
        fail(script);
        if (hasRecovered) renewFor(script, OLD, 4);
        else script.wait(4);
        end(script);
        expect(script.kindsAfter(40)).toEqual(hasRecovered ? [] : ["registration-lost"]);
      }
    },
  );

  test("a key that a healthy client revokes is not reported, even if the leader's lease list shows that first", () => {
    const script = registered();
    script.revoke(OLD);
    script.event({ kind: "lease-revoked", leaseId: OLD });
    expect(script.concerns()).toEqual([]);
  });

  function restored(): ScriptedCluster {
    const script = registered();
    script.revoke(OLD);
    script.register(KEY, NEW);
    return script;
  }

  test("a restored key is confirmed only once it has outlived its TTL", () => {
    const script = restored();
    const sinceUs = script.nowUs;
    renewFor(script, NEW, 10);
    expect(script.model.unconfirmed(sinceUs)).toBe(`${KEY} to last for its TTL`);
    script.wait(1);
    expect(script.model.unconfirmed(sinceUs)).toBeNull();
  });

  test.each([0, 2])(
    "a restored key is reported as lost if its new lease is renewed for only %i s",
    (seconds) => {
      const script = restored();
      renewFor(script, NEW, seconds);
      script.wait(10);
      script.expire(NEW);
      expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
    },
  );

  test("a restored key is reported as lost if the client's late cleanup deletes it", () => {
    const script = restored();
    renewFor(script, NEW, 4);
    script.write([{ ...put(KEY), deletes: true }]);
    expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
  });

  test("a key is reported as lost if it is repeatedly restored on leases that are never renewed", () => {
    const script = restored();
    script.wait(10);
    script.expire(NEW);
    expect(script.kindsAfter(1)).toEqual([]);
    script.register(KEY, RIVAL);
    script.wait(10);
    script.expire(RIVAL);
    expect(script.findings()).toMatchObject([
      { summary: expect.stringContaining("keeps expiring") },
    ]);
  });
});

describe("a watched range", () => {
  test("a watch that the client cancels because of a failure is reported unless it is reopened", () => {
    for (const wasSatisfied of [false, true]) {
      const script = new ScriptedCluster();
      const watch = script.watch();
      fail(script);
      if (wasSatisfied) watch.send(script.probe());
      watch.end("client");
      script.wait(5);
      script.probe();
      expect(script.kindsAfter(36)).toEqual(wasSatisfied ? [] : ["watch-not-resumed"]);
    }
  });

  test.each([
    ["no key", undefined, 1],
    ["other keys", { key: "config/", rangeEnd: "config/a\0" }, 1],
    ["the changed key", { key: "config/", rangeEnd: "config/b\0" }, 0],
  ])(
    "a partial read delivers only the changes to the keys that it returned: %s",
    (_title, returned, count) => {
      const script = new ScriptedCluster();
      script.watch().end("closed", "reset");
      const read = { range: CONFIG_RANGE, revision: script.probe("config/b"), serializable: false };
      script.event({ kind: "read", ...read, partial: true, ...(returned && { returned }) });
      expect(script.concerns()).toHaveLength(count);
    },
  );

  test("a watch on a frozen node is reported as stuck only after the full 35 s", () => {
    const script = new ScriptedCluster();
    script.watch();
    script.freeze(2);
    script.probe();
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["stuck-on-frozen-node"]);
  });
});

describe("a client that has lost its lock", () => {
  function takeAsRival(script: ScriptedCluster, key: string): void {
    script.event({ kind: "lease-granted", leaseId: RIVAL, ttlSeconds: 10 }, "pid-8");
    script.write([put(key, RIVAL)], { compared: [singleKey(key)] }, "pid-8");
  }

  test.each(["controller/leader", "controller/owner"])(
    "a former lock holder need not resume its watch while another client holds %s",
    (key) => {
      for (const hasRival of [true, false]) {
        const script = registered(key, true);
        script.write([], { compared: [singleKey(key)], succeeded: false }, "pid-8");
        script.write([put("active/1", OLD)]);
        script.watch().end("closed", "reset");
        script.revoke(OLD);
        if (hasRival) takeAsRival(script, key);
        else script.register(key, NEW, { isLock: true });
        script.probe();
        expect(script.kindsAfter(36)).toEqual(
          hasRival ? [] : ["registration-lost", "watch-not-resumed"],
        );
      }
    },
  );

  test("a write after a lock is lost is reported even if another client has taken the lock meanwhile", () => {
    const script = registered("leader", true);
    script.write([put("report")]);
    script.revoke(OLD);
    takeAsRival(script, "leader");
    script.wait(1);
    script.write([put("report")]);
    expect(script.kindsAfter(40)).toEqual(["write-without-lock"]);
  });
});

describe("a client that works on a claimed shard", () => {
  const SHARD = "shards/1";

  test.each([
    ["claims the shard", SHARD, RIVAL, true, []],
    ["claims another shard", "shards/2", RIVAL, true, ["calls-not-resumed"]],
    ["overwrites the key", SHARD, RIVAL, false, ["calls-not-resumed"]],
    ["writes the key without a lease", SHARD, "", true, ["calls-not-resumed"]],
  ])(
    "the verdict on the end of its writes after a failure depends on whether a rival %s",
    (_title, key, leaseId, isConditional, kinds) => {
      const script = registered();
      script.write([put(SHARD, OLD)], { compared: [singleKey(SHARD)] });
      for (let count = 0; count < 6; count += 1) {
        renewFor(script, OLD, 2);
        script.write([put("progress/1")]);
      }
      fail(script);
      script.event({ kind: "lease-revoked", leaseId: OLD });
      script.register(KEY, NEW);
      script.event({ kind: "lease-granted", leaseId: RIVAL, ttlSeconds: 10 }, "pid-8");
      const compared = isConditional ? [singleKey(key)] : [];
      script.write([put(key, leaseId)], { compared }, "pid-8");
      renewFor(script, NEW, 40);
      expect(script.kindsAfter(0).filter((kind) => kind === "calls-not-resumed")).toEqual(kinds);
    },
  );
});

describe("a client that only reads", () => {
  function poll(script: ScriptedCluster, seconds: number): ScriptedCluster {
    for (let second = 0; second < seconds; second += 1) {
      script.wait(1);
      script.read();
    }
    return script;
  }

  test.each([
    [0, ["calls-not-resumed"]],
    [1, ["calls-not-resumed"]],
    [5, []],
  ])("a polling client that stops %i s after a failure has the findings %j", (seconds, kinds) => {
    const script = poll(new ScriptedCluster(), 10);
    fail(script);
    expect(poll(script, seconds).kindsAfter(40)).toEqual(kinds);
  });

  test("a client that reads only during a short startup may stop without a finding", () => {
    const script = poll(new ScriptedCluster(), 5);
    fail(script);
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("a polling client is reported as stuck unless it leaves a frozen node", () => {
    for (const moves of [false, true]) {
      const script = poll(new ScriptedCluster(), 10);
      script.freeze(2);
      script.nodeId = 3;
      poll(script, moves ? 1 : 0);
      expect(script.kindsAfter(36)).toEqual(moves ? [] : ["stuck-on-frozen-node"]);
    }
  });
});

describe("a request that is repeated", () => {
  function kindsAfter(
    seconds: number,
    script: ScriptedCluster,
    ...repeats: Parameters<ScriptedCluster["repeats"]>
  ) {
    for (let second = 0; second < seconds; second += 1) script.repeats(...repeats);
    return script.kindsAfter(0);
  }

  test("a request repeated without a pause is a busy loop, even at the low rate of a slow host", () => {
    expect(kindsAfter(4, new ScriptedCluster(), 30, 2)).toEqual(["busy-loop"]);
  });

  test("a request repeated at each node in turn is a busy loop", () => {
    const script = new ScriptedCluster();
    for (let count = 0; count < 9; count += 1) {
      script.nodeId = 1 + (count % 2);
      script.repeats(30, 12);
    }
    expect(script.kindsAfter(0)).toEqual(["busy-loop"]);
  });

  test("a request repeated after a backoff, in bursts, or by etcd's Go client is not a busy loop", () => {
    expect(kindsAfter(8, new ScriptedCluster(), 40, 25)).toEqual([]);
    expect(kindsAfter(8, new ScriptedCluster(), 60, 1, { idleUs: 900_000 })).toEqual([]);
    expect(kindsAfter(8, new ScriptedCluster(), 160, 1, { method: "Range" })).toEqual([]);
  });

  test("a request repeated after a pause that a slow host could explain is recorded but not reported", () => {
    const script = new ScriptedCluster();
    expect(kindsAfter(5, script, 60, 12)).toEqual([]);
    expect(script.model.loops.shortestPauseUs).toBe(12_000);
    const starved = new ScriptedCluster();
    expect(kindsAfter(5, starved, 6, 150, { idleUs: 900_000 })).toEqual([]);
    expect(starved.model.loops.shortestPauseUs).toBe(150_000);
  });

  test("a successful request repeated for 10 s is a busy loop, unless the client did so before the failure", () => {
    const success = { method: "Range", code: "" };
    for (const wasUsual of [false, true]) {
      const script = new ScriptedCluster();
      if (wasUsual) kindsAfter(3, script, 100, 1, success);
      fail(script);
      expect(kindsAfter(8, script, 100, 1, success)).toEqual([]);
      expect(kindsAfter(3, script, 100, 1, success)).toEqual(wasUsual ? [] : ["busy-loop"]);
    }
  });
});
