/** Tests how a scenario's run becomes a result, with a scripted cluster and a virtual clock. */
import { processClientId, type ClientEvent, type ObservationBody } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { nowUs } from "../../base/clock.ts";
import type { ObservationStream } from "../../observations/observation-stream.ts";
import type { Playground } from "../../playground.ts";
import { createDrill, type Program, type ScenarioResult } from "./index.ts";

const [PID, DAEMON_PID, OTHER_PID] = [70, 71, 99];
const LEASE_ID = "1f";

/** Returns a drill whose program has registered a key from the process `pid`. */
function drillOf(pid = PID) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const view = clusterOf([{ role: "leader", leaderId: 1 }, { leaderId: 1 }, { leaderId: 1 }]);
  const emitted: ObservationBody[] = [];
  let listener: Parameters<ObservationStream["onChange"]>[0] | undefined;
  const cluster = {
    heal: vi.fn(),
    revokeLease: vi.fn(async () => {}),
    processes: vi.fn((): object[] => []),
  };
  const stream = {
    view: () => view,
    caughtUp: async () => {},
    emit: (_nodeId: number, _incarnation: number, body: ObservationBody) => emitted.push(body),
    onChange: (each: typeof listener) => (listener = each),
  };
  const playground = { cluster, stream, stopLiveFindings() {} } as unknown as Playground;
  const exit = vi.fn<Program["exit"]>(() => null);
  const signals = { restart: async () => {}, pause() {}, resume() {} };
  const program: Program = { exit, pid: () => PID, pids: () => [DAEMON_PID], ...signals };
  const { signal } = new AbortController();
  const drill = createDrill({ playground, program, progress() {}, signal });
  const clientId = processClientId(pid);
  const report = (event: ClientEvent): void => {
    const body = { kind: "client-event", clientId, event } as const;
    listener!(view, [{ nodeId: 1, incarnation: 1, sequence: 1, timeUs: nowUs(), body }]);
  };
  const register = (leaseId: string): void => {
    const changes = [{ key: "services/a", rangeEnd: "", deletes: false, leaseId, valueDigest: "" }];
    const result = { succeeded: true, revision: 2, response: "sent", inSession: false } as const;
    report({ kind: "lease-granted", leaseId, ttlSeconds: 60 });
    report({ kind: "write", method: "put", changes, compared: [], digest: leaseId, ...result });
    report({ kind: "lease-renewed", leaseId, ttlSeconds: 60 });
  };
  const client = { id: clientId, host: "127.0.0.1", agent: "", pid, command: "" };
  report({ kind: "connected", address: "127.0.0.1:50000", client });
  register(LEASE_ID);

  /** Runs a scenario to its end, and calls `react` one second after its start. */
  async function run(name: string, react: () => void = () => {}): Promise<ScenarioResult> {
    const result = drill.run({ name, title: "", description: "" });
    setTimeout(react, 1000);
    await vi.advanceTimersByTimeAsync(120_000);
    return result;
  }
  return { run, cluster, emitted, exit, report, register };
}

test("a scenario ends as soon as the program has recovered, and reports the outage", async () => {
  const { run, cluster, register } = drillOf();
  const result = await run("lease-revoked", () => register("2f"));
  expect(cluster.revokeLease).toHaveBeenCalledWith(LEASE_ID);
  expect(result).toMatchObject({ status: "ok", outageMs: 1000, needsRestart: false });
  expect(result.durationMs).toBeLessThan(2000);
});

test("a failure is emitted under the id of the program's daemon, and needs a restart", async () => {
  const { run, emitted } = drillOf(DAEMON_PID);
  const finding = { kind: "registration-lost" };
  const result = await run("lease-revoked");
  expect(result).toMatchObject({ status: "fail", findings: [finding], needsRestart: true });
  expect(emitted).toMatchObject([
    { finding: { ...finding, clientId: processClientId(DAEMON_PID) } },
  ]);
});

test("another process, such as the --load command, is not taken for the program", async () => {
  const { run, cluster } = drillOf(OTHER_PID);
  expect(await run("lease-revoked")).toMatchObject({ status: "inconclusive", findings: [] });
  expect(cluster.revokeLease).not.toHaveBeenCalled();
});

test("a scenario that does not apply is not exercised", async () => {
  const result = await drillOf().run("compaction");
  expect(result).toMatchObject({ status: "not-exercised", reason: "the program has no watch" });
});

test("a gap in the facts makes a would-be failure inconclusive", async () => {
  const { run, report } = drillOf();
  const result = await run("lease-revoked", () =>
    report({ kind: "omitted", eventClass: "write", count: 1 }),
  );
  expect(result).toMatchObject({ status: "inconclusive", findings: [], needsRestart: true });
});

test("a fault that cannot be injected makes the scenario inconclusive, and the cluster is healed", async () => {
  const { run, cluster } = drillOf();
  cluster.revokeLease.mockRejectedValue(new Error("no leader"));
  expect(await run("lease-revoked")).toMatchObject({ status: "inconclusive", reason: "no leader" });
  expect(cluster.heal).toHaveBeenCalled();
});

test("nodes that do not respond make the scenario inconclusive instead of blaming the program", async () => {
  const { run, cluster } = drillOf();
  // The cluster has no route to this node, so every read fails.
  cluster.processes.mockReturnValue([{ nodeId: 1, health: "running" }]);
  const result = await run("lease-revoked");
  expect(result).toMatchObject({ status: "inconclusive", findings: [] });
  expect(result.reason).toContain("responded too slowly");
});

test("a program may exit once it has lost its lease", async () => {
  const { run, exit } = drillOf();
  const result = await run("lease-revoked", () => exit.mockReturnValue("exit code 1"));
  expect(result).toMatchObject({ status: "ok", findings: [], needsRestart: true });
  expect(result.reason).toContain("needs a supervisor");
});
