/** Bundles the package's libraries and their type declarations, including all dependencies. */
import { build, type Metafile } from "esbuild";
import { COMPACT_BUILD_OPTIONS } from "@raftarium/app-playground/local/bundle";
import { buildTypes } from "./types.ts";

const PURE = ["raft", "node", "checker", "simulator"];
const FOR_NODE = ["client"];
/** programs.ts bundles the code of these libraries. */
const WITH_PROGRAMS = ["server"];
const sourceOf = (name: string): string => `apps/raftarium/libraries/${name}.ts`;

/** The esbuild options shared by programs and libraries. */
export const BUNDLE_OPTIONS = {
  bundle: true,
  splitting: true,
  format: "esm",
  metafile: true,
  minifySyntax: true,
  legalComments: "none",
  logLevel: "silent",
} as const;

/** @returns esbuild's metafiles, which list the bundled input files. */
export async function buildLibraries(root: string, outDir: string): Promise<Metafile[]> {
  const shared = {
    ...BUNDLE_OPTIONS,
    ...COMPACT_BUILD_OPTIONS,
    absWorkingDir: root,
    outdir: outDir,
  };
  const [pure, forNode] = await Promise.all([
    // These libraries use neither Node.js nor browser APIs, so one build works in both
    // environments.
    build({ ...shared, entryPoints: PURE.map(sourceOf), platform: "neutral", target: "es2024" }),
    build({ ...shared, entryPoints: FOR_NODE.map(sourceOf), platform: "node", target: "node26" }),
    buildTypes(root, [...PURE, ...FOR_NODE, ...WITH_PROGRAMS], outDir),
  ]);
  return [pure.metafile, forNode.metafile];
}
