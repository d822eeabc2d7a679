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
