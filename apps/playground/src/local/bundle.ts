/**
 * Bundles the node program into one file, which starts in less than half the time that its sources
 * take.
 */
import { mkdirSync, renameSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BuildOptions, OutputFile, Plugin } from "esbuild";
import { buildDirectory } from "../web-ui/build-directory.ts";
import { isStale } from "../web-ui/stale.ts";

/** The source directories of the node program. */
export const NODE_SOURCES = ["apps/node", "packages"];

/**
 * Code prepended to the bundle. It defines the globals that CommonJS dependencies expect. If an
 * application bundles the result as CommonJS, `import.meta` is empty, and only built-in modules are required.
 */
export const COMMONJS_BANNER = `
import { createRequire as createRequireForBundle } from "node:module";
import { fileURLToPath as fileURLToPathForBundle, pathToFileURL as pathToFileURLForBundle } from "node:url";
const urlForBundle = import.meta.url ?? pathToFileURLForBundle(process.execPath);
const require = createRequireForBundle(urlForBundle);
const __filename = fileURLToPathForBundle(urlForBundle);
const __dirname = fileURLToPathForBundle(new URL("..", urlForBundle));
`;

/**
 * esbuild options that reduce a node's memory use. V8 keeps the source text in memory, at two bytes
 * per character if any character is not ASCII. Identifiers are kept and lines are short, so that
 * stack traces stay usable. A source map would cost 65 MB per node once a stack trace is printed.
 */
export const COMPACT_BUILD_OPTIONS = {
  minifyWhitespace: true,
  lineLimit: 200,
  legalComments: "none",
} as const;

/**
 * Loads node:http with `require`. An `import` evaluates all its exports and so loads Node.js's
 * WebSocket, which costs each node 20 ms and 2 MB.
 */
export const requireHttp: Plugin = {
  name: "require-http",
  setup(build) {
    build.onResolve({ filter: /^node:http$/ }, () => ({ path: "http", namespace: "required" }));
    build.onLoad({ filter: /^/, namespace: "required" }, () => ({
      contents: 'module.exports = require("http")',
    }));
  },
};

const PROGRAM = "raft-node.mjs";

/**
 * Bundles apps/node of the repository at `root` if the bundle is stale, and returns the bundle's
 * path.
 *
 * @param isForced true to build in any case, because a restored file can be older than the bundle.
 */
export async function bundleNode(
  root: string,
  dataDir: string | null,
  isForced = false,
): Promise<string> {
  const defaultDirectory = join(root, "apps/node/dist");
  if (!isForced && !isStale(root, join(defaultDirectory, PROGRAM), NODE_SOURCES))
    return join(defaultDirectory, PROGRAM);
  const directory = buildDirectory(defaultDirectory, dataDir);
  const program = join(directory, PROGRAM);
  if (!isForced && !isStale(root, program, NODE_SOURCES)) return program;
  await build(root, program, []);
  return program;
}

/** Bundles the node program with an additional plugin, under its own name. Always rebuilds. */
export async function bundleNodeWithPlugin(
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

/**
 * Runs a build and then stops esbuild's helper process, which would otherwise keep 100 MB in use.
 */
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
  const startTime = new Date();
  const outputFiles = await runEsbuild({
    entryPoints: [join(root, "apps/node/src/main.ts")],
    absWorkingDir: root,
    outfile: program,
    write: false,
    bundle: true,
    platform: "node",
    target: "node26",
    format: "esm",
    ...COMPACT_BUILD_OPTIONS,
    logLevel: "silent",
    banner: { js: COMMONJS_BANNER },
    plugins: [requireHttp, ...plugins],
  });
  mkdirSync(dirname(program), { recursive: true });
  for (const { contents } of outputFiles) {
    // Write atomically, because another playground may be starting at the same time.
    const temporaryPath = `${program}.${process.pid}`;
    writeFileSync(temporaryPath, contents);
    // Set the mtime to the start of the build, so that sources changed during the build make the
    // bundle stale.
    utimesSync(temporaryPath, startTime, startTime);
    renameSync(temporaryPath, program);
  }
}
