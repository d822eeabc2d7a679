/**
 * The entry point of `pnpm chaos`, which starts run.ts in new namespaces. options.ts describes the
 * options.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { print, runCommand } from "../../test/support/command.ts";
import { DIE_WITH_PARENT, missingPrerequisite } from "../../test/e2e/network/namespace.ts";
import { readOptions, USAGE, type Options } from "./options.ts";
import { scheduleFor } from "./plan-actions.ts";
import { describeFault } from "./plan.ts";

const EXIT_INCONCLUSIVE = 2;

await runCommand({ usage: USAGE, readOptions, run: main });

async function main(options: Options): Promise<number> {
  if (options.plan) return printPlan(options);
  const missing = missingPrerequisite();
  if (missing !== undefined) {
    process.stderr.write(`cannot start: ${missing}\n`);
    return EXIT_INCONCLUSIVE;
  }
  // The chaos run gets its own network namespace so that it can be a host on the virtual network,
  // and its own mount namespace so that its mounts stay private.
  const [first, ...rest] = DIE_WITH_PARENT;
  const inside = [process.execPath, join(import.meta.dirname, "run.ts"), JSON.stringify(options)];
  const run = spawn(first, [...rest, "unshare", "--net", "--mount", ...inside], {
    stdio: ["ignore", "inherit", "inherit"],
  });
  // Forward signals to the run, which checks the results after the first signal and exits at once
  // after the second.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => run.kill(signal));
  const [code] = (await once(run, "exit")) as [number | null];
  return code ?? EXIT_INCONCLUSIVE;
}

function printPlan(options: Options): number {
  const { tracks, skipped } = scheduleFor(options);
  if (skipped.length > 0)
    print(`skipping actions that chaos runs do not support: ${skipped.join(", ")}`);
  for (const { fromMs, untilMs, fault } of tracks.flat().toSorted((a, b) => a.fromMs - b.fromMs)) {
    const [from, until] = [fromMs, untilMs].map((ms) => (ms / 1000).toFixed(1).padStart(7));
    print(`${from} s to ${until} s  ${describeFault(fault)}`);
  }
  return 0;
}
