/** Tests that `raft-client` uses or refuses each argument. */
import { expect, test } from "vitest";
import { runCli } from "./testing/run.ts";
import { startFakeNodeCli, utf8Bytes } from "./testing/serve.ts";

/** Runs a command against a node that accepts every request, and also returns those requests. */
async function run(line: string, input: string | Uint8Array = "", inputTerminal = false) {
  const requests: unknown[] = [];
  const accept = (call: { request: unknown }, done: (error: null, response: object) => void) => {
    requests.push(call.request);
    done(null, {});
  };
  const client = await startFakeNodeCli({
    put: accept,
    range: accept,
    deleteRange: accept,
    txn: accept,
  });
  return { ...(await client(line.split(" "), { input, inputTerminal })), requests };
}

test.each([
  "del --from-key a c",
  "del --prefix a c",
  "del --prefix --from-key a",
  "get --prefix a c",
  "del apple date",
  "del a --range",
  "get a --count-only --keys-only",
])("%s exits with 64 and sends nothing, also in a transaction", async (line) => {
  expect(await run(line)).toMatchObject({ exitCode: 64, requests: [] });
  expect(await run("txn", `\n${line}\n\n\n`)).toMatchObject({ exitCode: 64, requests: [] });
});

test.each([
  ["watch --prefix a c", "--prefix or the end of a range"],
  ["watch a -- reload", "watch runs no program"],
  ["watch --rev 1 a c -- sh -c reload", "watch runs no program"],
  ["watch a b c", "got 3 arguments"],
  ["put a --version", "expected --version without a command"],
  ["put a 1 --value 2", "a value or --value"],
  ["put a --ignore-value --value 2", "no value together with --ignore-value"],
  ["put a \uFFFD", "expected UTF-8 in argument"],
  ["del m\uFFFDller", "expected UTF-8 in argument"],
])("%s is refused", async (line, text) => {
  expect(await run(line)).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining(text),
    requests: [],
  });
});

test.each(["watch -- -a -c", "watch --prefix -- -a"])("%s watches the key -a", async (line) => {
  // With a timeout, a watch begins by reading its key.
  expect((await run(`--timeout 1m ${line}`)).requests).toMatchObject([{ key: utf8Bytes("-a") }]);
});

test("put stores --value instead of standard input", async () => {
  expect(await run("put a --value new", "input")).toMatchObject({
    stderr: "",
    requests: [{ value: utf8Bytes("new") }],
  });
});

test("put prompts at a terminal only if it reads the value there", async () => {
  expect(await run("put a", "typed", true)).toMatchObject({
    stderr: expect.stringMatching(/^Type the value, .*Ctrl-D/),
    requests: [{ value: utf8Bytes("typed") }],
  });
  for (const line of ["put a 1", "put a --ignore-value"])
    expect(await run(line, "", true)).toMatchObject({ exitCode: 0, stderr: "" });
});

test.each([
  ["put a", "put a ''"],
  ["del apple date", "del apple"],
  ["del apple date", "del --range apple date"],
  ["get a --rev 1 --rev=2", "get a --rev=2"],
  ["get a --count-only --keys-only --limit 3", "get a --count-only"],
  ["get a --recording run.gz", "get a"],
  ["get a --action delete", "get a"],
  ["get a --user u:p --auth-jwt-token secret", "get a --auth-jwt-token TOKEN"],
  ["--action delete --key a --value 1", "--action delete --key a"],
  ["wipe 1", "--playground URL wipe 1"],
  ["lock nightly ./job.sh --version 1.2", "lock nightly -- ./job.sh --version 1.2"],
  ["lock --ttl 5 n job --output json", "lock --ttl 5 n -- job --output json"],
  ["lock n job now --ttl 5", "lock n --ttl 5 job now"],
  ["lock n job --ttl=5 now", "lock n --ttl=5 job now"],
  ["lock n git log -- path", "lock n -- git log -- path"],
  ["lock n sh -- -c true", "lock n -- sh -c true"],
])("%s is refused with the suggestion %s", async (line, meant) => {
  const { exitCode, stderr, requests } = await run(line);
  expect([exitCode, requests]).toEqual([64, []]);
  const suggestions = stderr.replaceAll(/ --endpoints \S+/g, "").split("\n");
  expect(suggestions).toContain(`Run: raft-client ${meant}`);
});

test("a command for nodes refuses --playground, also if the environment has endpoints", async () => {
  const env = { RAFTARIUM_ENDPOINTS: "127.0.0.1:1" };
  expect(await runCli(["--playground", "http://127.0.0.1:1", "del", "a"], { env })).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining("Run: raft-client --endpoints HOST:PORT del a\n"),
  });
});

test.each([
  ["\nput name caf\xe9", "expected UTF-8"],
  ["\nput a 1\n\n\nput b 2", "nothing after the third empty line"],
])("txn refuses the input %j", async (input, text) => {
  expect(await run("txn", Buffer.from(input, "latin1"))).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining(text),
    requests: [],
  });
});

test("txn sends no part of a piped input that was cut off, but a terminal may end it early", async () => {
  const input = "mod(a) = 1\n\nput to 1300\n\n  get a\n\n";
  for (let length = 0; length < input.length; length += 1)
    expect(await run("txn", input.slice(0, length))).toMatchObject({ exitCode: 64, requests: [] });
  expect((await run("txn", "\nput a 1\n")).stderr).toContain(String.raw`SUCCESS\n\n\n'`);
  expect(await run("txn", input)).toMatchObject({ exitCode: 0 });
  expect(await run("txn", "\nput a 1\n", true)).toMatchObject({ exitCode: 0 });
});

test.each([
  "del a c --range",
  "txn --then=del\ta\tc\t--range",
  "--action add --key a --value 1",
  "put a --value=",
  "txn --if mod(a)=1 --if mod(b)=1",
])("%s runs without a warning", async (line) =>
  expect(await run(line)).toMatchObject({ exitCode: 0, stderr: "" }),
);
