/** Runs examples/your-own-program/watch.py through the whole drill. */
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { startChildProcess, stopChildProcess } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
const pythonTest = testUnless(missingCommand("python3", "-c", "import aetcd"));

pythonTest("watch.py passes the whole drill without a warning", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-watch-drill-"));
  const report = join(directory, "report.json");
  const options = ["--strict", "--json", report, "--recording", join(directory, "drill.jsonl.gz")];
  const command = ["python3", join(root, "examples/your-own-program/watch.py")];
  const args = [join(root, "apps/drill/src/main.ts"), ...options, "--", ...command];
  const drill = startChildProcess(process.execPath, args, root, process.env);
  onTestFinished(() => stopChildProcess(drill));
  expect(await drill.ended, drill.output()).toBe(0);
  const { scenarios } = JSON.parse(readFileSync(report, "utf8")) as { scenarios: unknown[] };
  expect(scenarios).toContainEqual(expect.objectContaining({ name: "compaction", status: "ok" }));
});
