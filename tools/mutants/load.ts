/** Patches a temporary copy of a package's source and imports the copy. */
import type { Patch, Mutant } from "./mutant.ts";
import {
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import type * as Kv from "@raftarium/kv";
import type * as Node from "@raftarium/node";
import type * as Raft from "@raftarium/raft";
import type * as Services from "@raftarium/services";
import type * as Storage from "@raftarium/storage";
import type { Sabotage } from "@raftarium/simulator";

const PACKAGES = new URL("../../packages/", import.meta.url);

export interface LoadedPackage extends Disposable {
  /** The exports of the package's `index.ts`. */
  readonly exports: unknown;
}

export interface LoadedMutant extends Disposable {
  readonly sabotage: Sabotage;
}

/**
 * Applies patches to the files in `src`.
 *
 * @throws Error if a patch does not match exactly once.
 */
export function patchSources(
  src: string,
  packageName: string,
  patches: readonly Patch[],
  title: string,
): void {
  for (const patch of patches) {
    const path = join(src, patch.file);
    writeFileSync(path, applyPatch(readFileSync(path, "utf8"), patch, packageName, title));
  }
}

/**
 * Returns the patched source of one file.
 *
 * @throws Error if the patch does not match exactly once.
 */
export function applyPatch(
  source: string,
  { file, from, to }: Patch,
  packageName: string,
  title: string,
): string {
  const parts = source.split(from);
  if (parts.length === 2) return parts.join(to);
  throw new Error(
    `cannot patch "${title}": expected ${file} of ${packageName} ` +
      `to have this once, found it ${parts.length - 1} times: ${from}`,
  );
}

/**
 * Bundles a package without its dependencies. One bundle loads several times faster than a copy of
 * every source file.
 *
 * @param patched the contents that replace the files at these paths
 */
async function bundle(
  entry: string,
  patched: ReadonlyMap<string, string>,
  outfile: string,
): Promise<void> {
  const overlay: Plugin = {
    name: "overlay",
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = patched.get(path);
        return contents === undefined ? undefined : { contents, loader: "ts" };
      }),
  };
  await build({
    entryPoints: [entry],
    outfile,
    bundle: true,
    packages: "external",
    format: "esm",
    target: "node24",
    logLevel: "silent",
    plugins: [overlay],
  });
}

/**
 * Imports a patched copy of a package. `title` identifies the patches in error messages.
 *
 * @throws Error if a patch no longer matches the source.
 */
export async function loadPatched(
  packageName: string,
  patches: readonly Patch[],
  title: string,
): Promise<LoadedPackage> {
  const home = fileURLToPath(new URL(`${packageName}/`, PACKAGES));
  const patched = new Map<string, string>();
  for (const patch of patches) {
    const path = realpathSync(join(home, "src", patch.file));
    const source = patched.get(path) ?? readFileSync(path, "utf8");
    patched.set(path, applyPatch(source, patch, packageName, title));
  }
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mutant-"));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  try {
    const outfile = join(directory, `${packageName}.mjs`);
    await bundle(join(home, "src/index.ts"), patched, outfile);
    // On Windows, a junction needs no privilege. Other systems ignore the type.
    symlinkSync(join(home, "node_modules"), join(directory, "node_modules"), "junction");
    const url = pathToFileURL(outfile).href;
    const exports: unknown = await import(/* @vite-ignore */ url);
    return { exports, [Symbol.dispose]: remove };
  } catch (error) {
    remove();
    throw error;
  }
}

/**
 * Imports a mutant's patched package and returns the components that the simulator substitutes.
 *
 * @throws Error if a patch no longer matches the source.
 */
export async function loadMutant(mutant: Mutant): Promise<LoadedMutant> {
  const loaded = await loadPatched(mutant.packageName, mutant.patches, mutant.bug);
  try {
    const sabotage = selectComponents(mutant, loaded.exports as PatchedExports);
    return { sabotage, [Symbol.dispose]: () => loaded[Symbol.dispose]() };
  } catch (error) {
    loaded[Symbol.dispose]();
    throw error;
  }
}

/** The exports of a patched package. */
type PatchedExports = Partial<
  typeof Raft & typeof Node & typeof Services & typeof Storage & typeof Kv
>;

/** The files of services that a `Sabotage` can replace. Bugs in the others need `--ordinary`. */
const REPLACEABLE_SERVICES = /^client\/(call-state|retries|session-pool)\.ts$/;

function selectComponents({ packageName, patches }: Mutant, loaded: PatchedExports): Sabotage {
  switch (packageName) {
    case "raft":
      return { createRaft: required(loaded.createRaft) };
    case "node":
      return {
        startRaftNode: required(loaded.startRaftNode),
        foundersAtStart: required(loaded.foundersAtStart),
        withSessions: required(loaded.withSessions),
        Attempts: required(loaded.RequestDispatcher),
        Turns: required(loaded.CooperativeScheduler),
        confirmLeadership: required(loaded.confirmLeadership),
        BoundedStream: required(loaded.BoundedStream),
        ImpliedHeartbeats: required(loaded.ImpliedHeartbeats),
      };
    case "services":
    case "protocol":
      if (patches.every(({ file }) => REPLACEABLE_SERVICES.test(file))) {
        return { Retries: required(loaded.Retries), SessionPool: required(loaded.SessionPool) };
      }
      throw new Error(
        `expected a bug in a component that the simulator can replace, got one in ${packageName}; add --ordinary`,
      );
    case "storage":
      return { openStorage: required(loaded.openStorage) };
    case "kv":
      return {
        createKv: required(loaded.createKv),
        Lessor: required(loaded.Lessor),
        Watches: required(loaded.Watches),
        WatchStream: required(loaded.WatchStream),
        abandonEntry: required(loaded.abandonEntry),
        waitForTurn: required(loaded.waitUntilFirst),
      };
  }
}

function required<Component>(component: Component | undefined): Component {
  if (component === undefined)
    throw new Error("expected the patched package to export the component, found none");
  return component;
}
