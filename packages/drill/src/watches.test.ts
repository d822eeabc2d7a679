/** Tests the rule that every change in a watched range must reach the client. */
import { describe, expect, test } from "vitest";
import { prefixRange, singleKey } from "./keys.ts";
import { CONFIG_RANGE, ScriptedCluster, put } from "./testing/script.ts";

/** Returns a client whose watch was reset, and the revision of a change that it then missed. */
function disconnected(): { script: ScriptedCluster; missed: number } {
  const script = new ScriptedCluster();
  script.read();
  script.watch().end("closed", "reset");
  return { script, missed: script.probe() };
}

describe("a watch that is not resumed", () => {
  test("a watch that is not resumed is reported after 35 s, with the missed change and the cause as evidence", () => {
    const { script } = disconnected();
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["watch-not-resumed"]);
    const { summary, evidence } = script.findings()[0]!;
    expect(summary).toBe("the watch on config/* ended and was not resumed within 35 s");
    expect(evidence.slice(0, 2)).toEqual([
      "The watch on config/* at node 2 ended because its connection was reset.",
      "config/a was written at revision 11.",
    ]);
  });

  test("a watch that a node's crash ended is reported once it misses another client's write", () => {
    const script = new ScriptedCluster();
    script.watch();
    script.crash(2);
    script.restart(2);
    script.wait(3);
    script.write([put("config/a")], {}, "pid-8");
    expect(script.kindsAfter(36)).toEqual(["watch-not-resumed"]);
  });

  test("a watch that is not resumed is reported sooner if an earlier scenario had the same result", () => {
    const { script } = disconnected();
    script.known.add(script.concerns()[0]!.id);
    expect(script.kindsAfter(10)).toEqual(["watch-not-resumed"]);
  });

  test("after a long outage, a client gets extra time for gRPC's backoff to resume its watch", () => {
    const { script } = disconnected();
    script.setFault("refuse");
    script.wait(100);
    script.setFault();
    expect(script.kindsAfter(80)).toEqual([]);
    expect(script.kindsAfter(6)).toEqual(["watch-not-resumed"]);
  });

  test("an ended watch is not reported if the client polls, but a stale or unrelated read does not count", () => {
    const { script, missed } = disconnected();
    script.read(CONFIG_RANGE, missed - 1);
    script.read(prefixRange("other/"));
    expect(script.concerns()).toHaveLength(1);
    script.read(prefixRange("c"));
    expect(script.concerns()).toEqual([]);
  });

  test.each([
    ["canceled the watch", "client", ""],
    ["closed its stream", "closed", "stream"],
    ["closed its connection without any failure", "closed", "connection"],
  ] as const)("an ended watch is not reported if the client %s", (_title, cause, reason) => {
    const script = new ScriptedCluster();
    script.watch().end(cause, reason);
    script.probe();
    expect(script.concerns()).toEqual([]);
  });

  test("an ended watch is not reported if the client closed its connection long after another node went down", () => {
    const script = new ScriptedCluster();
    const watch = script.watch();
    script.crash(3);
    script.wait(5);
    watch.end("closed", "connection");
    script.probe();
    expect(script.concerns()).toEqual([]);
  });

  test("an ended watch is inconclusive if the client has deliberately ended a similar watch before", () => {
    const script = new ScriptedCluster();
    script.watch(singleKey("jobs/1")).end("client");
    script.wait(5);
    script.watch(singleKey("jobs/2")).end("closed", "reset");
    script.probe("jobs/2");
    expect(script.kindsAfter(40)).toEqual([]);
    expect(script.concerns()[0]?.doubt?.about).toBe("intent");
  });

  test("an ended watch is not reported for a lock's waiter, a filtered change or the client's own write", () => {
    const script = new ScriptedCluster();
    script.watch(singleKey("lock/694d7a1b2c3d4e5f")).end("closed", "reset");
    script.watch(CONFIG_RANGE, { noPut: true }).end("closed", "reset");
    script.watch(prefixRange("own/")).end("closed", "reset");
    script.probe("lock/694d7a1b2c3d4e5f", true);
    script.probe("config/a");
    script.write([put("own/a")]);
    expect(script.concerns()).toEqual([]);
    script.probe("config/a", true);
    expect(script.concerns()).toHaveLength(1);
  });

  test("an ended watch on the client's own leased key is not reported", () => {
    const script = new ScriptedCluster();
    script.register("services/17", "11");
    script.watch(singleKey("services/17")).end("closed", "reset");
    script.probe("services/17");
    expect(script.concerns()).toEqual([]);
  });

  test.each(["watch", "read"] as const)(
    "an ended watch is inconclusive if %s events were omitted",
    (eventClass) => {
      const { script } = disconnected();
      script.event({ kind: "omitted", eventClass, count: 1 });
      expect(script.kindsAfter(40)).toEqual([]);
      expect(script.concerns()[0]?.doubt?.about).toBe("facts");
    },
  );

  test("an ended watch is not reported after a gap in a node's observations", () => {
    const { script } = disconnected();
    script.emit(3, { kind: "gap", droppedCount: 5 });
    expect(script.kindsAfter(40)).toEqual([]);
  });
});

