/** Tests the findings about busy loops and missing failover. */
import { describe, expect, test } from "vitest";
import { SECOND_US } from "./concern.ts";
import { singleKey } from "./keys.ts";
import { SpinDetector } from "./process.ts";
import { CallSeries } from "./regular-calls.ts";
import { ScriptedCluster } from "./testing/script.ts";

describe("a busy loop", () => {
  function kindsFor(
    counts: readonly number[],
    script = new ScriptedCluster(),
    method = "Range",
  ): readonly string[] {
    for (const count of counts) script.calls(count, "UNAVAILABLE", method);
    return script.kindsAfter(0);
  }

  test("three seconds of rejected calls at a high rate are reported as a busy loop", () => {
    expect(kindsFor([1500, 1500, 1500])).toEqual(["busy-loop"]);
  });

  test("a single burst of rejected calls, or the retry rate of etcd's Go client, is not a busy loop", () => {
    expect(kindsFor([1, 1, 5000, 1, 1, 1])).toEqual([]);
    expect(kindsFor([160, 160, 160, 160, 160, 160])).toEqual([]);
  });

  test("rejected watch requests are a busy loop at a lower rate, unless the client has several watches", () => {
    expect(kindsFor([120, 120, 120], new ScriptedCluster(), "Watch")).toEqual(["busy-loop"]);
    const script = new ScriptedCluster();
    for (let count = 0; count < 12; count += 1) script.watch();
    expect(kindsFor([120, 120, 120, 120], script, "Watch")).toEqual([]);
  });

  test("a client with many watches that each back off is not in a busy loop", () => {
    const script = new ScriptedCluster();
    for (let count = 0; count < 100; count += 1) script.watch(singleKey(`key/${count}`));
    expect(kindsFor([500, 500, 500, 500], script)).toEqual([]);
  });

  test("a client that calls just as often without a failure is not in a busy loop", () => {
    const script = new ScriptedCluster();
    for (let second = 0; second < 5; second += 1) script.calls(1000, null);
    expect(kindsFor([1000, 1000, 1000, 1000, 1000], script)).toEqual([]);
  });

  test("sustained CPU use by a previously idle process is a busy loop, but a short burst is not", () => {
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

  test("a process that is idle only while suspended is not reported as a busy loop", () => {
    const script = new ScriptedCluster();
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
  function poller(seconds: number): ScriptedCluster {
    const script = new ScriptedCluster();
    for (let count = 0; count < 4; count += 1) {
      script.wait(seconds);
      script.read();
    }
    script.crash(2);
    return script;
  }

  function kindsOnReturn(
    script: ScriptedCluster,
    downSeconds: number,
    nodeId: number,
  ): readonly string[] {
    expect(script.kindsAfter(downSeconds)).toEqual([]);
    script.restart(2);
    script.nodeId = nodeId;
    script.read();
    return script.kindsAfter(0);
  }

  test("a client that resumes only when its crashed node restarts is reported for not failing over", () => {
    expect(kindsOnReturn(poller(1), 36, 2)).toEqual(["no-failover"]);
  });

  test("a client is not reported if its node was down only briefly, or if it resumes at another node", () => {
    expect(kindsOnReturn(poller(1), 20, 2)).toEqual([]);
    expect(kindsOnReturn(poller(1), 36, 3)).toEqual([]);
  });

  test("a client that calls rarely is not reported for being silent while its node is down", () => {
    expect(kindsOnReturn(poller(40), 36, 2)).toEqual([]);
  });

  test("a client is not reported for missing failover while the other nodes have no quorum", () => {
    const script = poller(1);
    script.crash(3);
    expect(kindsOnReturn(script, 60, 2)).toEqual([]);
  });
});

test("a call that a frozen node reports late does not count as the start of a pause", () => {
  const series = new CallSeries();
  for (const second of [29, 30, 1, 31]) series.add({ atUs: second * SECOND_US, clockUs: 0 }, 0);
  expect(series.longestPauseUs).toBe(SECOND_US);
});
