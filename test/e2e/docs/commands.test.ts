/**
 * Runs the shell blocks of the README, CONTRIBUTING, docs and examples as written, document by
 * document, with the background processes that the document requires. references.test.ts checks the
 * blocks that are marked `skip`.
 */
import { spawnSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { testUnless } from "../../support/requirements.ts";
import { missingNamespace } from "../network/namespace.ts";
import { eventually, retryOn, type RunningProcess } from "../processes/spawn.ts";
import { codeBlocks, commandsOf, shellBlocks, type CodeBlock } from "./markdown.ts";
import { Terminals } from "./terminal.ts";

/** The errors after which the guides tell the reader to repeat a membership command. */
const NOT_READY = /in sync with leader|no leader|leader changed|ECONNREFUSED/;

const missing = missingNamespace();
const terminalTest = testUnless(missing);

/** Matches the output with which a server announces that it is ready. */
const READY = /"event":"listening"|Raftarium is ready at/;
/** Matches the output with which a command announces the address that it serves. */
const SERVING = /is ready at|http:\/\//;
/**
 * Rewrites a simulation command to run only two seeds, because the commands in the docs run
 * thousands.
 */
const withFewerSeeds = (command: string): string => command.replace(/--seeds \d+/, "--seeds 2");

/** Returns a skip reason that names the first program of a block that is not installed, if any. */
function missingProgram(block: CodeBlock): string | undefined {
  const absent = commandsOf(block)
    .map((command) => command.split(" ")[0] ?? "")
    .find(
      (program) =>
        !["pnpm", "npx", "raftarium"].includes(program) &&
        spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0,
    );
  return absent && `${absent} is not installed`;
}

/** Starts a command and waits until its output matches `ready`. */
async function start(
  terminals: Terminals,
  command: string,
  ready: RegExp,
): Promise<RunningProcess> {
  const running = terminals.start(command);
  const ended = running.ended.then((exit) => {
    throw new Error(`${command}: exit ${exit}\n${running.output()}`);
  });
  await Promise.race([
    eventually(`output from ${command}`, () => ready.test(running.output())),
    ended,
  ]);
  return running;
}

async function runBlock(terminals: Terminals, block: CodeBlock): Promise<void> {
  const { annotations } = block;
  const lines = commandsOf(block);
  // Each command has its own shell, so it repeats the block's `cd`.
  let prefix = "";
  for (const line of lines) {
    const command = prefix + line;
    if (line.startsWith("cd ")) prefix = `${command} && `;
    else if (annotations.has("terminals")) await start(terminals, command, READY);
    else if (annotations.has("serves") && line === lines.at(-1)) {
      await terminals.interrupt(await start(terminals, command, SERVING));
    } else if (annotations.has("watches") && line === lines.at(-1)) {
      expect(await terminals.interrupt(await start(terminals, command, /./)), command).toBe(0);
    } else if (annotations.has("again"))
      await retryOn(NOT_READY, command, () => terminals.exec(command));
    else await terminals.exec(withFewerSeeds(command));
  }
}

/**
 * The names of all background setups, taken from the `starts=` annotations of the docs' code
 * blocks. The empty string stands for commands that need no setup.
 */
const setups = new Set(shellBlocks.map(({ annotations }) => annotations.get("starts") ?? ""));

describe.each([...setups])("commands in the docs, with the background setup '%s'", (setup) => {
  let terminals: Terminals;
  beforeAll(async () => {
    if (missing !== undefined) return;
    terminals = await Terminals.open();
    for (const { annotations, text } of codeBlocks) {
      const file = annotations.get("file");
      if (file !== undefined) terminals.save(file, text);
    }
    for (const block of shellBlocks) {
      if (setup !== "" && block.annotations.get("before") === setup)
        await runBlock(terminals, block);
    }
    const starting = shellBlocks.find(
      ({ annotations }) => setup !== "" && annotations.get("starts") === setup,
    );
    if (starting !== undefined) await runBlock(terminals, starting);
  });
  afterAll(() => terminals?.close());

  function testBlock(block: CodeBlock): void {
    if (block.annotations.has("skip")) return;
    const title = `${block.location} ${commandsOf(block)[0]}`;
    testUnless(missing ?? missingProgram(block))(title, () => runBlock(terminals, block));
  }

  if (setup === "nodes") {
    terminalTest(
      "raftarium client status lists exactly the three running nodes, and no other default endpoints",
      async () => {
        const [, ...rows] = (await terminals.exec("raftarium client status")).trim().split("\n");
        const endpoints = rows.map((row) => row.split(" ")[0]);
        expect(endpoints).toEqual(["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]);
      },
    );
  }

  for (const block of shellBlocks) {
    const { annotations } = block;
    if (
      (annotations.get("with") ?? "") !== setup ||
      ["starts", "before", "after"].some((m) => annotations.has(m))
    )
      continue;
    testBlock(block);
  }

  if (setup !== "") {
    terminalTest("every background process exits with code 0 on Ctrl-C", async () => {
      expect(new Set(await terminals.interruptAll())).toEqual(new Set([0]));
    });
    for (const block of shellBlocks) if (block.annotations.get("after") === setup) testBlock(block);
  }
});
