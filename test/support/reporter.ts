/**
 * Ends Vitest's output with the time of each slow folder, the reasons for skipped tests, the names
 * of the failed ones, and the line `N passed, N failed`. It also deletes the process logs of the
 * files that passed. With `RECORD_DURATIONS=1`, it updates the record that orders the files.
 */
import { existsSync, rmSync } from "node:fs";
import { dirname, relative, sep } from "node:path";
import type { Reporter, TestModule } from "vitest/node";
import { print } from "./command.ts";
import { recordDurations, recordedName } from "./durations.ts";
import { logDirectory } from "./reports.ts";

const PRINTED_FOLDER_MS_MIN = 5_000;

export default class SummaryReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    if (module.ok()) rmSync(logDirectory(module.moduleId), { recursive: true, force: true });
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly { message: string }[]): void {
    printFolderTimes(modules);
    if (process.env["RECORD_DURATIONS"] === "1") {
      const measured = modules.map((each) => [
        recordedName(each.moduleId),
        durationMs(each) / 1000,
      ]);
      recordDurations(Object.fromEntries(measured));
    }
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    for (const { type, message } of tests.flatMap((test) => test.annotations())) {
      if (type === "notice") print(`note: ${message}`);
    }

    const results = tests.map((test) => test.result());
    const skips = results
      .filter((result) => result.state === "skipped")
      .map(({ note }) => note ?? "the test was not selected, or its setup failed");
    for (const reason of new Set(skips)) {
      print(`skipped ${skips.filter((each) => each === reason).length}: ${reason}`);
    }

    const failures = [
      ...modules.flatMap(failuresOf),
      ...unhandled.map(({ message }) => `an unhandled error: ${message}`),
    ];
    for (const failure of failures) print(`failed: ${failure}`);

    const passed = results.filter(({ state }) => state === "passed").length;
    const skipped = skips.length === 0 ? "" : `, ${skips.length} skipped`;
    print(`${passed} passed, ${failures.length} failed${skipped}`);
  }
}

function durationMs(module: TestModule): number {
  const { collectDuration, duration } = module.diagnostic();
  return collectDuration + duration;
}

/** Files run in parallel, so the times add up to more than the duration of the run. */
function printFolderTimes(modules: readonly TestModule[]): void {
  const times = new Map<string, number>();
  for (const module of modules) {
    const parts = dirname(relative("", module.moduleId)).split(sep);
    const folder = parts.slice(0, parts[0] === "test" ? 3 : 2).join("/");
    times.set(folder, (times.get(folder) ?? 0) + durationMs(module));
  }
  for (const [folder, ms] of [...times].toSorted(([, a], [, b]) => b - a)) {
    if (ms >= PRINTED_FOLDER_MS_MIN)
      print(`time: ${(ms / 1000).toFixed(0).padStart(5)} s  ${folder}`);
  }
}

function failuresOf(module: TestModule): string[] {
  const file = relative("", module.moduleId);
  const logs = logDirectory(module.moduleId);
  const hint = existsSync(logs) ? ` (the logs of its processes are in ${logs})` : "";
  // Errors during loading and in hooks belong to the file or a suite, not to a test.
  const suites = [module, ...module.children.allSuites()];
  return [
    ...suites.filter((suite) => suite.errors().length > 0),
    ...module.children.allTests("failed"),
  ].map((failed) => `${file}${failed.type === "module" ? "" : `: ${failed.fullName}`}${hint}`);
}
