/** Tests `raftarium client propose` and `query` against embedded nodes. */
import { runCli, type CliRunResult } from "@raftarium/app-cli/testing/run";
import { connectNodes } from "@raftarium/client/connect";
import { defineStateMachine } from "@raftarium/state-machine";
import { Auth } from "@raftarium/protocol/etcd";
import { startCluster } from "@raftarium/server/embedded";
import { expect, onTestFinished, test } from "vitest";

const counter = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply(state, { add }: { add: number }) {
    state.total += add;
    if (state.total < 0) throw new Error("the total must not be negative");
    return state.total;
  },
  query: (state) => state.total,
});

const run = (endpoints: readonly string[], line: string): Promise<CliRunResult> =>
  runCli(["--endpoints", endpoints.join(), ...line.split(" ")]);

const failureWith = (text: string): object => ({
  exitCode: 1,
  output: "",
  stderr: expect.stringContaining(text),
});

test("a definition takes propose and query, which the errors of put and get name", async () => {
  await using cluster = await startCluster({ nodes: 1, stateMachine: counter });
  const { endpoints } = cluster;
  expect(await run(endpoints, 'propose {"add":2}')).toMatchObject({ exitCode: 0, output: "2\n" });
  for (const line of ['propose {"add":-3}', 'propose --once {"add":-3}'])
    expect(await run(endpoints, line)).toMatchObject(failureWith("rejected: the total must not"));
  expect(await run(endpoints, "query ")).toMatchObject({ exitCode: 0, output: "2\n" });
  expect(await run(endpoints, "query total")).toMatchObject(failureWith("expected JSON"));
  for (const line of ["put a 1", "get a"])
    expect(await run(endpoints, line)).toMatchObject(failureWith("use propose and query"));
});

test("at a key-value store, the errors of propose and query name put and get, also with auth", async () => {
  await using cluster = await startCluster({ nodes: 1 });
  const { endpoints } = cluster;
  for (const line of ["propose a", "propose --once a", "query a"])
    expect(await run(endpoints, line)).toMatchObject(failureWith("put and get"));

  const { client, close } = connectNodes(endpoints);
  onTestFinished(close);
  const { userAdd, userGrantRole, authEnable } = Auth.method;
  for (const name of ["root", "ann"]) await client.call(userAdd, { name, password: "pw" });
  await client.call(userGrantRole, { user: "root", role: "root" });
  expect(await client.call(authEnable, {})).toMatchObject({ outcome: "ok" });
  for (const line of ["propose a", "--user ann:pw query a"])
    expect(await run(endpoints, line)).toMatchObject(failureWith("put and get"));
});
