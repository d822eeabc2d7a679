/** Runs the JavaScript recipe of protos/README.md as written, against a playground. */
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ExternalProject } from "../package/external-project.ts";
import { stopChildProcess } from "../processes/spawn.ts";
import { startStablePlayground } from "../processes/stable-playground.ts";
import { blocksOf, commandsOf, root } from "./markdown.ts";

const README = "protos/README.md";
const RECIPE = /^## Generating a client$.*?^### Go$/ms;
/** The folder of the checkout that has each package which the recipe may install. */
const DEPENDENTS: Readonly<Record<string, string>> = {
  "@bufbuild/buf": ".",
  "@bufbuild/protoc-gen-es": ".",
  "@bufbuild/protobuf": "apps/web",
  "@connectrpc/connect": "apps/web",
  "@connectrpc/connect-web": "apps/web",
};

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}

/** Stands in for `npm install`, so that the test needs no registry. */
function installFromCheckout(project: ExternalProject, names: readonly string[]): void {
  for (const name of names) {
    const folder = join(root, DEPENDENTS[name]!, "node_modules", name);
    link(folder, project.path("node_modules", name));
    const manifest = readFileSync(join(folder, "package.json"), "utf8");
    const { bin = {} } = JSON.parse(manifest) as { bin?: Record<string, string> };
    for (const [program, file] of Object.entries(bin))
      link(join(folder, file), project.path("node_modules/.bin", program));
  }
}

test("the JavaScript recipe puts a key, crashes a node and follows the cluster's events", async () => {
  const playground = await startStablePlayground(["--nodes", "3", "--speed", "1"]);
  onTestFinished(() => playground.close());
  const project = new ExternalProject();
  onTestFinished(() => project.remove());
  link(root, project.path("global/lib/node_modules/raftarium"));
  const env = [`npm_config_prefix=${project.path("global")}`, "npm_config_offline=true"];

  const [recipe] = RECIPE.exec(readFileSync(join(root, README), "utf8"))!;
  const blocks = blocksOf(README, recipe.replace("http://localhost:7100", playground.url));
  const textOf = (name: string): string =>
    blocks.find(({ annotations }) => annotations.get("guide") === name)!.text;
  for (const name of ["buf.gen.yaml", "main.js"]) project.write(name, textOf(name));
  for (const command of blocks.filter(({ language }) => language === "sh").flatMap(commandsOf)) {
    if (command.startsWith("npm install ")) {
      installFromCheckout(project, command.split(" ").slice(2));
      continue;
    }
    const running = project.start("env", ...env, "sh", "-c", command);
    expect(await running.ended, `${command}\n${running.output()}`).toBe(0);
  }
  expect(await playground.get("fruit")).toBe("pear");
  expect((await playground.nodes())[1]).toMatchObject({ id: "2", health: "HEALTH_CRASHED" });

  await playground.call("RestartNode", { nodeId: "2" });
  project.write("main.js", textOf("main.js") + textOf("observe"));
  const observer = project.start("node", "main.js");
  onTestFinished(() => stopChildProcess(observer));
  await expect.poll(() => observer.output()).toMatch(/^node \d: [a-z]+[A-Z]\w+$/m);
});
