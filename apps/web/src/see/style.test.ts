/** Checks that the styles of `raftarium see` are scoped to it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

test("every selector in output.css is scoped, because the stylesheet stays loaded when a lesson opens", () => {
  const css = readFileSync(join(import.meta.dirname, "output.css"), "utf8");
  const selectors = [...css.replaceAll(/\/\*.*?\*\//gs, "").matchAll(/[^{}]+(?=\{)/g)]
    .flatMap(([list]) => list.split(/,(?![^(]*\))/))
    .map((selector) => selector.trim());
  expect(selectors.length).toBeGreaterThan(50);
  const others = selectors.filter((name) => !name.startsWith("@") && !name.includes(".output"));
  expect(others).toEqual([]);
});
