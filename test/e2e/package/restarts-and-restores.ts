/**
 * Runs the manual's recipes for restarts and restores against the installed package. package.test.ts
 * registers these tests, so that the package is built only once.
 */
import { readFileSync } from "node:fs";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { codeBlocks, commandsOf, type CodeBlock } from "../docs/markdown.ts";
import { stopChildProcess } from "../processes/spawn.ts";
import type { ExternalProject } from "./external-project.ts";

const blockWith = (page: string, part: string): CodeBlock =>
  codeBlocks.find(({ location, text }) => location.startsWith(page) && text.includes(part))!;
const readme = (part: string) => commandsOf(blockWith("examples/sqlite/README.md", part));

export function testRestartsAndRestores(project: ExternalProject): void {
  test("the SQLite example is restored as the manual says, as a trial beside its node and in place", async () => {
    const [port, trialPort] = await freePorts(2);
    const withFreePorts = (text: string): string =>
      text.replaceAll(":7411", `:${port}`).replaceAll(":7111", `:${trialPort}`);
    const shell = (line: string) =>
      [
        "sh",
        "-c",
        `PATH="$PWD/node_modules/.bin:$PATH" exec env ${withFreePorts(line)} 2>&1`,
      ] as const;
    const run = (line: string): string => project.exec(...shell(line));
    const serve = async (line: string) => {
      const node = project.start(...shell(line));
      onTestFinished(() => stopChildProcess(node));
      await expect.poll(() => node.output()).toContain("became leader");
      return node;
    };

    const [copy, ...writes] = readme("cp -R");
    run(copy!);
    for (const file of ["sqlite/main.mjs", "sqlite/node.yaml"])
      project.write(file, withFreePorts(readFileSync(project.path(file), "utf8")));
    writes.forEach(run);
    const node = await serve(readme("raftarium node")[0]!);
    readme("snapshot save").forEach(run);
    await stopChildProcess(node);
    run("node sqlite/main.mjs greeting later");

    project.write(
      "restored.yaml",
      `${withFreePorts(blockWith("docs/guides/backup.md", "cluster: restored").text)}stateMachine: sqlite/machine.mjs\n`,
    );
    const [restore, start] = commandsOf(
      blockWith("docs/guides/state-on-disk.md", "raftarium restore"),
    );
    expect(run(restore!)).not.toContain("replaces");
    await serve(start!);
    expect(run("node sqlite/main.mjs greeting")).toContain('{"text":"later","revision":3}');
    expect(readme("raftarium restore").map(run).at(-1)).toContain('{"text":"hi","revision":2}');
  });
}
