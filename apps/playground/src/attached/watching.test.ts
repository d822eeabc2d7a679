import { Server, status as Status } from "@grpc/grpc-js";
import { StatusError, addService } from "@raftarium/grpc";
import { ObserverService, type GetProcessResponse } from "@raftarium/protocol/observer";
import { bind } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { AttachedProcesses } from "./attached-processes.ts";
import { Watching, type WatchingOptions } from "./watching.ts";

test("why it waits for a node is said when that changes, not at each look", async () => {
  const looked = vi.fn();
  const refuse = (): never => {
    looked();
    throw new StatusError(Status.UNAUTHENTICATED, "only with its token");
  };
  const server = new Server();
  addService(server, ObserverService, { getProcess: refuse, observe: refuse });
  const address = await bind(server);
  const report = vi.fn();
  // Nobody was found yet: the rest is not asked for.
  const watching = new Watching({ access: {}, report } as unknown as WatchingOptions);
  onTestFinished(() => {
    watching.close();
    server.forceShutdown();
  });
  watching.watch(address);
  await vi.waitFor(() => expect(looked.mock.calls.length).toBeGreaterThan(2), 30_000);
  expect(report.mock.calls).toEqual([[`Waiting for ${address}: only with its token`]]);
});

test("a node that is down when it is named is shown once the others report it as a member", async () => {
  const processes = new AttachedProcesses(() => {}, {});
  const options = { access: {}, report: () => {}, processes: () => processes };
  const watching = new Watching(options as unknown as WatchingOptions);
  onTestFinished(() => watching.close());
  // Port 1 is nobody's.
  watching.watch("127.0.0.1:1");
  watching.watch("127.0.0.1:1", 3);
  await vi.waitFor(() => expect(processes.view(3).health).toBe("crashed"), 30_000);
});

test("a process that is started again is another one, even if it has the same id, as in a container", () => {
  const healths: string[] = [];
  const processes = new AttachedProcesses(({ health }) => void healths.push(health), {});
  const reported = { pid: 1, agent: "", controlled: false } as GetProcessResponse;
  for (const incarnation of [1n, 1n, 2n]) {
    processes.found(3, "pi3:7101", { ...reported, incarnation }, 1);
  }
  expect(healths).toEqual(["running", "starting", "running"]);
});
