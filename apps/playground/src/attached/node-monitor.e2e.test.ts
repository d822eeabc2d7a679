/** Tests how attached nodes are monitored. */
import { Server, status as Status } from "@grpc/grpc-js";
import { StatusError, addService } from "@raftarium/grpc";
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { clusterOf, committed } from "@raftarium/observer/testing";
import { ObserverService, type GetProcessResponse } from "@raftarium/protocol/observer";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { AttachedProcesses } from "./attached-processes.ts";
import type { NodeIdentity } from "./cluster-identity.ts";
import { NodeMonitor, type NodeMonitorOptions } from "./node-monitor.ts";

function createMonitor(view: ClusterView = EMPTY_VIEW) {
  const processes = new AttachedProcesses(() => {}, {});
  const [report, receive, connect, renew] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  const onReplaced = vi.fn();
  const monitor = new NodeMonitor({
    access: {},
    report,
    onReplaced,
    onContact() {},
    stream: { view: () => view, emit() {}, receive } as unknown as NodeMonitorOptions["stream"],
    processes: () => processes,
    cluster: () => ({ connect, renew, route: vi.fn() }),
  });
  onTestFinished(() => monitor.close());
  return { monitor, processes, report, receive, connect, renew, onReplaced };
}

function startNode(
  onProbe: () => Partial<NodeIdentity & { incarnation: bigint }>,
): Promise<string> {
  const server = new Server();
  addService(server, ObserverService, {
    getProcess: (_call, done) => done(null, onProbe()),
    observe() {},
    listCommands() {},
  });
  onTestFinished(() => server.forceShutdown());
  return bindGrpcServer(server);
}

test("the reason why an address or a member refuses is printed once, not at each probe", async () => {
  const refuse = vi.fn((): never => {
    throw new StatusError(Status.UNAUTHENTICATED, "only with its token");
  });
  const [given, discovered] = [await startNode(refuse), await startNode(refuse)];
  const { monitor, processes, report } = createMonitor();
  monitor.addTarget(given);
  monitor.addTarget(discovered, 2);
  await vi.waitFor(() => expect(refuse.mock.calls.length).toBeGreaterThan(5), 30_000);
  expect(report.mock.calls.map(String).toSorted()).toEqual([
    "Cannot observe node 2: only with its token",
    `Waiting for ${given}: only with its token`,
  ]);
  expect(processes.view(2).health).toBe("silent");
});

test("a node that is down at startup is shown once other nodes report it as a member", async () => {
  const { monitor, processes } = createMonitor();
  // Nothing listens on port 1.
  monitor.addTarget("127.0.0.1:1");
  monitor.addTarget("127.0.0.1:1", 3);
  await vi.waitFor(() => expect(processes.view(3).health).toBe("crashed"), 30_000);
});

test("a member that only its peers can reach does not count as crashed", async () => {
  const view = clusterOf(1, [[1, { kind: "connection-changed", peerId: 3, state: "ready" }]]);
  const { monitor, processes } = createMonitor(view);
  monitor.addTarget("127.0.0.1:1", 3);
  await vi.waitFor(() => expect(processes.view(3).health).not.toBe("starting"), 30_000);
  expect(processes.view(3).health).toBe("silent");
});

test("a node that restarts between two probes is observed again", async () => {
  const incarnations = [1n];
  const { monitor, connect, renew } = createMonitor();
  monitor.addTarget(await startNode(() => ({ nodeId: 3n, incarnation: incarnations.pop() ?? 2n })));
  await vi.waitFor(() => expect(renew).toHaveBeenCalled(), 30_000);
  expect(connect).toHaveBeenCalledTimes(2);
});

test.each([
  ["cluster id", { clusterId: 8n, directoryId: 1n }],
  ["directory, after a second restore of one backup", { clusterId: 7n, directoryId: 2n }],
])("nodes replace the cluster only once most have another %s", async (_, restored) => {
  const { monitor, processes, connect, onReplaced } = createMonitor();
  const nodes = [1n, 2n, 3n].map((nodeId) => ({ nodeId, clusterId: 7n, directoryId: 1n }));
  const addresses = await Promise.all(nodes.map((node) => startNode(() => node)));
  for (const address of addresses) monitor.addTarget(address);
  await vi.waitFor(() => expect(connect).toHaveBeenCalledTimes(3), 30_000);
  Object.assign(nodes[0]!, restored);
  await vi.waitFor(() => expect(processes.view(1).cause).toContain("another cluster"), 30_000);
  expect(onReplaced).not.toHaveBeenCalled();
  Object.assign(nodes[1]!, restored);
  const successor = { clusterId: restored.clusterId, addresses: addresses.slice(0, 2) };
  await vi.waitFor(() => expect(onReplaced).toHaveBeenCalledExactlyOnceWith(successor), 30_000);
});

test("a reopened stream begins with a gap, unless its node has restarted", () => {
  const { monitor, processes, receive } = createMonitor();
  processes.register(3, "127.0.0.1:1");
  const link = monitor.linkOptionsOf(3);
  for (const incarnation of [1, 2, 2]) {
    for (const sequence of [1, 2]) {
      link.convert({ nodeId: 3, incarnation, sequence, timeUs: 1, body: committed(sequence) });
    }
    link.onEnd?.();
  }
  expect(receive.mock.calls).toMatchObject([[3, [{ incarnation: 2, body: { kind: "gap" } }]]]);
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
