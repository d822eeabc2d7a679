/** Tests `lease keep-alive` against a fake node. */
import { Server, status as Status } from "@grpc/grpc-js";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { RenewalService } from "@raftarium/protocol/machine";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "../testing/run.ts";
import { statusError, unimplementedHandlers } from "../testing/serve.ts";

test("lease keep-alive continues after a failed renewal, and exits when the lease has ended", async () => {
  const responses = [4n, statusError(Status.FAILED_PRECONDITION, "not now", "failed"), 4n];
  const server = new Server();
  addService(server, RenewalService, {
    ...unimplementedHandlers(RenewalService),
    renew(_call, done) {
      const response = responses.shift() ?? 0n;
      if (typeof response === "bigint") done(null, { TTL: response });
      else done(response);
    },
  });
  onTestFinished(() => server.forceShutdown());
  const endpoint = await bindGrpcServer(server);
  expect(await runCli(["--endpoints", endpoint, "lease", "keep-alive", "1f"])).toMatchObject({
    exitCode: 1,
    output: "lease 1f lives for 4 s\nlease 1f lives for 4 s\nlease 1f has ended\n",
  });
});
