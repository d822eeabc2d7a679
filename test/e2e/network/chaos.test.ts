/** A short run of `pnpm chaos`. Long ones are for whoever has the time: `pnpm chaos --minutes 30`. */
import { join } from "node:path";
import { expect } from "vitest";
import { run } from "../processes/spawn.ts";
import { REPORTS } from "../../support/reports.ts";
import { networkTest } from "./network-test.ts";

const main = join(import.meta.dirname, "../../tools/chaos/main.ts");

networkTest("under every kind of fault, mixed, nothing is violated and nothing lost", async () => {
  const out = join(REPORTS, "chaos");
  const args = ["--minutes", "0.35", "--seed", "13083", "--out", out];
  const running = run(process.execPath, [main, ...args]);
  const code = await running.ended;
  const said = running.output();
  expect(code, said).toBe(0);
  expect(said).toContain("nothing was violated, nothing lost, and no node ended by itself");
  process.stdout.write(said);
});