describe("skipped events", () => {
  test("skipped events are reported if the new watch begins at the current revision", () => {
    const { script } = disconnected();
    const watch = script.watch();
    watch.send(script.probe());
    expect(script.kindsAfter(35)).toEqual(["events-skipped"]);
  });

  test("no events are skipped if the watch resumes from its revision, even with a wider range", () => {
    const { script, missed } = disconnected();
    script.watch(prefixRange("c"), { startRevision: missed }).send();
    expect(script.concerns()).toEqual([]);
  });

  test("no events are skipped if the client watches first and reads afterward", () => {
    const { script } = disconnected();
    script.watch();
    script.wait(20);
    script.read();
    expect(script.kindsAfter(40)).toEqual([]);
  });

  test("a change before the first watch counts as skipped only if the client had read the range earlier", () => {
    for (const reads of [true, false]) {
      const script = new ScriptedCluster();
      if (reads) script.read();
      script.probe();
      script.watch();
      expect(script.kindsAfter(35)).toEqual(reads ? ["events-skipped"] : []);
    }
  });

  test("an event that is observed before its write does not count as skipped", () => {
    const script = new ScriptedCluster();
    const watch = script.watch();
    watch.send(script.revision + 1);
    watch.end("closed", "reset");
    script.write([put("config/a")], {}, "pid-8");
    expect(script.concerns()).toEqual([]);
  });

  test("no events are skipped if the client resumes from a progress notification", () => {
    const script = new ScriptedCluster();
    const watch = script.watch();
    script.revision += 50;
    watch.send(script.revision, 0);
    watch.end("closed", "reset");
    script.watch(CONFIG_RANGE, { startRevision: script.probe() }).send();
    expect(script.concerns()).toEqual([]);
  });

  test("an event that a node may have sent just before it crashed does not count as skipped", () => {
    const script = new ScriptedCluster();
    script.watch();
    script.probe();
    script.crash(2);
    script.write([put("config/b")], {}, "pid-8");
    script.nodeId = 3;
    script.watch();
    expect(script.kindsAfter(40)).toEqual([]);
  });
});

describe("a compaction", () => {
  function compacted(): ScriptedCluster {
    const { script, missed } = disconnected();
    script.probe("config/b");
    script.watch(CONFIG_RANGE, { startRevision: missed }).end("compacted");
    return script;
  }

  test("a client that falls silent after a compaction is reported for ignoring it", () => {
    expect(compacted().kindsAfter(35)).toEqual(["compaction-ignored"]);
  });

  test("a client that watches from a later revision without rereading is reported for ignoring a compaction", () => {
    const script = compacted();
    script.watch(CONFIG_RANGE, { startRevision: script.revision }).send();
    expect(script.kindsAfter(35)).toEqual(["compaction-ignored"]);
    expect(script.findings()[0]?.summary).toMatch(/^1 change under config\/\* never reached/u);
  });

  test("a client that ignores a compaction is reported even if it keeps closing and reopening its watch", () => {
    const script = compacted();
    const startRevision = script.revision + 1;
    for (let round = 0; round < 7; round += 1) {
      const watch = script.watch(CONFIG_RANGE, { startRevision });
      script.wait(4.5);
      watch.end("closed", "connection");
      expect(script.kindsAfter(0.5)).toEqual([]);
    }
    script.watch(CONFIG_RANGE, { startRevision });
    expect(script.kindsAfter(0)).toEqual(["compaction-ignored"]);
  });

  test("an ignored compaction is not reported once the client has deliberately stopped watching", () => {
    const script = compacted();
    script.watch().end("client");
    script.wait(5);
    expect(script.concerns()).toEqual([]);
  });

  test("a new watch whose start revision was compacted gets the full 35 s to reread the range", () => {
    const script = new ScriptedCluster();
    const startRevision = script.probe();
    script.probe();
    script.wait(60);
    script.watch(CONFIG_RANGE, { startRevision }).end("compacted");
    expect(script.kindsAfter(34)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["compaction-ignored"]);
  });

  test("a read handles a compaction, but the client is still reported unless it watches again", () => {
    const script = compacted();
    script.read();
    expect(script.concerns()).toEqual([]);
    script.probe();
    expect(script.kindsAfter(35)).toEqual(["watch-not-resumed"]);
  });
});

