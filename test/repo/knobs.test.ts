/** Checks that seeds vary every threshold of the simulated packages, unless a reason is recorded. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { filesMatching } from "../support/files.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

const sources = filesMatching("packages/{raft,node,storage,kv,services,protocol}/src/**/*.ts")
  .filter((file) => !/\.test\.ts$|\/(testing|gen)\b/.test(file))
  .map((file) => ({ module: file.replaceAll(/^packages\/|src\/|\.ts$/g, ""), text: read(file) }));

/** Matches a constant whose value begins with a number or with arithmetic on another constant. */
const NUMERIC_CONSTANT =
  /\b(?:const|readonly) ([A-Z][A-Z\d_]+)(?:: number)? =\s+(?:Math\.\w+)?\(*(?:-?\d|[A-Z\d_]+(?:\.value;|(?:\.value)? [-+*/<>]))/g;

test("each numeric constant is a knob, or fixed-constants.txt says why it is not", () => {
  const found = sources.flatMap(({ module, text }) =>
    Array.from(text.matchAll(NUMERIC_CONSTANT), ([, name]) => `${module} ${name}`),
  );
  const listed = read("test/repo/fixed-constants.txt")
    .split("\n")
    .filter((line) => !line.startsWith("#"))
    .map((line) => line.split(" "))
    .flatMap(([module, ...names]) => names.map((name) => `${module} ${name}`));
  expect(found.toSorted()).toEqual(listed.toSorted());
});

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
