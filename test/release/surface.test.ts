/**
 * Checks that programs, data and commands that worked with the last release, 0.1.0, still work.
 * surface/ records that release's public API. A breaking change must update surface/ and be listed
 * in the changelog.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Observation } from "@raftarium/observer";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runCli as client } from "../../apps/cli/src/testing/run.ts";
import { playgroundOf, type Playground } from "../e2e/processes/playground.ts";
import { freePorts } from "@raftarium/supervisor";
import { stopChildProcess, eventually, startChildProcess } from "../e2e/processes/spawn.ts";
import { COMMANDS, TXN } from "./surface/client.ts";

const root = join(import.meta.dirname, "../..");
const surface = join(import.meta.dirname, "surface");
const directory = mkdtempSync(join(tmpdir(), "raftarium-surface-"));
const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};
let playground: Playground;
let endpoints = "";

/** Returns the command line that `pnpm NAME` runs. */
function scriptOf(name: string): readonly [program: string, ...args: string[]] {
  const [program = "", ...args] = (scripts[name] ?? "").split(" ");
  expect(program, `the script ${name}`).toBe("node");
  return [process.execPath, ...args];
}

/**
 * Calls the client's `main` in this process, because spawning a process per command would take
 * minutes.
 */
async function raftClient(args: readonly string[]): Promise<unknown> {
  const options = ["--endpoints", endpoints, "--playground", playground.url, "--output", "json"];
  const { exitCode, output, stderr } = await client([...options, "--timeout", "60s", ...args]);
  expect(exitCode, `${args.join(" ")}: ${output}${stderr}`).toBe(0);
  // Parse only the last line, because the command that configures a link in both directions prints
  // two lines.
  return JSON.parse(output.trim().split("\n").at(-1) ?? "");
}

function at(value: unknown, path: string): unknown {
  return path
    .split(".")
    .reduce<unknown>((inner, key) => (inner as Record<string, unknown> | undefined)?.[key], value);
}

beforeAll(async () => {
  const [program, ...script] = scriptOf("start");
  const flags = "--nodes 3 --port 0 --speed 1 --lease-reads --prefer 2 --data-dir".split(" ");
  playground = await playgroundOf(
    startChildProcess(program, [...script, ...flags, directory], root),
  );
  endpoints = (await playground.nodes()).map(({ address }) => address).join(",");
});
afterAll(() => playground?.close());

test("every released pnpm script still exists", () => {
  const released =
    "dev start raft-node raft-client simulate explore mutants stryker bench generate check format " +
    "test picture";
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(released.split(" ")));
});

test("raft-client still accepts the released commands and options, and prints the released JSON fields", async () => {
  for (const [command, fields] of COMMANDS) {
    const response = await raftClient(command.split(" "));
    for (const field of fields.split(" "))
      expect(at(response, field), command + field).toBeDefined();
  }
  const response = await raftClient(TXN.args);
  for (const field of TXN.fields.split(" ")) expect(at(response, field), field).toBeDefined();
});

test("the playground still provides the released JSON fields, recordings and files", async () => {
  const fields =
    "address appliedIndex commitIndex health id incarnation lastIndex leaderId pid role term";
  await eventually("a node that reports every field", async () => {
    const nodes = await playground.nodes();
    return nodes.find((node) => fields.split(" ").every((field) => field in node));
  });
  const recording = await (await fetch(`${playground.url}/recording.jsonl`)).text();
  const observations = recording
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Observation);
  for (const field of ["nodeId", "incarnation", "sequence", "timeUs", "body"]) {
    expect(
      observations.every((observation) => field in observation),
      field,
    ).toBe(true);
  }
  const fieldsByKind = {
    "role-changed": "leaderId reason role term votedFor",
    "message-received": "id message sentAtUs target",
    "health-changed": "address cause health lastWords pid",
    "log-appended": "entries",
    "commit-advanced": "commitIndex",
    "request-started": "description requestId write",
    "request-finished": "detail durationUs outcome requestId",
    "speed-changed": "frozen speed",
  };
  for (const [kind, fields] of Object.entries(fieldsByKind)) {
    const body = observations.find((each) => each.body.kind === kind)?.body;
    for (const field of fields.split(" ")) expect(body, kind).toHaveProperty(field);
  }
  const page = await fetch(`${playground.url}/history.html`);
  expect(page.headers.get("content-type")).toContain("text/html");
  expect((await fetch(`${playground.url}/history.jsonl`)).status).toBe(200);
  const files = ["members.json", "node-1.yaml", "node-1.log", "node-1/incarnation"];
  expect(files.filter((file) => !existsSync(join(directory, file)))).toEqual([]);
});

test("a node still starts with the released configuration keys and a custom state machine", async () => {
  const [port] = await freePorts(1);
  const file = join(directory, "released.yaml");
  const text = readFileSync(join(surface, "node.yaml"), "utf8")
    .replaceAll("PORT", String(port))
    .replace("DIRECTORY", directory)
    .replace("STATE_MACHINE", join(surface, "counter.ts"));
  writeFileSync(file, text);
  const [program, ...script] = scriptOf("raft-node");
  const node = startChildProcess(program, [...script, "--config", file], root);
  onTestFinished(() => stopChildProcess(node));
  const listening = () => /^{"event":"listening".*$/m.exec(node.output())?.[0];
  const line = await eventually("the node's listening event", listening, 60_000);
  expect(JSON.parse(line)).toEqual({
    event: "listening",
    address: `127.0.0.1:${port}`,
    id: 1,
    incarnation: 1,
  });
});

test("the libraries still export the released names, and a program written against them runs", () => {
  const released = readFileSync(join(surface, "libraries.txt"), "utf8").matchAll(
    /^raftarium\/(\w+)\n((?: .*\n)+)/gm,
  );
  for (const [, library = "", names = ""] of released) {
    const source = readFileSync(join(root, `apps/raftarium/libraries/${library}.ts`), "utf8");
    const exported = [...source.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(
      ([, list = ""]) => list.match(/\w+/g) ?? [],
    );
    expect(exported, library).toEqual(expect.arrayContaining(names.match(/\w+/g) ?? []));
  }
  execFileSync("tsc", ["-b", "apps/raftarium", "test"], { cwd: root, stdio: "inherit" });
  const output = execFileSync(process.execPath, [join(surface, "simulated.ts")], {
    encoding: "utf8",
  });
  expect(output).toBe("all as it was\n");
});

test("the protos have no breaking change since the last release", () => {
  const against = ["breaking", "--against", join(surface, "protos.binpb")];
  execFileSync("buf", against, { cwd: root, stdio: "inherit" });
});
