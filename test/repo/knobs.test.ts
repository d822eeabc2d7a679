/** Checks that the thresholds and knobs of the simulated packages have distinct names. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { filesMatching } from "../support/files.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

const sources = filesMatching(
  "packages/{raft,node,state-machine,client-core,storage,kv,services,protocol}/src/**/*.ts",
)
  .filter((file) => !/\.test\.ts$|\/(testing|gen)\b/.test(file))
  .map((file) => ({ module: file.replaceAll(/^packages\/|src\/|\.ts$/g, ""), text: read(file) }));

test("no comparison has an unnamed threshold", () => {
  const found = sources.filter(({ text }) => / [<>]=? [1-9][\d_]{2,}/.test(text));
  expect(found.map(({ module }) => module)).toEqual([]);
});

test("no two knobs have the same name", () => {
  const names = sources.flatMap(({ text }) =>
    Array.from(text.matchAll(/\bknob\(\s*"(.+?)"/g), ([, name]) => name),
  );
  expect(names).toContain("snapshot.blockDataBytes");
  expect(names).toEqual([...new Set(names)]);
});
