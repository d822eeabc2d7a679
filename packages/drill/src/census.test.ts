/** Tests that a failure must not change how many keys, leases, watches and call loops a client has. */
import { describe, expect, test } from "vitest";
import { singleKey } from "./keys.ts";
import { ScriptedCluster, put } from "./testing/script.ts";

function fail(script: ScriptedCluster): void {
  script.setFault("refuse");
  script.wait(4);
  script.setFault();
}

/** Renews the leases and calls `step` once a second, and then takes the findings. */
function run(
  script: ScriptedCluster,
  seconds: number,
  leaseIds: readonly string[] = [],
  step = (): void => {},
): readonly string[] {
  for (let second = 0; second < seconds; second += 1) {
    script.stall(1);
    for (const leaseId of leaseIds) script.renew(leaseId);
    step();
  }
  const findings = script.findings();
  for (const finding of findings) finding.dismiss();
  return findings.map(({ kind, summary }) => `${kind}: ${summary}`);
}

function registered(): ScriptedCluster {
  const script = new ScriptedCluster();
  script.register("orders/1", "a1", { value: "address" });
  run(script, 3, ["a1"]);
  return script;
}

describe("keys and leases", () => {
  test.each([
    [["a1", "a2"], 1],
    [["a2"], 0],
  ])("a later key adds to the steady state only if both leases are renewed: %j", (ids, count) => {
    const script = registered();
    script.register("orders/2", "a2");
    run(script, 3, ids);
    for (const leaseId of ["a1", "a2"]) script.revoke(leaseId);
    script.register("orders/2", "a3");
    expect(run(script, 36, ["a3"])).toEqual(
      Array(count).fill(expect.stringContaining("registration-lost: orders/1")),
    );
  });

  test("a key that replaces an earlier one still counts after the client's role has ended", () => {
    const script = registered();
    const roleSinceUs = script.nowUs;
    fail(script);
    script.register("orders/2", "a2");
    script.model.leases.roleEnded(roleSinceUs);
    script.revoke("a1");
    expect(run(script, 40, ["a2"])).toEqual([]);
  });

  test("a lost key that returns without a lease is reported", () => {
    const script = registered();
    script.revoke("a1");
    script.write([put("orders/1")]);
    expect(run(script, 36)).toEqual([
      "registration-lost: orders/1 lost its lease and was put again without a lease",
    ]);
  });

  test.each([true, false])("a deleted key is reported unless it is put again: %s", (isPut) => {
    const script = registered();
    script.model.leases.deleted("orders/1", script.detector.cluster.now);
    if (isPut) script.write([put("orders/1", "a1")]);
    expect(run(script, 36, ["a1"])).toEqual(
      isPut ? [] : [expect.stringMatching(/^key-not-restored/u)],
    );
  });

  test("a second registration after a failure is a duplicate, and a third is a leak", () => {
    const script = registered();
    fail(script);
    script.register("orders/2", "a2", { value: "address" });
    expect(run(script, 37, ["a1", "a2"])).toEqual([
      expect.stringMatching(/^resource-duplicated.*1 to 2/u),
    ]);
    fail(script);
    script.register("orders/3", "a3", { value: "address" });
    expect(run(script, 37, ["a1", "a2", "a3"])).toEqual([
      expect.stringMatching(/^resource-leak.*2 to 3/u),
    ]);
  });

  test("leases that keep growing are a leak, even if one of them is renewed late", () => {
    const script = registered();
    fail(script);
    const ids = ["a1"];
    for (let id = 2; id < 12; id += 1) {
      script.register(`orders/${id}`, `a${id}`, { value: "address" });
      ids.push(`a${id}`);
      script.wait(5);
      for (const each of ids) script.renew(each);
    }
    expect(run(script, 8, ids.slice(1))).toEqual([expect.stringMatching(/^resource-leak/u)]);
  });

  test("a long lease that the client leaves to expire is not a duplicate", () => {
    const script = new ScriptedCluster();
    script.register("orders/1", "a1", { ttlSeconds: 600 });
    script.renew("a1");
    fail(script);
    script.register("orders/1", "a2", { ttlSeconds: 600 });
    expect(run(script, 40, ["a2"])).toEqual([]);
  });
});

