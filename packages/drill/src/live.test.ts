/** Tests the findings for programs that the drill did not launch, and the fix for each language. */
import { expect, test } from "vitest";
import { suggestedFixFor, languageOf } from "./fixes.ts";
import { createLiveFindings } from "./live.ts";
import { ScriptedCluster } from "./testing/script.ts";

/** Returns a client that has lost its registration, and the function that takes its findings. */
function unregistered({ pid = 7, isRunning = true } = {}) {
  const script = new ScriptedCluster({ pid });
  const take = createLiveFindings(script.detector, () => isRunning);
  const lose = (leaseId: string): void => {
    script.register("services/a", leaseId);
    script.renew(leaseId);
    script.revoke(leaseId);
  };
  lose("1f");
  const kindsAfter = (seconds: number): string[] => {
    script.wait(seconds);
    return take().map(({ kind }) => kind);
  };
  return { script, lose, kindsAfter };
}

test("a running program's defect is reported once", () => {
  const { lose, kindsAfter } = unregistered();
  expect(kindsAfter(34)).toEqual([]);
  expect(kindsAfter(1)).toEqual(["registration-lost"]);
  lose("2f");
  expect(kindsAfter(40)).toEqual([]);
});

test("a program that is no longer running is not reported", () => {
  expect(unregistered({ isRunning: false }).kindsAfter(40)).toEqual([]);
});

test("a client without a known process is checked only while its connection lasts", () => {
  expect(unregistered({ pid: 0 }).kindsAfter(40)).toEqual(["registration-lost"]);
  const { script, kindsAfter } = unregistered({ pid: 0 });
  script.event({ kind: "disconnected", address: "127.0.0.1:50000", byGate: false });
  expect(kindsAfter(40)).toEqual([]);
});

test("the recovery timeout pauses while time is frozen, and is longer in slow motion", () => {
  const { script, kindsAfter } = unregistered();
  script.emit(0, { kind: "speed-changed", speed: 1, frozen: true });
  expect(kindsAfter(40)).toEqual([]);
  script.emit(0, { kind: "speed-changed", speed: 0.25, frozen: false });
  expect(kindsAfter(120)).toEqual([]);
  expect(kindsAfter(45)).toEqual(["registration-lost"]);
});

test("neither a fast cluster nor a stall of the host shortens the recovery timeout", () => {
  const { script, kindsAfter } = unregistered();
  script.emit(0, { kind: "speed-changed", speed: 4, frozen: false });
  script.stall(600);
  expect(kindsAfter(30)).toEqual([]);
  expect(kindsAfter(5)).toEqual(["registration-lost"]);
});

test("the number of clients is bounded, and short-lived ones do not displace a watcher", () => {
  const script = new ScriptedCluster();
  script.watch();
  for (let pid = 100; pid < 300; pid += 1) script.write([], {}, `pid-${pid}`);
  expect(script.detector.clients()).toHaveLength(64);
  expect(script.model.watches.subscriptions()).toHaveLength(1);
});

test("short-lived clients do not displace a silent one that has lost its registration", () => {
  const { script, kindsAfter } = unregistered();
  for (let pid = 100; pid < 300; pid += 1) script.write([], {}, `pid-${pid}`);
  expect(kindsAfter(35)).toEqual(["registration-lost"]);
});

test.each([
  ["orders grpc-go/1.79.1", "", "Go", "WithRev"],
  ["grpc-java-netty/1.70.0", "", "Java", "withRevision"],
  ["grpc-python/1.70.0 grpc-c/45.0.0 (linux; chttp2)", "", "Python", "start_revision=response"],
  ["grpc-node-js/1.14.0", "", "Node.js", "startRevision()"],
  ["worker connect-es", "", "Node.js", "raftarium/client: Pass `fromRevision"],
  ["connect-es", "", "Node.js", "raftarium/client: Pass `fromRevision"],
  ["connect-es/2.1.0", "", "Node.js", "Set `start_revision` in the request"],
  ["", "python3", "Python", "Set `start_revision` in the request"],
  ["tonic/0.12", "service", null, "Set `start_revision` in the request"],
])("the user agent '%s' and the command '%s' select the fix", (agent, command, language, text) => {
  expect(languageOf([agent], command)).toBe(language);
  expect(suggestedFixFor("events-skipped", [agent])).toContain(text);
});
