/** Tests of the summary that `pnpm stryker` prints. */
import { expect, test } from "vitest";
import { summarize } from "./summary.ts";

const locationOf = (line: number, from: number, to: number) => ({
  start: { line, column: from },
  end: { line, column: to },
});

/** A report with four mutants: one killed, one survived, one without coverage and one ignored. */
const report = JSON.stringify({
  files: {
    "src/log.ts": {
      source: 'if (a < b) fail("no");',
      mutants: [
        { status: "Killed", replacement: "true", location: locationOf(1, 5, 10) },
        { status: "Survived", replacement: "a <= b", location: locationOf(1, 5, 10) },
        { status: "NoCoverage", replacement: ";", location: locationOf(1, 12, 22) },
        { status: "Ignored", replacement: '""', location: locationOf(1, 17, 21) },
      ],
    },
  },
});
const first = 'log.ts `if (a < b) fail("no");` → `if (a <= b) fail("no");`';
const second = 'log.ts `if (a < b) fail("no");` → `if (a < b) ;;` (NoCoverage)';

test("the mutation score is the share of killed mutants among those not ignored", () => {
  const { table, survivors, score } = summarize(report);
  expect(score).toBeCloseTo(100 / 3);
  expect(table.split("\n").at(-1)).toBe("| all | 1 | 0 | 2 | 1 | 33.3 % |");
  expect(survivors).toEqual([first, second]);
});

test("a survivor's description does not depend on its line number", () => {
  const moved = report.replace('"source":"', '"source":"\\n').replaceAll('"line":1', '"line":2');
  expect(summarize(moved).survivors).toEqual([first, second]);
});
