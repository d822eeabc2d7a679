/** Builds the web UI if it is missing or older than its sources. */
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildDirectory } from "./build-directory.ts";
import { WEB_UI_DIRECTORY } from "./static-server.ts";
import { isStale } from "./stale.ts";

/** The example programs whose source the web UI displays. */
const PROGRAMS = "examples/your-own-program";
/** The page of the manual to which the web UI links. */
const RECOVERY_GUIDE = "docs/guides/backup.md";
/** The source directories of the web UI. */
const SOURCES = [WEB_UI_DIRECTORY, "packages", PROGRAMS];
/** Vite's output directory, as set in apps/web/vite.config.ts. */
export const BUILT_PAGE_DIRECTORY = join(WEB_UI_DIRECTORY, "dist/page");
const FONTS = "@fontsource-variable";
const MAIN = fileURLToPath(new URL("./build-main.ts", import.meta.url));

/**
 * Returns the directory of the built web UI, rebuilding it if stale. If the build fails, reports
 * the error and falls back to an older build, or rejects if there is none.
 */
export async function ensureWebUiBuilt(
  root: string,
  dataDir: string | null,
  report: (text: string) => void,
): Promise<string> {
  const isFresh = (directory: string) => !isStale(root, join(directory, "index.html"), SOURCES);
  const defaultDirectory = join(root, BUILT_PAGE_DIRECTORY);
  if (isFresh(defaultDirectory)) return defaultDirectory;
  const dist = buildDirectory(defaultDirectory, dataDir);
  if (isFresh(dist)) return dist;
  try {
    if (realpathSync(root).includes("?")) {
      throw new Error(`Vite expects a path without '?', got ${root}; rename that directory`);
    }
    await rebuild(root, dist);
    return dist;
  } catch (error) {
    const problem = `cannot build the web UI: ${error instanceof Error ? error.message : String(error)}`;
    const older = [dist, defaultDirectory].find((directory) =>
      existsSync(join(directory, "index.html")),
    );
    if (older === undefined) throw new Error(problem, { cause: error });
    report(`${problem}\nServing an older build instead.`);
    return older;
  }
}

/**
 * Builds into a temporary directory and then swaps it in, so that a running playground can keep
 * serving the old build. The build runs in a child process, because Vite would otherwise keep 500 MB
 * in use for the playground's lifetime.
 */
async function rebuild(root: string, dist: string): Promise<void> {
  const outDir = `${dist}-${process.pid}`;
  const startTime = new Date();
  const copy = copySourcesIfNeeded(root);
  const folders = copy === null ? [outDir] : [outDir, copy];
  const built = Promise.withResolvers<void>();
  const child = execFile(process.execPath, [MAIN, root, ...folders], (error, _stdout, stderr) => {
    if (error === null) built.resolve();
    else built.reject(new Error(stderr.trim() || error.message));
  });
  const cleanUp = (): void => {
    process.off("exit", cleanUp);
    child.kill("SIGKILL");
    // The retries cover a file that the child was still creating.
    for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  };
  // A failed start or a signal ends this process without waiting for the build.
  process.on("exit", cleanUp);
  try {
    await built.promise;
    // Set the mtime to the start of the build, so that sources changed during the build make it
    // stale.
    utimesSync(join(outDir, "index.html"), startTime, startTime);
    rmSync(dist, { recursive: true, force: true });
    renameSync(outDir, dist);
  } finally {
    cleanUp();
  }
}

/** Builds the web UI into `outDir`, and returns the paths of all its source files. */
export async function buildWebUi(root: string, outDir: string): Promise<readonly string[]> {
  const copy = copySourcesIfNeeded(root);
  try {
    return await runVite(root, outDir, copy);
  } finally {
    if (copy !== null) rmSync(copy, { recursive: true, force: true });
  }
}

/** Like `buildWebUi`, with the result of `copySourcesIfNeeded`. */
export async function runVite(
  root: string,
  outDir: string,
  copy: string | null,
): Promise<readonly string[]> {
  const { build } = await import("vite");
  const source = copy ?? root;
  // The result of the build lists a worker as one asset, without its sources.
  const workerFiles: string[] = [];
  const collector = {
    name: "worker-files",
    renderChunk: (_code: string, chunk: { moduleIds: string[] }) =>
      void workerFiles.push(...chunk.moduleIds),
  };
  const built = await build({
    root: join(source, WEB_UI_DIRECTORY),
    configLoader: "native",
    logLevel: "silent",
    clearScreen: false,
    build: { outDir, emptyOutDir: true },
    worker: { plugins: () => [collector] },
    resolve: { alias: copy === null ? {} : { [FONTS]: join(copy, FONTS) } },
  });
  const outputs = "output" in built ? built.output : [];
  const pageFiles = outputs.flatMap((file) =>
    file.type === "chunk"
      ? file.moduleIds.map((id) =>
          id.replace(join(source, WEB_UI_DIRECTORY), join(root, WEB_UI_DIRECTORY)),
        )
      : file.originalFileNames.map((name) => join(root, WEB_UI_DIRECTORY, name)),
  );
  return [...pageFiles, ...workerFiles];
}

function isSource(path: string): boolean {
  return !["node_modules", "dist"].includes(basename(path));
}

/**
 * Copies the sources to a temporary directory if the checkout's path contains a #, which Vite
 * treats as the end of a worker's or CSS asset's path. Returns the copy's path, or null if no copy
 * is needed.
 */
function copySourcesIfNeeded(root: string): string | null {
  if (!realpathSync(root).includes("#")) return null;
  const copy = mkdtempSync(join(tmpdir(), "raftarium-web-"));
  const settings = readdirSync(root).filter((name) => name.startsWith("tsconfig."));
  for (const name of settings) cpSync(join(root, name), join(copy, name));
  for (const name of [WEB_UI_DIRECTORY, PROGRAMS, RECOVERY_GUIDE]) {
    cpSync(join(root, name), join(copy, name), { recursive: true, filter: isSource });
  }
  // Without this file, Vite uses the parent tsconfig.json, which references folders that were not
  // copied.
  writeFileSync(join(copy, PROGRAMS, "tsconfig.json"), "{}");
  for (const name of ["packages", join(WEB_UI_DIRECTORY, "node_modules")]) {
    // On Windows, a junction needs no privilege. Other systems ignore the type.
    symlinkSync(join(root, name), join(copy, name), "junction");
  }
  const fonts = join(root, WEB_UI_DIRECTORY, "node_modules", FONTS);
  for (const name of readdirSync(fonts)) {
    cpSync(realpathSync(join(fonts, name)), join(copy, FONTS, name), { recursive: true });
  }
  return copy;
}
