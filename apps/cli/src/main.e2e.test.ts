/** Tests what the client's process loads, because scripts start it once for each request. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { startFakeNodeCli } from "./testing/serve.ts";

const PRINT_DESCRIPTOR_FILES = `
  import { registerHooks } from "node:module";
  registerHooks({
    load(url, context, next) {
      if (url.endsWith("_pb.ts")) console.error(url.split("/gen/").at(-1));
      return next(url, context);
    },
  });`;

test("a get builds only the protobuf descriptors of the client API", async () => {
  const { endpoint } = await startFakeNodeCli({ range: (_call, done) => done(null, {}) });
  const { stderr } = await promisify(execFile)(process.execPath, [
    `--import=data:text/javascript,${encodeURIComponent(PRINT_DESCRIPTOR_FILES)}`,
    join(import.meta.dirname, "main.ts"),
    `--endpoints=${endpoint}`,
    "get",
    "fruit",
  ]);
  expect(stderr.match(/\S+_pb\.ts/g)?.toSorted()).toEqual([
    "authpb/auth_pb.ts",
    "etcdserverpb/rpc_pb.ts",
    "google/api/annotations_pb.ts",
    "mvccpb/kv_pb.ts",
    "raftarium/machine/v1/machine_pb.ts",
    "v3electionpb/election_pb.ts",
    "v3lockpb/lock_pb.ts",
  ]);
});
