/**
 * Saves the output of every process that an end-to-end test file has started. reporter.ts
 * deletes these logs if the file passes: only the reporter sees failures in hooks.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startedProcesses } from "../e2e/processes/spawn.ts";
import { logDirectory } from "./reports.ts";

const directory = logDirectory(expect.getState().testPath ?? "unknown");
rmSync(directory, { recursive: true, force: true });

afterAll(() => {
  if (startedProcesses.length > 0) mkdirSync(directory, { recursive: true });
  // Empty the list, because the next test file may run in the same worker.
  for (const [index, running] of startedProcesses.splice(0).entries()) {
    const { spawnargs, exitCode, signalCode } = running.child;
    const status = exitCode ?? signalCode ?? "still running";
    const header = `command: ${spawnargs.join(" ")}\nexit status: ${status}\n\n`;
    writeFileSync(
      join(directory, `${index + 1}-pid-${running.pid}.log`),
      header + running.output(),
    );
  }
});
