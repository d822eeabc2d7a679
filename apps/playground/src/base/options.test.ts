/** Tests the command lines of `raftarium start` and `raftarium attach`. */
import { CommanderError } from "commander";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { parseAttachOptions } from "../attached/options.ts";
import { parsePlaygroundOptions } from "./options.ts";

let output = "";

beforeEach(() => {
  output = "";
  for (const stream of [process.stdout, process.stderr]) {
    vi.spyOn(stream, "write").mockImplementation((text) => {
      output += String(text);
      return true;
    });
  }
});

afterEach(() => {
  vi.restoreAllMocks();
});

test("the defaults are five nodes, port 7100, speed 0.05 and a fresh data directory", () => {
  expect(parsePlaygroundOptions([])).toEqual({
    nodes: 5,
    port: 7100,
    dataDir: null,
    speed: 0.05,
    isSpeedDefault: true,
    leaseReads: false,
    prefer: null,
    listen: null,
    allowOrigin: [],
    keepRunning: false,
    dev: false,
  });
});

test("every playground flag is parsed into its option", () => {
  const args =
    "--nodes 3 --port 0 --data-dir there --speed 1 --lease-reads --prefer 2 --listen 0.0.0.0 --keep-running --dev " +
    "--allow-origin https://Raft.example.com/ --allow-origin http://10.0.0.1:80";
  expect(parsePlaygroundOptions(args.split(" "))).toEqual({
    nodes: 3,
    port: 0,
    portGiven: true,
    dataDir: "there",
    speed: 1,
    leaseReads: true,
    prefer: 2,
    listen: "0.0.0.0",
    allowOrigin: ["https://raft.example.com", "http://10.0.0.1"],
    keepRunning: true,
    dev: true,
  });
});

test("a trailing newline in RAFTARIUM_TOKEN is ignored, as in a Secret created with echo", async () => {
  vi.stubEnv("RAFTARIUM_TOKEN", "shown-by-who-may-watch\n");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await parseAttachOptions(["[::1]:7101"])).attach?.token).toBe("shown-by-who-may-watch");
});

test("attach sends credentials to other hosts in plain text only if one is written with http://", async () => {
  const parse = async (line: string) =>
    (await parseAttachOptions([...line.split(" "), "--user", "ann:secret"])).attach;
  await expect(parse("http://pi1:7101,pi2:7101")).rejects.toThrow(/--cacert.*http:..pi2:7101/);
  await expect(parse("http://pi1:7101 --cacert ca.crt")).rejects.toThrow("got both");
  expect(await parse("http://pi1:7101")).toMatchObject({
    addresses: ["pi1:7101"],
    allowsPlainText: true,
  });
  for (const line of ["http://localhost:7101", "pi1:7101 --cacert ca.crt"])
    expect(await parse(line)).toMatchObject({ allowsPlainText: false });
});

test("--listen with a loopback address is the same as the default", () => {
  for (const name of ["localhost", "127.0.0.1", "::1"]) {
    expect(parsePlaygroundOptions(["--listen", name]).listen).toBeNull();
  }
});

test.each([
  ["--nodes 0", "Expected a whole number from 1 to 9, got '0'."],
  ["--nodes 10", "Expected a whole number from 1 to 9, got '10'."],
  ["--nodes 2.5", "Expected a whole number from 1 to 9, got '2.5'."],
  ["--port 70000", "Expected a whole number from 0 to 65535, got '70000'."],
  ["--port 65533", "leaves too few ports for 5 nodes"],
  ["--speed 0", "Expected a number from 0.001 to 1, got '0'."],
  ["--speed fast", "Expected a number from 0.001 to 1, got 'fast'."],
  ["--prefer 0", "Expected a whole number from 1 to"],
  ["--listen 0.0.0.0:80", "Expected an address of this host without a port, such as 10.0.0.1"],
  ["--allow-origin *", "Expected an address without a path"],
  ["--allow-origin raft.example.com", "such as https://raft.example.com, got 'raft.example.com'"],
  ["--allow-origin https://*.example.com", "got 'https://*.example.com'"],
  ["--allow-origin https://raft.example.com/page", "Expected an address without a path"],
  ["--node 3", "unknown option '--node'"],
  ["now", "too many arguments"],
])("the arguments '%s' are rejected with: %s", (line, message) => {
  expect(() => parsePlaygroundOptions(line.split(" "))).toThrow(CommanderError);
  expect(output).toContain(message);
});

test("--help lists every flag and exits with code 0", () => {
  expect(() => parsePlaygroundOptions(["--help"])).toThrow(
    expect.objectContaining({ exitCode: 0 }),
  );
  for (const flag of [
    "--nodes",
    "--port",
    "--data-dir",
    "--speed",
    "--lease-reads",
    "--prefer",
    "--listen",
    "--allow-origin",
    "--keep-running",
    "--dev",
  ]) {
    expect(output).toContain(flag);
  }
});

test("usage errors escape terminal control characters in the arguments", async () => {
  for (const parse of [parsePlaygroundOptions, parseAttachOptions]) {
    await expect(async () => parse(["--\u001b[2J"])).rejects.toThrow(CommanderError);
    expect(output).toContain("\\u{1b}[2J");
    expect(output).not.toContain("\u001b[2J");
    output = "";
  }
});
