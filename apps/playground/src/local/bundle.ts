/** The node's program in one file: it starts in less than half the time of its sources. */
import { mkdirSync, renameSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BuildOptions, OutputFile, Plugin } from "esbuild";
import { buildDirectory } from "../web-ui/build-directory.ts";
import { isStale } from "../web-ui/stale.ts";

/** What the node is made of. */
const SOURCES = ["apps/node", "packages"];

/** CommonJS dependencies expect these globals. */
export const BANNER = `
import { createRequire as createRequireForBundle } from "node:module";
import { fileURLToPath as fileURLToPathForBundle } from "node:url";
const require = createRequireForBundle(import.meta.url);
const __filename = fileURLToPathForBundle(import.meta.url);
const __dirname = fileURLToPathForBundle(new URL("..", import.meta.url));
`;

/**
 * V8 keeps a program's text in memory, at two bytes a character if any of them is not ASCII. Names stay, and lines
 * are short enough to find the place that a stack names. A source map would cost a node 65 MB once it prints a stack.
 */
export const COMPACT = {
  minifyWhitespace: true,
  lineLimit: 200,
  legalComments: "none",
} as const;

/**
 * An `import` of node:http reads all that it exports, and so loads Node.js' WebSocket, which takes each node 20 ms
 * and 2 MB. Its `require` does not.
 */
const requireHttp: Plugin = {
  name: "require-http",
  setup(build) {
    build.onResolve({ filter: /^node:http$/ }, () => ({ path: "http", namespace: "required" }));
    build.onLoad({ filter: /^/, namespace: "required" }, () => ({
      contents: 'module.exports = require("http")',
    }));
  },
};

const PROGRAM = "raft-node.mjs";

/** Bundles apps/node of the repository at `root`, unless that is done; returns the program's path. */
export async function bundleNode(root: string, dataDir: string | null): Promise<string> {
  const first = join(root, "apps/node/dist");
  if (!isStale(root, join(first, PROGRAM), SOURCES)) return join(first, PROGRAM);
  const directory = buildDirectory(first, dataDir);
  const program = join(directory, PROGRAM);
  if (!isStale(root, program, SOURCES)) return program;
  await build(root, program, []);
  return program;
}

/** The same with changes of its own, in a program of its own name; always made anew. */
export async function bundleWith(
  root: string,
  dataDir: string | null,
  name: string,
  plugin: Plugin,
): Promise<string> {
  const directory = buildDirectory(join(root, "apps/node/dist"), dataDir);
  const program = join(directory, `${name}.mjs`);
  await build(root, program, [plugin]);
  return program;
}

let buildCount = 0;

/** esbuild's own process would stay for as long as the playground does, with 100 MB. */
async function runEsbuild(options: BuildOptions & { write: false }): Promise<OutputFile[]> {
  const esbuild = await import("esbuild");
  buildCount += 1;
  try {
    return (await esbuild.build(options)).outputFiles;
  } finally {
    buildCount -= 1;
    if (buildCount === 0) await esbuild.stop();
  }
}

async function build(root: string, program: string, plugins: Plugin[]): Promise<void> {
  const begun = new Date();
  const outputFiles = await runEsbuild({
    entryPoints: [join(root, "apps/node/src/main.ts")],
    absWorkingDir: root,
    outfile: program,
    write: false,
    bundle: true,
    platform: "node",
    target: "node24",
    format: "esm",
    ...COMPACT,
    logLevel: "silent",
    banner: { js: BANNER },
    plugins: [requireHttp, ...plugins],
  });
  mkdirSync(dirname(program), { recursive: true });
  for (const { contents } of outputFiles) {
    // Whole or not at all, for another playground that starts at the same moment.
    const draft = `${program}.${process.pid}`;
    writeFileSync(draft, contents);
    // Stamped with the time when the build began, so that sources that change meanwhile make it
    // stale.
    utimesSync(draft, begun, begun);
    renameSync(draft, program);
  }
}
