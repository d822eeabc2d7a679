/** Builds the page, if it is missing or older than what it is made of. */
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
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
import { gzipSync } from "node:zlib";
import { buildDirectory } from "./build-directory.ts";
import { WEB } from "./page.ts";
import { isStale } from "./stale.ts";

/** Programs that the page offers as text. */
const PROGRAMS = "examples/your-own-program";
/** What the page is made of. */
const SOURCES = [WEB, "packages", PROGRAMS];
/** Where Vite puts the built page: apps/web/vite.config.ts. */
const BUILT = join(WEB, "dist/page");
const FONTS = "@fontsource-variable";
const MAIN = fileURLToPath(new URL("./build-page-main.ts", import.meta.url));

/**
 * Gives the directory of the built page. If it can't be built, `report` gets the reason and an
 * older page serves; if there is none, this rejects with the reason.
 */
export async function builtPage(
  root: string,
  dataDir: string | null,
  report: (text: string) => void,
): Promise<string> {
  const isFresh = (directory: string) => !isStale(root, join(directory, "index.html"), SOURCES);
  const first = join(root, BUILT);
  if (isFresh(first)) return first;
  const dist = buildDirectory(first, dataDir);
  if (isFresh(dist)) return dist;
  try {
    if (realpathSync(root).includes("?")) {
      throw new Error(`Vite expects a path without '?', got ${root}; rename that directory`);
    }
    await buildPage(root, dist);
    return dist;
  } catch (error) {
    const problem = `cannot build the page: ${error instanceof Error ? error.message : String(error)}`;
    const older = [dist, first].find((directory) => existsSync(join(directory, "index.html")));
    if (older === undefined) throw new Error(problem, { cause: error });
    report(`${problem}\nAn older page is served.`);
    return older;
  }
}

/** Beside the old one first, so that a playground that serves it misses nothing. */
async function buildPage(root: string, dist: string): Promise<void> {
  const outDir = `${dist}-${process.pid}`;
  const begun = new Date();
  try {
    await renderElsewhere(root, outDir);
    // What changes while it is built makes it stale.
    utimesSync(join(outDir, "index.html"), begun, begun);
    rmSync(dist, { recursive: true, force: true });
    renameSync(outDir, dist);
  } finally {
    rmSync(outDir, { recursive: true, force: true });
  }
}

/** In a process of its own: the playground would keep half a gigabyte for as long as it runs. */
function renderElsewhere(root: string, outDir: string): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [MAIN, root, outDir], (error, _stdout, stderr) => {
      if (error === null) resolve();
      else reject(new Error(stderr.trim() || error.message));
    });
  });
}

/** Writes the page's files, and returns the paths of all that they are made of. */
export async function renderPage(root: string, outDir: string): Promise<readonly string[]> {
  const { build } = await import("vite");
  const copy = copyOutside(root);
  const source = copy ?? root;
  try {
    const built = await build({
      root: join(source, WEB),
      configLoader: "native",
      logLevel: "silent",
      clearScreen: false,
      build: { outDir, emptyOutDir: true },
      resolve: { alias: copy === null ? {} : { [FONTS]: join(copy, FONTS) } },
    });
    pack(join(outDir, "assets"));
    const outputs = "output" in built ? built.output : [];
    return outputs.flatMap((file) =>
      file.type === "chunk"
        ? file.moduleIds.map((id) => id.replace(join(source, WEB), join(root, WEB)))
        : file.originalFileNames.map((name) => join(root, WEB, name)),
    );
  } finally {
    if (copy !== null) rmSync(copy, { recursive: true, force: true });
  }
}

/** For browsers that are far away, behind a tunnel. */
function pack(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (!/\.(js|css)$/.test(name)) continue;
    const path = join(directory, name);
    writeFileSync(`${path}.gz`, gzipSync(readFileSync(path)));
  }
}

function isSource(path: string): boolean {
  return !["node_modules", "dist"].includes(basename(path));
}

/**
 * Vite reads a # in the path of a worker, or of a style sheet's file, as the end of that path. In a
 * checkout with such a name the page is built from a copy elsewhere; null: there is no need.
 */
function copyOutside(root: string): string | null {
  if (!realpathSync(root).includes("#")) return null;
  const copy = mkdtempSync(join(tmpdir(), "raftarium-web-"));
  const settings = readdirSync(root).filter((name) => name.startsWith("tsconfig."));
  for (const name of settings) cpSync(join(root, name), join(copy, name));
  for (const name of [WEB, PROGRAMS]) {
    cpSync(join(root, name), join(copy, name), { recursive: true, filter: isSource });
  }
  // Else Vite takes the one above, which names folders that aren't here.
  writeFileSync(join(copy, PROGRAMS, "tsconfig.json"), "{}");
  for (const name of ["packages", join(WEB, "node_modules")]) {
    symlinkSync(join(root, name), join(copy, name));
  }
  const fonts = join(root, WEB, "node_modules", FONTS);
  for (const name of readdirSync(fonts)) {
    cpSync(realpathSync(join(fonts, name)), join(copy, FONTS, name), { recursive: true });
  }
  return copy;
}
