/** Runs the previous release's tests against today's code, to find breaks that no recorded name shows. */
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { install, WORKING_TREE, type Checkout } from "../../tools/release/checkout.ts";
import { releaseRecords } from "../../tools/release/records.ts";
import { print } from "../support/command.ts";
import { comparePackages } from "./compare-packages.ts";

/** Vitest's filters for the tests of embedded nodes, the client and the commands. */
const FILTERS = [
  "packages/server/src/embedded/",
  "packages/server/src/runtime/nondeterminism",
  "packages/node/src/machine/",
  "packages/client/",
  "packages/server/src/commands/",
  "packages/server/src/config/",
  "apps/cli/",
  "apps/drill/",
  "apps/raftarium/",
  "apps/simulate/",
  "test/e2e/package/",
  "test/e2e/processes/attach",
  "test/e2e/processes/cli-clients",
  "test/e2e/processes/cli-lock",
  "test/e2e/processes/client-library",
  "test/e2e/processes/raft-node",
  "test/e2e/processes/state-machine",
  "test/e2e/see/see.",
];

/** These tests pass internal structures to the drill's formatters. */
const EXCLUDED = "apps/drill/src/report/report.e2e.test.ts";

/** Git's pathspecs for the release's files. Today's helpers and examples may be adapted to a break. */
const RESTORED = [
  "*.test.ts",
  "packages/server/src/testing",
  "packages/client/src/testing",
  "test/e2e",
  "examples",
];

/**
 * Runs the tests in a clone of the last commit in `directory`, and returns the exit code. Without
 * filters, it also compares the behavior of both packages.
 */
export async function runPreviousTests(
  directory: string,
  filters: readonly string[],
): Promise<number> {
  const { version, commit } = releaseRecords()[0]!;
  const head = WORKING_TREE.run("git", "rev-parse", "--short", "HEAD");
  print(`Running the tests of ${version} against commit ${head}, without uncommitted changes.`);
  const checkout = install(head, join(directory, "head"));
  // The package must have today's examples, so it is packed before the old ones are restored.
  const env = { ...process.env, PACKED: pack(checkout) };
  // This also deletes the tests that the release did not have.
  checkout.run("git", "restore", `--source=${commit}`, "--", ...RESTORED);
  if (filters.length === 0) rmSync(checkout.path(EXCLUDED));
  const vitest = checkout.path("node_modules/.bin/vitest");
  const args = ["run", ...(filters.length > 0 ? filters : FILTERS)];
  const exitCode =
    spawnSync(vitest, args, { cwd: checkout.root, stdio: "inherit", env }).status ?? 1;
  if (filters.length > 0) return exitCode;
  print(`Comparing the behavior of ${version} and commit ${head}.`);
  const previous = pack(install(commit, join(directory, "previous")));
  return Math.max(exitCode, await comparePackages(directory, [previous, env.PACKED]));
}

function pack(checkout: Checkout): string {
  checkout.run(process.execPath, "apps/raftarium/pack/main.ts", "--out", "packed");
  return checkout.path(checkout.find("packed/*.tgz")[0]!);
}
