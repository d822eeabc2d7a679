/** Tests the flags with which `raftarium node` re-executes itself. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chooseNodeFlags } from "@raftarium/system/node-flags";
import { expect, test } from "vitest";

test("the node's process gets the chosen flags on its command line, and none in NODE_OPTIONS", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-flags-"));
  const [launcher, program] = [join(directory, "launcher.mjs"), join(directory, "program.mjs")];
  const module = JSON.stringify(import.meta.resolve("./node.ts"));
  writeFileSync(launcher, `await (await import(${module})).runNode(process.argv[2], []);`);
  writeFileSync(
    program,
    "console.log(JSON.stringify([process.env.NODE_OPTIONS, process.execArgv]))",
  );
  const { execPath } = process;
  const execArgv = ["--memory-reducer"];
  const env = { ...process.env, NODE_OPTIONS: "" };
  const output = execFileSync(execPath, [...execArgv, launcher, program], {
    env,
    encoding: "utf8",
  });
  const flags = chooseNodeFlags(undefined, { execPath, execArgv });
  expect(JSON.parse(output)).toEqual(["", [...execArgv, ...flags]]);
});
