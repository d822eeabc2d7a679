/** Tests the counting of branches. */
import { stripTypeScriptTypes } from "node:module";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { branchesOf, instrument, type FileCoverage } from "./branches.ts";

const SOURCE = `function sign(value: number): number {
  if (value < 0) return -1;
  return value > 0 ? 1 : 0;
}`;

test("branches are summed over threads, and one that no thread took has a count of 0", () => {
  const { code, coverage } = instrument(SOURCE, "sign.ts");
  const run = (calls: string): FileCoverage =>
    runInNewContext(
      `${stripTypeScriptTypes(code)};${calls};__coverage__["sign.ts"]`,
    ) as FileCoverage;
  expect(branchesOf(coverage, [run("sign(1)"), run("sign(2); sign(-1)")])).toEqual([
    { line: 2, label: "then", count: 1 },
    { line: 2, label: "else", count: 2 },
    { line: 3, label: "then", count: 2 },
    { line: 3, label: "else", count: 0 },
  ]);
  expect(branchesOf(coverage, []).map(({ count }) => count)).toEqual([0, 0, 0, 0]);
});