describe("a watch beside a wider one", () => {
  const KEY = singleKey("config/a");

  /** Returns a client that lost both of its watches, and has resumed only the wider one. */
  function halfResumed(script = new ScriptedCluster()) {
    for (const watch of [script.watch(), script.watch(KEY)]) watch.end("closed", "reset");
    const startRevision = script.probe();
    const wide = script.watch(CONFIG_RANGE, { startRevision });
    wide.send(script.probe());
    return { script, wide, startRevision };
  }

  test("a watch that is not resumed counts as dropped, and is no finding while the wider watch receives its changes", () => {
    const { script } = halfResumed();
    expect(script.kindsAfter(35)).toEqual([]);
    expect(script.model.watches.dropped(script.nowUs)).toEqual([KEY]);
  });

  test.each([0.25, 1, 6, 40])(
    "a watch that asks for a compacted revision every %d s is reported, even if it began late",
    (seconds) => {
      const script = new ScriptedCluster();
      script.wait(20);
      const { wide, startRevision } = halfResumed(script);
      const retry = () => script.watch(KEY, { startRevision });
      const sinceUs = script.nowUs;
      retry().end("compacted");
      script.read();
      retry();
      wide.send(script.probe());
      for (let waited = 0; waited < 35; waited += seconds) {
        retry().end("compacted");
        script.wait(seconds);
      }
      retry();
      expect(script.model.unconfirmed(sinceUs)).toBeNull();
      script.event({ kind: "omitted", eventClass: "watch", count: 1 });
      expect(script.kindsAfter(1)).toEqual(["compaction-ignored"]);
      expect(script.findings()[0]?.evidence[0]).toContain("only the separate watch on config/*");
      // Once the retries stop, the gap may hide a recovery.
      script.wait(2);
      expect(script.concerns()[0]?.doubt?.about).toBe("facts");
    },
  );

  test.each<[string, (client: ReturnType<typeof halfResumed>) => unknown]>([
    ["resumes from the wider watch's revision", ({ script }) => script.watch(KEY)],
    ["is replaced by a watch on another key", ({ script }) => script.watch(singleKey("config/b"))],
    [
      "ends with its key",
      ({ script, wide }) => {
        script.write([{ ...put(KEY.key), deletes: true }], {}, "pid-8");
        wide.send();
      },
    ],
  ])("a dead watch that %s is not reported", (_title, react) => {
    const client = halfResumed();
    const { script, wide, startRevision } = client;
    script.watch(KEY, { startRevision }).end("compacted");
    script.watch(KEY, { startRevision });
    wide.send(script.probe());
    expect(script.concerns()).toMatchObject([{ kind: "compaction-ignored" }]);
    react(client);
    expect(script.concerns()).toEqual([]);
    wide.send(script.probe());
    expect(script.concerns()).toEqual([]);
  });

  test("a watch that the client cancels during a failure is not reported", () => {
    const script = new ScriptedCluster();
    const [wide, narrow] = [script.watch(), script.watch(KEY)];
    script.crash(3);
    narrow.end("client");
    script.wait(5);
    wide.send(script.probe());
    expect(script.concerns()).toEqual([]);
  });
});

describe("a watch on an isolated node", () => {
  test("a watch on an isolated node is reported as stale once a change is 15 s late", () => {
    const script = new ScriptedCluster();
    script.watch();
    script.isolate(2);
    expect(script.kindsAfter(30)).toEqual([]);
    script.probe();
    expect(script.kindsAfter(14)).toEqual([]);
    expect(script.kindsAfter(1)).toEqual(["stale-on-isolated-node"]);
  });

  test("a watch on an isolated node is not stale if the client moves it, even after several attempts", () => {
    const script = new ScriptedCluster();
    const watch = script.watch(CONFIG_RANGE, { requireLeader: true });
    script.isolate(2);
    const startRevision = script.probe();
    expect(script.kindsAfter(16)).toEqual([]);
    watch.end("server", "no leader");
    expect(script.kindsAfter(3)).toEqual([]);
    script.nodeId = 3;
    script.watch(CONFIG_RANGE, { startRevision }).send();
    expect(script.kindsAfter(60)).toEqual([]);
  });
});

test("a change that a healthy node does not send is never blamed on the client", () => {
  const script = new ScriptedCluster();
  script.watch();
  script.probe();
  expect(script.kindsAfter(40)).toEqual([]);
  expect(script.concerns()[0]?.doubt?.about).toBe("facts");
});

test("the number of tracked watches and missed changes is bounded", () => {
  const { script } = disconnected();
  for (let count = 0; count < 200; count += 1) script.probe();
  expect(script.concerns()[0]?.evidence).toContain("config/a was written at revision 11.");
  for (let count = 0; count < 1000; count += 1) script.watch(singleKey(`key/${count}`));
  expect(script.model.watches.subscriptions()).toHaveLength(128);
});
