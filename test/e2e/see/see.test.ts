/**
 * Tests the `raftarium see` command: passthrough of its input, the summary table, the output served to
 * the web UI, and exit codes.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { PrintedCluster } from "../../../packages/see/src/testing/cluster.ts";
import { bundledCommand } from "../processes/bundled-command.ts";
import { stopChildProcess, eventually, startChildProcess } from "../processes/spawn.ts";

const program = [await bundledCommand(), "see"];
const directory = mkdtempSync(join(tmpdir(), "raftarium-see-"));

const leaderEvent = (node: number, term: number): string =>
  `${JSON.stringify({ raft: "state", node, role: "Leader", term, vote: node, commit: 0, us: term })}\n`;
const GOOD = `=== RUN   TestGood\n${leaderEvent(0, 1)}${leaderEvent(1, 2)}my own words\n--- PASS: TestGood (0.01s)\n`;
const BAD = `=== RUN   TestBad\n${leaderEvent(0, 1)}${leaderEvent(1, 1)}--- FAIL: TestBad (0.01s)\n`;

async function see(input: string | Uint8Array, ...args: readonly string[]) {
  const child = spawn(process.execPath, [...program, ...args], { stdio: ["pipe", "pipe", "pipe"] });
  // The command stops reading when it refuses its input.
  child.stdin.on("error", () => {}).end(input);
  const ended = new Promise<number | null>((resolve) => child.once("exit", resolve));
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return { code: await ended, out, err };
}

test("see --check copies its input to stdout, and its exit code reports whether an invariant was violated", async () => {
  const good = await see(GOOD, "--check");
  expect(good.out.startsWith(GOOD)).toBe(true);
  expect(good.out).toMatch(
    /TestGood +passed\nThe printed elections are in order.*\n.* lacks all log entries, and all messages\.\ninconclusive: .*\n$/,
  );
  expect(good.code).toBe(2);
  const single = `${JSON.stringify({ raft: "start", node: 0, peers: 1 })}\n${leaderEvent(0, 1).replace("}", ',"log":[]}')}`;
  expect(await see(single, "--check")).toMatchObject({ code: 0 });
  expect(await see(`${single}FAIL\traft\t0.1s\n`, "--check")).toMatchObject({ code: 2 });
  const bad = await see(GOOD + BAD, "--check");
  expect(bad.out).toMatch(/TestBad +failed +election safety at 0.000 s\n +Nodes 0 and 1 both lead/);
  expect(bad.out).not.toContain("no violation");
  expect(bad.code).toBe(1);
  const nothing = await see("ok  	raft	1.961s\n", "--check");
  expect(nothing).toMatchObject({ code: 64, out: "ok  	raft	1.961s\n" });
  expect(nothing.err).toContain("--helper LANGUAGE");
});

test("the last line of see names a suspicion, and joined files are inconclusive", async () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  const request = { Term: 1, PrevLogIndex: 0, PrevLogTerm: 0, Entries: [{}], LeaderCommit: 0 };
  cluster.state(0, { log: [[1, "x"]] });
  cluster.send(0, 1, request, false);
  cluster.state(0, { commit: 1 });
  cluster.send(0, 1, request);
  cluster.state(1, { log: [[1, "x"]] });
  const logs = [0, 1, 2].map(
    (node) => `${cluster.lines.filter((line) => line.includes(`"node":${node}`)).join("\n")}\n`,
  );
  const files = logs.map((_, node) => join(directory, `node${node}.log`));
  for (const [node, file] of files.entries()) writeFileSync(file, logs[node]!);
  expect(await see("", "--check", ...files)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/a suspicion remains: commit without a majority\n$/),
  });
  expect(await see(logs.join(""), "--check")).toMatchObject({ code: 2 });
});

test("see says which commands it can run, instead of reading another program as a log", async () => {
  const { code, err } = await see("", "--", process.execPath, "--test");
  expect(err).toContain("expected 'go test', 'make' or existing log files after '--'");
  expect(code).toBe(64);
});

test("see rejects a binary file, even one of unbounded length", async () => {
  expect(await see("", "--check", "/dev/zero")).toMatchObject({
    code: 64,
    err: "cannot read /dev/zero: expected a text file, got binary data; if it is text, save it as UTF-8\n",
  });
  const bytes = Uint8Array.from({ length: 1 << 20 }, (_, at) => 1 + (at % 255));
  expect(await see(bytes, "--check")).toMatchObject({
    code: 64,
    err: "cannot read standard input: expected a text file, got binary data; if it is text, save it as UTF-8\n",
  });
});

test("see --check exits with 2 and names the first skipped line, until --map explains it", async () => {
  const file = join(directory, "numbered-roles.log.gz");
  writeFileSync(file, gzipSync(BAD.replaceAll('"Leader"', "2")));
  const unread = await see("", "--check", file);
  expect(unread.out).toMatch(/unknown role \(2 times, first in line 2\)\n +> \{"raft".*\n.*--map/);
  expect(unread.code).toBe(2);
  expect(await see("", "--check", "--map", "2=leader", file)).toMatchObject({ code: 1 });
});

test("the `see` command rejects a missing input file and an unknown --helper language, and prints the helper source for Go", async () => {
  expect(await see("", "--check", "nowhere.log")).toMatchObject({
    code: 64,
    err: "cannot read nowhere.log: expected a text file, got no such file\n",
  });
  const helper = await see("", "--helper", "go");
  expect(helper).toMatchObject({ code: 0, err: "" });
  expect(helper.out).toContain('"raft"');
  expect(await see("", "--helper", "cobol")).toMatchObject({ code: 64 });
});

test("see serves the input file to the web UI and keeps running until SIGINT", async () => {
  const file = join(directory, "run.log");
  writeFileSync(file, BAD);
  // Unlike the bundle, `pnpm see` must find the web UI in the checkout.
  const sources = join(import.meta.dirname, "../../../apps/see/src/main.ts");
  const running = startChildProcess(process.execPath, [sources, file]);
  onTestFinished(() => stopChildProcess(running));
  const [, address = ""] = await eventually("an address", () =>
    /^ +(http\S+&run=1&at=\S+)$/m.exec(running.output()),
  );
  await expect.poll(() => running.output()).toContain("stops unless it is opened within 15 s");
  expect(await (await fetch(address)).text()).toContain("<!doctype html>");
  const { searchParams, origin } = new URL(address);
  const output = await fetch(new URL(searchParams.get("output") ?? "", origin));
  expect(await output.text()).toBe(BAD);
  expect((await fetch(origin)).url, "the bare address").toBe(`${origin}/?output=/output/0`);
  running.child.kill("SIGINT");
  expect(await running.ended).toBe(0);
});

test("see streams stdin to the web UI as it arrives and closes the stream at the end of input", async () => {
  const running = startChildProcess(process.execPath, program);
  onTestFinished(() => stopChildProcess(running));
  running.child.stdin?.write(GOOD);
  const [, origin = ""] = await eventually("an address", () =>
    /(http:\/\/localhost:\d+)\//.exec(running.output()),
  );
  const response = await fetch(`${origin}/output/0`);
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await reader.read()).value).toBe(GOOD);
  running.child.stdin?.end(BAD);
  expect((await reader.read()).value).toBe(BAD);
  expect((await reader.read()).done).toBe(true);
  running.child.kill("SIGINT");
  expect(await running.ended).toBe(0);
});
