/**
 * Every command of README, CONTRIBUTING, docs and examples is typed as it stands there, page after page:
 * while that runs which the page says must run. What is left out is listed with the reason.
 */
import { spawnSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { networkTest } from "../network/network-test.ts";
import { whatIsMissing } from "../network/namespace.ts";
import { eventually } from "../processes/spawn.ts";
import { blocks, commandsOf, shellBlocks, type Block } from "./markdown.ts";
import { Terminals } from "./terminal.ts";

/** What a program says once others can use it. */
const READY = /"event":"listening"|Raftarium is ready at/;
/** A few of what the docs have by the thousand. */
const shortened = (command: string): string => command.replace(/--seeds \d+/, "--seeds 2");

/** The first program of a block that this machine lacks, in words. */
function missingProgram(block: Block): string | undefined {
  const missing = commandsOf(block)
    .map((command) => command.split(" ")[0] ?? "")
    .find(
      (program) =>
        !["pnpm", "npx"].includes(program) &&
        spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0,
    );
  return missing && `${missing} is not installed`;
}

async function type(terminals: Terminals, block: Block): Promise<void> {
  for (const command of commandsOf(block)) {
    if (block.marks.has("terminals") || command.includes("# until Ctrl-C")) {
      const running = terminals.start(command);
      const said = (): string | undefined => {
        const output = running.output();
        return (block.marks.has("terminals") ? READY.test(output) : output !== "")
          ? output
          : undefined;
      };
      const ended = running.ended.then((exit) => {
        throw new Error(`${command}: exit ${exit}\n${running.output()}`);
      });
      await Promise.race([eventually(`${command} says something`, said, 60_000), ended]);
      if (!block.marks.has("terminals")) {
        running.child.kill("SIGINT");
        expect(await running.ended.catch(() => null), command).toBe(0);
      }
    } else if (block.marks.has("again")) {
      await eventually(command, () => terminals.do(command));
    } else await terminals.do(shortened(command));
  }
}

/** What has to run for some commands; "": nothing. */
const settings = new Set(shellBlocks.map(({ marks }) => marks.get("starts") ?? ""));

describe.each([...settings])("while this runs: '%s'", (setting) => {
  let terminals: Terminals;
  beforeAll(async () => {
    if (whatIsMissing() !== undefined) return;
    terminals = await Terminals.open();
    for (const { marks, text } of blocks) {
      const file = marks.get("file");
      if (file !== undefined) terminals.save(file, text);
    }
    for (const block of shellBlocks) {
      if (setting !== "" && block.marks.get("before") === setting) await type(terminals, block);
    }
    const starting = shellBlocks.find(
      ({ marks }) => setting !== "" && marks.get("starts") === setting,
    );
    if (starting !== undefined) await type(terminals, starting);
  });
  afterAll(() => terminals?.close());

  function typeInTest(block: Block): void {
    const title = `${block.place} ${commandsOf(block)[0]}`;
    const reason = block.marks.get("skip") ?? missingProgram(block);
    if (reason === undefined) networkTest(title, () => type(terminals, block));
    else test.skipIf(true)(`${title} (not typed: ${reason})`, () => {});
  }

  if (setting === "nodes") {
    networkTest("raft-client status shows the three, and no default ports of others", async () => {
      const [, ...rows] = (await terminals.do("pnpm raft-client status")).trim().split("\n");
      const endpoints = rows.map((row) => row.split(" ")[0]);
      expect(endpoints).toEqual(["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]);
    });
  }

  for (const block of shellBlocks) {
    const { marks } = block;
    if (
      (marks.get("with") ?? "") !== setting ||
      ["starts", "before", "after"].some((m) => marks.has(m))
    )
      continue;
    typeInTest(block);
  }

  if (setting !== "") {
    networkTest("Ctrl-C ends it all", async () => {
      expect(new Set(await terminals.interruptAll())).toEqual(new Set([0]));
    });
    for (const block of shellBlocks) if (block.marks.get("after") === setting) typeInTest(block);
  }
});