describe("watches", () => {
  test.each([
    [1, ["watch-not-resumed: the number of watches on config/* fell from 2 to 1"]],
    [2, []],
    [4, ["resource-duplicated: the number of watches on config/* grew from 2 to 4"]],
  ])("a client that replaces two watches with %i has the findings %j", (count, findings) => {
    const script = new ScriptedCluster();
    for (const watch of [script.watch(), script.watch()]) watch.end("closed", "reset");
    fail(script);
    for (let opened = 0; opened < count; opened += 1) script.watch();
    expect(run(script, 36)).toEqual(findings);
  });

  test.each([true, false])(
    "watches that keep growing are a leak only after a failure: %s",
    (fails) => {
      const script = new ScriptedCluster();
      script.watch();
      if (fails) fail(script);
      expect(run(script, 40, [], () => script.watch())).toEqual(
        fails ? [expect.stringMatching(/^resource-leak/u)] : [],
      );
    },
  );

  test("a watch that moves right after a change of role does not count twice", () => {
    const script = new ScriptedCluster();
    const first = script.watch();
    script.model.watches.roleEnded();
    fail(script);
    script.watch();
    first.end("closed", "stream");
    expect(run(script, 40)).toEqual([]);
  });

  test("a second watch need not return if the client has also closed one while healthy", () => {
    const script = new ScriptedCluster();
    script.watch();
    script.watch().end("client");
    script.watch().end("closed", "reset");
    fail(script);
    expect(run(script, 40)).toEqual([]);
  });

  test.each([
    ["config/flags", ["events-skipped"]],
    ["config/notes", []],
  ])("a client that reads only config/flags and misses %s has the findings %j", (key, kinds) => {
    const script = new ScriptedCluster();
    script.watch().end("closed", "reset");
    script.read(singleKey("config/flags"));
    script.probe(key);
    script.watch();
    expect(script.kindsAfter(36)).toEqual(kinds);
  });

  test("a finding names the rejected token that kept a watch from resuming", () => {
    const script = new ScriptedCluster();
    script.watch().end("closed", "reset");
    script.probe();
    script.calls(1, "REFUSED");
    script.wait(35);
    expect(script.model.findingOf(script.findings()[0]!).evidence.join()).toContain("auth token");
  });
});

describe("regular calls beside a lease", () => {
  test("writes that stop at a failure are reported, although renewals and reads continue", () => {
    const script = registered();
    run(script, 10, ["a1"], () => script.write([put("status")]));
    fail(script);
    expect(run(script, 40, ["a1"], () => script.read())).toEqual([
      expect.stringMatching(/^calls-not-resumed.*writes/u),
    ]);
  });

  test("the reads of a lock's queue may stop at a failure", () => {
    const script = registered();
    script.event({ kind: "lock-acquired", key: "locks/report/a1", leaseId: "a1" });
    run(script, 12, ["a1"], () => script.read(singleKey("locks/report/a1")));
    fail(script);
    expect(run(script, 60, ["a1"])).toEqual([]);
  });

  test("reads that follow watch events may stop at a failure", () => {
    const script = registered();
    const watch = script.watch();
    run(script, 12, ["a1"], () => {
      watch.send(script.probe());
      script.read();
    });
    fail(script);
    expect(run(script, 40, ["a1"])).toEqual([]);
  });

  test("reads that stand in for a broken watch may stop once it is resumed", () => {
    const script = registered();
    script.watch().end("server");
    run(script, 12, ["a1"], () => script.read());
    script.watch();
    fail(script);
    expect(run(script, 40, ["a1"])).toEqual([]);
  });
});
