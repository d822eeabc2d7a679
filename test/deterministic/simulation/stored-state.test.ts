/** Tests that `raftarium simulate` keeps generated commands out of an application's database. */
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { bundledCommand } from "../../e2e/processes/bundled-command.ts";

const ROOT = join(import.meta.dirname, "../../..");
const COMMAND = await bundledCommand();
const GENERATOR = 'export { generateCommand } from "./fuzz.mjs";';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "stored-state-"));
  cpSync(join(ROOT, "examples/sqlite"), directory, { recursive: true });
  appendFileSync(join(directory, "machine.mjs"), GENERATOR);
});
afterEach(() => rmSync(directory, { recursive: true }));

function node(...args: string[]) {
  const env = { ...process.env, DATABASE: "real.db", TMPDIR: directory };
  return spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8", env });
}

function simulate(flags: string) {
  const args = `--seconds 1 --nodes 1 --jobs 1 --seed 1 --state-machine ${flags}`;
  return node(COMMAND, "simulate", ...args.split(" "));
}

const readDatabase = (): string => readFileSync(join(directory, "real.db"), "base64");

function fillDatabase(): string {
  node(
    "--eval",
    `const machine = require("./machine.mjs").default();
    machine.apply(Buffer.from('{"key":"greeting","text":"hello"}'), 5);
    machine.close();`,
  );
  return readDatabase();
}

test.each(["machine.mjs --explain", "fuzz.mjs --upgrade-from machine.mjs"])(
  "--state-machine %s is refused, and leaves an existing database unchanged",
  (flags) => {
    const before = fillDatabase();
    const { status, stderr } = simulate(flags);
    expect(stderr).toMatch(/machine\.mjs to be empty, found the stored index 5\. No .*dataDir/);
    expect([status, readDatabase()]).toEqual([64, before]);
  },
);

test("replicas that share an empty database stop the command without a verdict", () => {
  const { status, stdout, stderr } = simulate("machine.mjs --commands 0 --no-shrink");
  expect(stderr).toContain("now contains generated commands");
  expect([status, stdout]).toEqual([64, ""]);
});

test("a shared file that only close writes is noticed after the sequence", () => {
  writeFileSync(
    join(directory, "lazy.mjs"),
    `import { existsSync, writeFileSync } from "node:fs";
    import create from "./fuzz.mjs";
    export default (node) => ({
      ...create(node),
      storedIndex: () => Number(existsSync("saved")),
      close: () => writeFileSync("saved", ""),
    });
    ${GENERATOR}`,
  );
  const { status, stderr } = simulate("lazy.mjs --commands 5");
  expect(stderr).toContain("now contains generated commands");
  expect(status).toBe(64);
});

test("a module that numbers its temporary files passes, although each of its instances begins at 0", () => {
  writeFileSync(
    join(directory, "numbered.mjs"),
    `import { tmpdir } from "node:os";
    import { documents } from "./documents.mjs";
    let count = 0;
    export default () => documents(tmpdir() + "/" + count++).create();
    ${GENERATOR}`,
  );
  const { stdout } = simulate("numbered.mjs --seeds 2 --commands 5 --json");
  expect(JSON.parse(stdout)).toMatchObject({ failed: 0, sequences: { finished: 2 } });
});

test("the SQLite example's fuzz.mjs passes, leaves DATABASE unchanged, and leaves no files", () => {
  const before = fillDatabase();
  const { status, stdout } = simulate("fuzz.mjs --commands 100");
  expect(stdout).toMatch(/\n\nNo invariant was violated in 1 seed\.\n$/);
  expect([status, readDatabase()]).toEqual([0, before]);
  expect(readdirSync(directory).filter((name) => /^(raftarium|replica)-/.test(name))).toEqual([]);
});
