/** Checks that the tests and scenarios listed in test/rules.md exist. */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

/** Parses all tables of a Markdown file into rows, keyed by column heading. */
function rowsOf(markdown: string): Readonly<Record<string, string>>[] {
  const rows: Record<string, string>[] = [];
  let head: readonly string[] = [];
  for (const line of markdown.split("\n")) {
    const cells = line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim());
    if (cells.length === 0) head = [];
    else if (head.length === 0) head = cells;
    else if (!/^-+$/.test(cells[0]!)) {
      rows.push(Object.fromEntries(head.map((name, at) => [name, cells[at] ?? ""])));
    }
  }
  return rows;
}

const rows = rowsOf(read("test/rules.md"));
const scenariosOf = (row: Readonly<Record<string, string>>): string[] =>
  (row["scenario"] ?? row["scenarios"] ?? "").split(", ").filter((name) => name !== "");

/** Returns the titles passed to `test`, `describe` and their `each` variants in a file. */
function titlesIn(file: string): string[] {
  return [...read(file).matchAll(/\b(?:test|describe)(?:\.each)?\([^"'`]*(["'`])(.*?)\1/g)].map(
    ([, , title = ""]) => title.replaceAll("\\", ""),
  );
}

test("every rule in rules.md names an existing test", () => {
  expect(rows.length).toBeGreaterThan(70);
  const missing = rows.filter(({ in: file = "", test: title = "" }) => {
    return (
      title === "" ||
      !existsSync(join(root, file)) ||
      !titlesIn(file).some((known) => known.includes(title))
    );
  });
  expect(missing).toEqual([]);
});

test("rules.md names exactly the scenario files that exist", () => {
  const named = new Set(rows.flatMap(scenariosOf));
  const files = readdirSync(join(root, "test/deterministic/scenarios"))
    .filter((file) => file.endsWith(".txt"))
    .map((file) => file.slice(0, -".txt".length));
  expect([...named].toSorted()).toEqual(files.toSorted());
});
