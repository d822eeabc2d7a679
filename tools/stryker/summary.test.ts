/** Tests of the summary that `pnpm stryker` prints. */
import { expect, test } from "vitest";
import { summarize, type Report } from "./summary.ts";

const locationOf = (line: number, from: number, to: number) => ({
  start: { line, column: from },
  end: { line, column: to },
});

/** The first line has four mutants: one killed, one survived, one without coverage and one ignored. */
const report: Report = {
  files: {
    "src/log.ts": {
      source: 'if (a < b) fail("no");\nreturn true;',
      mutants: [
        { status: "Killed", replacement: "true", location: locationOf(1, 5, 10) },
        { status: "Survived", replacement: "a <= b", location: locationOf(1, 5, 10) },
        { status: "NoCoverage", replacement: ";", location: locationOf(1, 12, 22) },
        { status: "Ignored", replacement: '""', location: locationOf(1, 17, 21) },
        { status: "Timeout", replacement: "false", location: locationOf(2, 8, 12) },
      ],
    },
  },
};

test("the score is the share of killed mutants among the selected ones that are not ignored", () => {
  const file = "raft/src/log.ts";
  const reports = new Map([["raft", report]]);
  const { table, survivors } = summarize(reports, [{ file, lines: [1, 1] }]);
  expect(table.split("\n").at(-1)).toBe("| all | 1 | 0 | 2 | 1 | 33.3 % |");
  expect(survivors).toEqual([
    `${file}:1 \`if (a < b) fail("no");\` → \`if (a <= b) fail("no");\``,
    `${file}:1 \`if (a < b) fail("no");\` → \`if (a < b) ;;\` (NoCoverage)`,
  ]);
});

test("each of several packages has a row of its own", () => {
  const reports = new Map(Object.entries({ kv: report, raft: report }));
  const { table } = summarize(reports, [
    { file: "kv/src/log.ts" },
    { file: "raft/src/log.ts", lines: [2, 2] },
  ]);
  expect(table.split("\n").slice(2)).toEqual([
    "| kv/src/log.ts | 1 | 1 | 2 | 1 | 50.0 % |",
    "| kv | 1 | 1 | 2 | 1 | 50.0 % |",
    "| raft/src/log.ts | 0 | 1 | 0 | 0 | 100.0 % |",
    "| raft | 0 | 1 | 0 | 0 | 100.0 % |",
    "| all | 1 | 2 | 2 | 1 | 60.0 % |",
  ]);
});
