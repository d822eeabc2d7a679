/** Tests `raftarium client commands` against a real node. */
import { expect, test } from "vitest";
import { runCli } from "../../../apps/cli/src/testing/run.ts";
import { defineStateMachine, startCluster } from "../../../apps/raftarium/libraries/server.ts";

const TOKEN = "a-token-that-is-long-enough";
const timing = { requestTimeoutMs: 120_000 };
const stateMachine = defineStateMachine({
  name: "lengths",
  initial: () => ({}),
  apply(_state, text: string) {
    if (text === "secret") throw new Error("no\nsecrets");
    return text.length;
  },
});

test("the tool prints each command on one line, as text and as JSON, across pages", async () => {
  await using cluster = await startCluster({ nodes: 1, stateMachine, timing });
  const run = (...args: string[]) => runCli(["--endpoints", cluster.endpoints[0]!, ...args]);
  expect(await run("commands")).toMatchObject({ exitCode: 0, output: "" });
  await run("propose", '\n"a"');
  await run("propose", '"secret"');
  const { output } = await run("commands");
  expect(output.replaceAll(/^\d+ \S+Z /gm, "")).toBe(
    '\\n"a" -> 1\n"secret" rejected: {"name":"Error","message":"no\\nsecrets"}\n',
  );

  const sizes = Array.from({ length: 7 }, (_item, at) => 100_000 + at);
  await Promise.all(sizes.map((size) => cluster.node(1).propose("x".repeat(size))));
  const json = await run("commands", "--after", output.split(" ")[0]!, "--output", "json");
  const records = json.output
    .trimEnd()
    .split("\n")
    .map((line): unknown => JSON.parse(line));
  expect(records).toMatchObject([
    { kind: "rejected", command: '"secret"', error: { name: "Error" }, timerKey: null, version: 1 },
    ...sizes.map((size) => ({ kind: "applied", result: String(size) })),
  ]);
  expect(await run("commands", "--after", "1000")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("expected after to be from 0 to"),
  });
});

test("a node with attach.token lists its commands only with that token", async () => {
  await using cluster = await startCluster({
    nodes: 1,
    stateMachine,
    timing,
    attach: { token: TOKEN },
  });
  await cluster.node(1).propose("hidden");
  const run = (env: Record<string, string>, endpoint = cluster.endpoints[0]!) =>
    runCli(["--endpoints", endpoint, "commands"], { env });
  const refused = { exitCode: 1, output: "", stderr: expect.stringContaining("requires a token") };
  expect(await run({})).toMatchObject(refused);
  expect(await run({ RAFTARIUM_TOKEN: `${TOKEN}x` })).toMatchObject(refused);
  expect((await run({ RAFTARIUM_TOKEN: TOKEN })).output).toContain('"hidden" -> 6');

  // This address reaches the same node, but is no loopback address.
  const remote = cluster.endpoints[0]!.replace("127.0.0.1", "0.0.0.0");
  expect(await run({ RAFTARIUM_TOKEN: TOKEN }, remote)).toMatchObject({
    output: "",
    stderr: expect.stringContaining("expected TLS for sending a password or a token"),
  });
  expect((await run({ RAFTARIUM_TOKEN: TOKEN }, `http://${remote}`)).output).toContain("hidden");
});
