/** Tests that `raft-client` uses, refuses or warns about each argument. */
import { expect, test } from "vitest";
import { startFakeNodeCli, utf8Bytes } from "./testing/serve.ts";

/** Runs a command against a node that accepts every request, and also returns those requests. */
async function run(line: string, input = "", inputTerminal = false) {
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
])("%s exits with 64 and sends nothing, also in a transaction", async (line) => {
  expect(await run(line)).toMatchObject({ exitCode: 64, requests: [] });
  expect(await run("txn", `\n${line}`)).toMatchObject({ exitCode: 64, requests: [] });
});

test.each([
  ["watch --prefix a c", "--prefix or the end of a range"],
  ["watch a -- reload", "watch runs no program"],
  ["watch --rev 1 a c -- sh -c reload", "watch runs no program"],
  ["watch a b c", "got 3 arguments"],
  ["put a 1 --value 2", "a value or --value"],
  ["put a --ignore-value --value 2", "no value together with --ignore-value"],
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
  ["put a", "standard input is empty"],
  ["put a \uFFFD", "the value contains U+FFFD"],
  ["--action add --key a --value \uFFFD", "the value contains U+FFFD"],
  ["put \uFFFD 1", "the key contains U+FFFD"],
  ["del my key", "deleting all keys from 'my' up to 'key'"],
  ["get a --rev 1 --rev 2", "--rev is repeated"],
  ["get a --count-only --keys-only", "--keys-only is ignored"],
  ["get a --recording run.gz", "--recording is ignored"],
  ["get a --action delete", "--action is ignored"],
  ["get a --user u:p --auth-jwt-token t", "--user is ignored"],
  ["--action delete --key a --value 1", "--value is ignored"],
  ["txn --then=get\ta\t--count-only", "txn prints the results"],
])("%s runs with one warning", async (line, text) => {
  const { exitCode, stderr, requests } = await run(line);
  expect([exitCode, requests.length]).toEqual([0, 1]);
  expect(stderr.match(/^warning: .*/gm)).toEqual([expect.stringContaining(text)]);
});

test.each([
  "del a c --range",
  "--action add --key a --value 1",
  "put a --value=",
  "txn --if mod(a)=1 --if mod(b)=1",
])("%s runs without a warning", async (line) =>
  expect(await run(line)).toMatchObject({ exitCode: 0, stderr: "" }),
);
