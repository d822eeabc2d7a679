/** Checks that the documents which quote the core's code match it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const read = (file: string) => readFileSync(join(import.meta.dirname, "../..", file), "utf8");

test("each diff of the guide to changing the algorithm replaces one line of the core", () => {
  const lines = read("packages/raft/src/core.ts").split("\n");
  const diffs = [...read("docs/guides/change-the-algorithm.md").matchAll(/^```diff\n-(.*)$/gm)];
  expect(diffs).toHaveLength(3);
  for (const [, removed] of diffs) {
    expect(lines.filter((line) => line === removed)).toEqual([removed]);
  }
});

test("the original code of each surviving mutant is in the core", () => {
  const survivors = [...read("tools/stryker/survivors.md").matchAll(/^- (\S+\.ts) `(.*)` → `/gm)];
  expect(survivors).not.toEqual([]);
  const stale = survivors.filter(([, file, code = ""]) => {
    const source = read(`packages/raft/src/${file}`).replaceAll(/\s+/g, " ");
    // The list omits the middle of long code.
    return !code.split(" … ").every((part) => source.includes(part));
  });
  expect(
    stale.map(([line]) => line),
    "update survivors.md with `pnpm stryker`",
  ).toEqual([]);
});
