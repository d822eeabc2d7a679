/** Tests how raft-client finds its credentials, and its exit code when something unexpected happens. */
import { Server, status as Status } from "@grpc/grpc-js";
import { AUTH_FAILED_ERROR } from "@raftarium/client/login";
import { Auth, Cluster, KV } from "@raftarium/protocol/etcd";
import { StatusError, addService } from "@raftarium/grpc";
import { bindGrpcServer, refuseConnections } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";
import { EXIT_CODE } from "./exit-code.ts";
import { runCli, type TestEnvironment } from "./testing/run.ts";
import { unimplementedHandlers } from "./testing/serve.ts";

/**
 * Starts a test node that issues the auth token `name/password` on login, and records the token of
 * each put. It rejects the user `system`.
 */
async function serve() {
  const tokens: string[] = [];
  const server = new Server();
  addService(server, Auth, {
    ...unimplementedHandlers(Auth),
    authenticate: ({ request }, done) =>
      request.name === "system"
        ? done(new StatusError(Status.INVALID_ARGUMENT, AUTH_FAILED_ERROR))
        : done(null, { token: `${request.name}/${request.password}` }),
  });
  addService(server, KV, {
    ...unimplementedHandlers(KV),
    put({ metadata }, done) {
      const [token] = metadata.get("token");
      if (token === undefined) {
        throw new StatusError(Status.INVALID_ARGUMENT, "etcdserver: user name is empty");
      }
      tokens.push(String(token));
      done(null, {});
    },
  });
  addService(server, Cluster, {
    ...unimplementedHandlers(Cluster),
    memberAdd: ({ request }, done) =>
      done(null, { member: { ID: 4n, peerURLs: request.peerURLs, isLearner: true } }),
  });
  onTestFinished(() => server.forceShutdown());
  return { tokens, endpoints: ["--endpoints", await bindGrpcServer(server)] };
}

test("member add prints a promotion with the same user, but without the password", async () => {
  const { endpoints } = await serve();
  const { stderr } = await runCli([
    ...endpoints,
    "--user",
    "ann:secret",
    "member",
    "add",
    "h:4",
    "--learner",
  ]);
  expect(stderr).toContain(`${endpoints.join(" ")} --user ann member promote 4`);
});

test.each<[string, TestEnvironment, string]>([
  ["--user ann", { env: { ETCDCTL_PASSWORD: "env" } }, "ann/env"],
  ["", { env: { ETCDCTL_USER: "ann", ETCDCTL_PASSWORD: "a", RAFTARIUM_PASSWORD: "b" } }, "ann/b"],
  ["--user ann:inline", { env: { ETCDCTL_PASSWORD: "env" } }, "ann/inline"],
  ["", { env: { ETCDCTL_USER: "system:master", ETCDCTL_PASSWORD: "env" } }, "system:master/env"],
  ["--user a:nn --password flag", { env: { ETCDCTL_PASSWORD: "env" } }, "a:nn/flag"],
  ["--user ann", { input: "piped" }, "ann/piped"],
  ["--user ann", { input: "\uFEFFpiped\r\nmore" }, "ann/piped"],
  ["--user ann", { input: Buffer.from("\uFEFFpiped\r\nmore", "utf16le") }, "ann/piped"],
  ["", { env: { ETCDCTL_AUTH_JWT_TOKEN: "a.b.c" } }, "a.b.c"],
  ["--user ann:inline", { env: { ETCDCTL_AUTH_JWT_TOKEN: "a.b.c" } }, "ann/inline"],
])("the flags '%s' with %j authenticate as %s", async (flags, environment, token) => {
  const { tokens, endpoints } = await serve();
  const argv = [...endpoints, ...flags.split(" ").filter(Boolean), "put", "a", "1"];
  expect(await runCli(argv, environment)).toMatchObject({ exitCode: EXIT_CODE.ok });
  expect(tokens).toEqual([token]);
});

test.each([
  [
    "--user ann put a 1",
    EXIT_CODE.usage,
    "expected the password of ann on standard input, got none",
  ],
  ["--user ann snapshot save never.db", EXIT_CODE.usage, "expected the password of ann"],
  ["--password secret put a 1", EXIT_CODE.usage, "expected a user together with the password"],
  ["--auth-jwt-token secret\u20AC put a 1", EXIT_CODE.usage, "another character at position 7"],
  ["put a 1", EXIT_CODE.failed, "Name a user with --user"],
  ["--user system: put a 1", EXIT_CODE.failed, "The password is empty"],
  ["elect leader", EXIT_CODE.failed, "unimplemented"],
])("'%s' exits with %i and names the cause", async (commandLine, exitCode, cause) => {
  const { tokens, endpoints } = await serve();
  const result = await runCli([...endpoints, ...commandLine.split(" ")]);
  expect(result).toMatchObject({ exitCode, stderr: expect.stringContaining(cause) as string });
  expect(result.stderr).not.toContain("secret");
  expect(tokens).toEqual([]);
});

test("an unexpected error after a write exits with the code for an unknown outcome", async () => {
  const { tokens, endpoints } = await serve();
  const outputError = new Error("no space left on device");
  expect(
    await runCli([...endpoints, "--user", "ann:a", "put", "a", "1"], { outputError }),
  ).toMatchObject({
    exitCode: EXIT_CODE.unknown,
    stderr: expect.stringContaining(outputError.message) as string,
  });
  expect(tokens).toHaveLength(1);
});

test.each(["--user ann get a", "--user ann snapshot save never.db", "--auth-jwt-token a.b status"])(
  "'%s' refuses another host without TLS options, before it prompts",
  async (line) => {
    using _connect = refuseConnections();
    const result = await runCli(["--endpoints", "127.0.0.1:1,pi1.invalid:1", ...line.split(" ")]);
    expect(result.exitCode).toBe(EXIT_CODE.usage);
    expect(result.stderr).toContain("found no --cacert; pass it, or write http://pi1.invalid:1");
  },
);
