/**
 * Bundles the node program into one file, which starts in less than half the time that its sources
 * take.
 */
import { mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BuildOptions, Plugin } from "esbuild";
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

const DIST = "apps/node/dist";
const PROGRAM = "raft-node.mjs";
/** The two files of the program under `pnpm dev`. */
const DEV_PROGRAM = "dev-node.mjs";
const DEV_CORE = "dev-core.mjs";

/**
 * Bundles apps/node of the repository at `root` if the bundle is stale, and returns the bundle's
 * path.
 */
export async function bundleNode(root: string, dataDir: string | null): Promise<string> {
  const defaultDirectory = join(root, DIST);
  if (!isStale(root, join(defaultDirectory, PROGRAM), NODE_SOURCES))
    return join(defaultDirectory, PROGRAM);
  const program = join(buildDirectory(defaultDirectory, dataDir), PROGRAM);
  if (isStale(root, program, NODE_SOURCES)) await build(root, program, []);
  return program;
}

/**
 * Returns a function like `bundleNode`, which keeps the core in a file of its own. An edit of the
 * core then rebuilds only that file, and the compile cache of the other one stays valid. The
 * function's argument must change whenever a source outside the core does.
 */
export function createDevBundler(
  root: string,
  dataDir: string | null,
): (otherSources: string) => Promise<string> {
  const directory = buildDirectory(join(root, DIST), dataDir);
  const program = join(directory, DEV_PROGRAM);
  let builtInputs: string | undefined;
  return async (otherSources) => {
    const core = await bundleCore(root);
    const inputs = `${core.names.join()};${otherSources}`;
    // Modification times cannot decide later builds, because a restored file can be older than the bundle.
    if (builtInputs === undefined ? isStale(root, program, NODE_SOURCES) : inputs !== builtInputs)
      await build(root, program, [importCore(core.names)]);
    builtInputs = inputs;
    writeAtomically(join(directory, DEV_CORE), core.contents, new Date());
    return program;
  };
}

/** Bundles all entry points of packages/raft into one module, and lists its exports. */
async function bundleCore(root: string): Promise<{ contents: Uint8Array; names: string[] }> {
  const resolveDir = join(root, "packages/raft");
  const manifest = readFileSync(join(resolveDir, "package.json"), "utf8");
  const { exports } = JSON.parse(manifest) as { exports: Record<string, string> };
  const entries = Object.values(exports).filter((path) => !path.includes("/testing/"));
  const contents = entries.map((path) => `export * from "${path}";`).join("");
  const { outputFiles, metafile } = await runEsbuild(root, {
    stdin: { contents, resolveDir },
    metafile: true,
  });
  return {
    contents: outputFiles[0]!.contents,
    names: Object.values(metafile!.outputs)[0]!.exports,
  };
}

/** Imports the core from its own file. With its export `names`, esbuild still reports a missing one. */
function importCore(names: readonly string[]): Plugin {
  return {
    name: "import-core",
    setup(bundler) {
      const namespace = "core";
      bundler.onResolve({ filter: /^@raftarium\/raft(\/|$)/ }, () => ({
        path: "@raftarium/raft",
        namespace,
      }));
      bundler.onResolve({ filter: /^/, namespace }, ({ path }) => ({ path, external: true }));
      bundler.onLoad({ filter: /^/, namespace }, () => ({
        contents: `export { ${names.join()} } from "./${DEV_CORE}";`,
      }));
    },
  };
}

/** Bundles the node program with an additional plugin, under its own name. Always rebuilds. */
export async function bundleNodeWithPlugin(
  root: string,
  dataDir: string | null,
  name: string,
  plugin: Plugin,
): Promise<string> {
  const directory = buildDirectory(join(root, DIST), dataDir);
  const program = join(directory, `${name}.mjs`);
  await build(root, program, [plugin]);
  return program;
}

let buildCount = 0;

/**
 * Runs a build and then stops esbuild's helper process, which would otherwise keep 100 MB in use.
 */
async function runEsbuild(root: string, options: BuildOptions) {
  const esbuild = await import("esbuild");
  buildCount += 1;
  try {
    return await esbuild.build({
      absWorkingDir: root,
      bundle: true,
      platform: "node",
      target: "node26",
      format: "esm",
      ...COMPACT_BUILD_OPTIONS,
      logLevel: "silent",
      ...options,
      write: false,
    });
  } finally {
    buildCount -= 1;
    if (buildCount === 0) await esbuild.stop();
  }
}

async function build(root: string, program: string, plugins: Plugin[]): Promise<void> {
  // With this modification time, sources that change during the build make the bundle stale.
  const startTime = new Date();
  const { outputFiles } = await runEsbuild(root, {
    entryPoints: [join(root, "apps/node/src/main.ts")],
    outfile: program,
    banner: { js: COMMONJS_BANNER },
    plugins: [requireHttp, ...plugins],
  });
  writeAtomically(program, outputFiles[0]!.contents, startTime);
}

/** Another playground may be reading the file at the same time. */
function writeAtomically(path: string, contents: Uint8Array, modified: Date): void {
  mkdirSync(dirname(path), { recursive: true });
  const temporaryPath = `${path}.${process.pid}`;
  writeFileSync(temporaryPath, contents);
  utimesSync(temporaryPath, modified, modified);
  renameSync(temporaryPath, path);
}
