/** Tests how attached nodes are monitored. */
import { Server, status as Status } from "@grpc/grpc-js";
import { StatusError, addService } from "@raftarium/grpc";
import { ObserverService, type GetProcessResponse } from "@raftarium/protocol/observer";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { AttachedProcesses } from "./attached-processes.ts";
import { NodeMonitor, type NodeMonitorOptions } from "./node-monitor.ts";

test("the reason for waiting on a node is printed once, not at each probe", async () => {
  const onProbe = vi.fn();
  const refuse = (): never => {
    onProbe();
    throw new StatusError(Status.UNAUTHENTICATED, "only with its token");
  };
  const server = new Server();
  addService(server, ObserverService, { getProcess: refuse, observe: refuse });
  const address = await bindGrpcServer(server);
  const report = vi.fn();
  // The omitted options are not needed, because the monitor uses them only after it has found a
  // node.
  const monitor = new NodeMonitor({ access: {}, report } as unknown as NodeMonitorOptions);
  onTestFinished(() => {
    monitor.close();
    server.forceShutdown();
  });
  monitor.addTarget(address);
  await vi.waitFor(() => expect(onProbe.mock.calls.length).toBeGreaterThan(2), 30_000);
  expect(report.mock.calls).toEqual([[`Waiting for ${address}: only with its token`]]);
});

test("a node that is down at startup is shown once other nodes report it as a member", async () => {
  const processes = new AttachedProcesses(() => {}, {});
  const options = { access: {}, report: () => {}, processes: () => processes };
  const monitor = new NodeMonitor(options as unknown as NodeMonitorOptions);
  onTestFinished(() => monitor.close());
  // Nothing listens on port 1.
  monitor.addTarget("127.0.0.1:1");
  monitor.addTarget("127.0.0.1:1", 3);
  await vi.waitFor(() => expect(processes.view(3).health).toBe("crashed"), 30_000);
});

test("a restart is detected by the incarnation even if the pid is unchanged, as in a container", () => {
  const healths: string[] = [];
  const processes = new AttachedProcesses(({ health }) => void healths.push(health), {});
  const reported = { pid: 1, agent: "", controlled: false } as GetProcessResponse;
  for (const incarnation of [1n, 1n, 2n]) {
    processes.markReachable(3, "pi3:7101", { ...reported, incarnation }, 1);
  }
  expect(healths).toEqual(["running", "starting", "running"]);
});
