/** Tests the timeout of `repair`. */
import { Server } from "@grpc/grpc-js";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { ReplicaService } from "@raftarium/protocol/machine";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/run.ts";
import { unimplementedHandlers } from "../testing/serve.ts";

test.each([
  [[], 3_600_000],
  [["--timeout", "2m"], 120_000],
])("with the options %j, repair may take %i ms", async (flags, expectedMs) => {
  vi.useFakeTimers({ toFake: ["performance", "Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const timeoutsMs: number[] = [];
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  addService(server, ReplicaService, {
    ...unimplementedHandlers(ReplicaService),
    repair(call, done) {
      timeoutsMs.push(Number(call.getDeadline()) - Date.now());
      done(null, {});
    },
  });
  await runCli(["--endpoints", await bindGrpcServer(server), "repair", ...flags]);
  expect(timeoutsMs).toEqual([expectedMs]);
});
