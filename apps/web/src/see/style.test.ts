import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

test("what this page brings of styles concerns no other: they stay when a lesson is opened", () => {
  const css = readFileSync(join(import.meta.dirname, "output.css"), "utf8");
  const selectors = [...css.replaceAll(/\/\*.*?\*\//gs, "").matchAll(/[^{}]+(?=\{)/g)]
    .flatMap(([list]) => list.split(/,(?![^(]*\))/))
    .map((selector) => selector.trim());
  expect(selectors.length).toBeGreaterThan(50);
  const others = selectors.filter((name) => !name.startsWith("@") && !name.includes(".output"));
  expect(others).toEqual([]);
});
