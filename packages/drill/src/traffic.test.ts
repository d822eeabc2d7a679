/** Tests the findings about busy loops and missing failover. */
import { describe, expect, test } from "vitest";
import { SECOND_US } from "./concern.ts";
import { singleKey } from "./keys.ts";
import { SpinDetector } from "./process.ts";
import { Script } from "./testing/script.ts";

describe("a busy loop", () => {
  function kindsFor(
    counts: readonly number[],
    script = new Script(),
    method = "Range",
  ): readonly string[] {
    for (const count of counts) script.calls(count, "UNAVAILABLE", method);
    return script.kindsAfter(0);
  }

  test("is found in three seconds of rejected calls", () => {
    expect(kindsFor([1500, 1500, 1500])).toEqual(["busy-loop"]);
  });

  test("is not found in a single burst, or in the retries of etcd's Go client", () => {
    expect(kindsFor([1, 1, 5000, 1, 1, 1])).toEqual([]);
    expect(kindsFor([160, 160, 160, 160, 160, 160])).toEqual([]);
  });

  test("is found at a lower rate for watches, unless the client has several on one range", () => {
    expect(kindsFor([120, 120, 120], new Script(), "Watch")).toEqual(["busy-loop"]);
    const script = new Script();
    for (let count = 0; count < 12; count += 1) script.watch();
    expect(kindsFor([120, 120, 120, 120], script, "Watch")).toEqual([]);
  });

  test("is not found if the client has many watches that each back off", () => {
    const script = new Script();
    for (let count = 0; count < 100; count += 1) script.watch(singleKey(`key/${count}`));
    expect(kindsFor([500, 500, 500, 500], script)).toEqual([]);
  });

  test("is not found if the client is as busy without a failure", () => {
    const script = new Script();
    for (let second = 0; second < 5; second += 1) script.calls(1000, null);
    expect(kindsFor([1000, 1000, 1000, 1000, 1000], script)).toEqual([]);
  });

  test("is found in the CPU time of a process that was idle, but not in a burst", () => {
    const spins = (shares: readonly number[]): boolean => {
      const detector = new SpinDetector();
      let cpuUs = 0;
      return shares.some((share, second) => {
        cpuUs += share * SECOND_US;
        return detector.add({ atUs: second * SECOND_US, cpuUs }) !== null;
      });
    };
    expect(spins([0, 0, 0, 0, 1, 1, 1, 1, 1, 1])).toBe(true);
    expect(spins([0, 0, 0, 0, 1, 1, 1, 0, 0, 0])).toBe(false);
    expect(spins([1, 1, 1, 1, 1, 1, 1, 1, 1, 1])).toBe(false);
  });

  test("is not found in a process that is always busy, except while it is suspended", () => {
    const script = new Script();
    let cpuUs = 0;
    for (let second = 0; second < 30; second += 1) {
      script.model.isSuspended = second >= 5 && second < 15;
      script.wait(1);
      if (!script.model.isSuspended) cpuUs += SECOND_US;
      expect(script.model.spin.add({ atUs: script.nowUs, cpuUs })).toBeNull();
    }
  });
});

describe("a client whose node is down", () => {
  /** Returns a client that reads every `seconds` at node 2, after that node has crashed. */
  function poller(seconds: number): Script {
    const script = new Script();
    for (let count = 0; count < 4; count += 1) {
      script.wait(seconds);
      script.read();
    }
    script.crash(2);
    return script;
  }

  function kindsOnReturn(script: Script, downSeconds: number, nodeId: number): readonly string[] {
    expect(script.kindsAfter(downSeconds)).toEqual([]);
    script.restart(2);
    script.nodeId = nodeId;
    script.read();
    return script.kindsAfter(0);
  }

  test("has no failover if it returns only with that node", () => {
    expect(kindsOnReturn(poller(1), 36, 2)).toEqual(["no-failover"]);
  });

  test("has no finding if the outage was short, or if it returns at another node", () => {
    expect(kindsOnReturn(poller(1), 20, 2)).toEqual([]);
    expect(kindsOnReturn(poller(1), 36, 3)).toEqual([]);
  });

  test("has no finding if it calls so rarely that its silence means nothing", () => {
    expect(kindsOnReturn(poller(40), 36, 2)).toEqual([]);
  });

  test("has no finding while the other nodes have no quorum", () => {
    const script = poller(1);
    script.crash(3);
    expect(kindsOnReturn(script, 60, 2)).toEqual([]);
  });
});
