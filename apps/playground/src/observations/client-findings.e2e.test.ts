/** Tests that the playground reports findings about the programs that people start themselves. */
import { spawnSync } from "node:child_process";
import { processClientId, type ClientEvent, type ObservationBody } from "@raftarium/observer";
import { clusterOf, stampObservations } from "@raftarium/observer/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { monitorClients } from "./client-findings.ts";
import type { ObservationStream } from "./observation-stream.ts";

const KEY = { key: new TextEncoder().encode("config"), rangeEnd: new Uint8Array(0) };

/** Returns a monitor that has seen the process `pid` lose its watch on `config`. */
function monitorOf(pid: number) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const view = clusterOf([{ role: "leader" }, {}, {}]);
  const emitted: ObservationBody[] = [];
  let listener: Parameters<ObservationStream["onChange"]>[0] | undefined;
  const monitor = monitorClients(
    {
      view: () => view,
      emit: (_nodeId, _incarnation, body) => void emitted.push(body),
      onChange: (each) => void (listener = each),
    },
    () => performance.now() * 1000,
  );
  const clientId = processClientId(pid);
  const client = { id: clientId, host: "127.0.0.1", agent: "", pid, command: "" };
  const watch = { streamId: 1, watchId: "0" };
  const flags = { noPut: false, noDelete: false, requireLeader: false };
  const start = { range: { key: "config", rangeEnd: "" }, startRevision: 0, headerRevision: 1 };
  const events: readonly ClientEvent[] = [
    { kind: "connected", address: "127.0.0.1:50000", client },
    { kind: "watch-created", ...watch, ...start, ...flags },
    { kind: "watch-ended", ...watch, cause: "closed", reason: "reset", compactRevision: 0 },
  ];
  listener!(
    view,
    stampObservations(events.map((event) => [1, { kind: "client-event", clientId, event }])),
  );
  return {
    ...monitor,
    /** Makes a call as the web UI does, and returns what was emitted 40 s later. */
    emittedAfter: async (method: string, deleted = 0n): Promise<readonly ObservationBody[]> => {
      await monitor.record(method, KEY, async () => ({ header: { revision: 2n }, deleted }));
      vi.advanceTimersByTime(40_000);
      return emitted;
    },
  };
}

test("a put from the web UI reveals that a program lost its watch, but a read or a no-op delete does not", async () => {
  const { emittedAfter } = monitorOf(process.pid);
  expect(await emittedAfter("range")).toEqual([]);
  expect(await emittedAfter("deleteRange")).toEqual([]);
  expect(await emittedAfter("put")).toMatchObject([
    { kind: "client-finding", finding: { kind: "watch-not-resumed", severity: "failure" } },
  ]);
});

test("a program that has exited gets no finding", async () => {
  const { pid } = spawnSync("true");
  expect(await monitorOf(pid).emittedAfter("put")).toEqual([]);
});

test("a stopped monitor reports nothing", async () => {
  const { stop, emittedAfter } = monitorOf(process.pid);
  stop();
  expect(await emittedAfter("put")).toEqual([]);
});
