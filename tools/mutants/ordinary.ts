/**
 * Implements `pnpm mutants --ordinary`, which measures the share of bugs that `pnpm simulate` finds
 * with its default settings.
 */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { invariantName } from "@raftarium/narration";
import { print, markdownRow } from "../../test/support/command.ts";
import type { Options } from "./options.ts";
import { rejectBrokenPatch } from "./oracles.ts";
import { overlayOf, ROOT, type SourceOverlay } from "./patches.ts";

/** The fields of the output of `pnpm simulate --json` that are used here. */
interface Campaign {
  readonly processorSeconds: number;
  readonly failures: readonly {
    readonly seed: number;
    readonly invariant: string;
    readonly explanation: string;
  }[];
  readonly overBudget: readonly { readonly seed: number; readonly budget: string }[];
  readonly story?: readonly string[];
}

/** Keeps the checks strict even if the maintainer has uncommitted changes in the core. */
const STRICT_CHECKS = [
  join(ROOT, "packages/system/src/edited-core.ts"),
  "export const isCoreEdited = () => false;",
] as const;

/** Runs `pnpm simulate` as if the files of `overlay` were on disk. */
export function simulateWithOverlay(
  overlay: SourceOverlay,
  args: readonly string[],
  stderr: "pipe" | "inherit" = "pipe",
): SpawnSyncReturns<string> {
  return runWithOverlay(overlay, [join(ROOT, "apps/simulate/src/main.ts"), ...args], stderr);
}

/** Runs Node.js with these arguments as if the files of `overlay` were on disk. */
export function runWithOverlay(
  overlay: SourceOverlay,
  args: readonly string[],
  stderr: "pipe" | "inherit" = "pipe",
): SpawnSyncReturns<string> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-overlay-"));
  try {
    const file = join(directory, "overlay.json");
    const sources = [STRICT_CHECKS, ...overlay].map(([path, source]) => [
      pathToFileURL(path).href,
      source,
    ]);
    writeFileSync(file, JSON.stringify(Object.fromEntries(sources)));
    const preload = new URL("overlay.ts", import.meta.url).href;
    return spawnSync(process.execPath, ["--import", preload, ...args], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", stderr],
      env: { ...process.env, RAFTARIUM_OVERLAY: file },
    });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Prints one row for each bug, and returns the exit code. */
export function runOrdinarySeeds(options: Options): number {
  const { firstSeed, seedsMax, jobs, explain } = options;
  const chosen = options.chosen.filter(({ unreachable }) => unreachable === undefined);
  const overlays = chosen.map(overlayOf);
  const args = ["--seed", firstSeed, "--seeds", seedsMax, "--jobs", jobs, "--bail", "--json"];
  args.push(explain ? "--explain" : "--no-shrink");
  print(markdownRow(["Bug", "first failing seed", "invariant", "CPU seconds"]));
  print(markdownRow(["---", "---", "---", "---"]));
  let foundCount = 0;
  let totalSeconds = 0;
  for (const [index, { bug }] of chosen.entries()) {
    const { status, stdout, stderr } = simulateWithOverlay(overlays[index]!, args.map(String));
    if (stdout === "" || (status !== 0 && status !== 1)) {
      throw new Error(`expected a result of the simulation of "${bug}", got:\n${stderr}`);
    }
    const { failures, overBudget, processorSeconds, story } = JSON.parse(stdout) as Campaign;
    failures.forEach(rejectBrokenPatch);
    const [first] = [
      ...failures,
      ...overBudget.map(({ seed, budget }) => ({ seed, invariant: `(budget of ${budget})` })),
    ].toSorted((left, right) => left.seed - right.seed);
    if (first !== undefined) foundCount += 1;
    totalSeconds += processorSeconds;
    const seed = first === undefined ? `none of ${seedsMax}` : String(first.seed);
    print(
      markdownRow([bug, seed, invariantName(first?.invariant ?? ""), processorSeconds.toFixed(1)]),
    );
    if (first !== undefined && story !== undefined) print(`\n${story.join("\n")}`);
  }
  for (const { bug, unreachable } of options.chosen) {
    if (unreachable !== undefined) print(markdownRow([bug, `not counted: ${unreachable}`, "", ""]));
  }
  const percent = ((100 * foundCount) / Math.max(1, chosen.length)).toFixed(1);
  print(
    `\n${foundCount} of ${chosen.length} found (${percent} %) by seeds ${firstSeed} to ` +
      `${firstSeed + seedsMax - 1}, in ${totalSeconds.toFixed(0)} CPU seconds.`,
  );
  return foundCount === chosen.length ? 0 : 1;
}
