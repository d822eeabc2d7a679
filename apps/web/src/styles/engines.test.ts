/** Checks the stylesheets for declarations that Safari silently ignores. */
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";

const SOURCES = join(import.meta.dirname, "..");
const FILES = globSync("**/*.css", { cwd: SOURCES });

/** Returns every declaration of a property, formatted as "file: value". */
function valuesOf(property: string): readonly string[] {
  const pattern = new RegExp(`(?<=[\\s;{])${property}:\\s*([^;}]+)`, "g");
  return FILES.flatMap((file) =>
    Array.from(
      readFileSync(join(SOURCES, file), "utf8").matchAll(pattern),
      ([, value]) => `${basename(file)}: ${value}`,
    ),
  );
}

test("text-decoration is never used as a multi-value shorthand, which Safari ignores", () => {
  expect(valuesOf("text-decoration").length).toBeGreaterThan(0);
  expect(valuesOf("text-decoration").filter((value) => /: \S+ /.test(value))).toEqual([]);
});

test("every user-select declaration has a -webkit- counterpart for Safari", () => {
  expect(valuesOf("-webkit-user-select")).toEqual(valuesOf("user-select"));
});
