/**
 * Golden tests: runs every scenario file on the real core and compares the output with the file.
 * `vitest run test/deterministic/scenarios -u` rewrites the files; commit the difference only if you can explain
 * it.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runScenario } from "./run.ts";

const directory = import.meta.dirname;

for (const name of readdirSync(directory).toSorted()) {
  if (!name.endsWith(".txt")) continue;
  test(`scenario ${name} produces its recorded output`, async () => {
    const path = join(directory, name);
    const actual = runScenario(readFileSync(path, "utf8"));
    await expect(
      actual,
      "the output differs from the scenario file; update the file only if you can explain why",
    ).toMatchFileSnapshot(path);
  });
}

test("an invalid scenario fails with an error that names the line, command or node", () => {
  expect(() => runScenario("campaign 1\nnonsense\n")).toThrow(
    "cannot read line 2: expected ---- after a command, got nonsense",
  );
  expect(() => runScenario("dance 1\n----\n")).toThrow("cannot run dance");
  expect(() => runScenario("campaign 9\n----\n")).toThrow("expected a node from 1 to 3, got 9");
});
