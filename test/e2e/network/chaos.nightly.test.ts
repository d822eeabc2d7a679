/** A short run of `pnpm chaos`. For a long run, use `pnpm chaos --minutes 30`. */
import { join } from "node:path";
import { expect } from "vitest";
import { startChildProcess } from "../processes/spawn.ts";
import { REPORTS_DIRECTORY } from "../../support/reports.ts";
import { networkTest } from "./network-test.ts";

const main = join(import.meta.dirname, "../../../tools/chaos/main.ts");

networkTest(
  "a short chaos run with mixed faults finds no violation, lost write or unexpected exit",
  async () => {
    const out = join(REPORTS_DIRECTORY, "chaos");
    const args = ["--minutes", "0.35", "--seed", "13083", "--out", out];
    const running = startChildProcess(process.execPath, [main, ...args]);
    const code = await running.ended;
    const output = running.output();
    expect(code, output).toBe(0);
    expect(output).toContain(
      "No invariant was violated, no write was lost, and no node exited unexpectedly.",
    );
    process.stdout.write(output);
  },
);
