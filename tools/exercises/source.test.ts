/** Tests that the exercises match the core. */
import { expect, test } from "vitest";
import { ROOT } from "../../apps/web/bin/extract-function.ts";
import { NAMES, readFunction, readVersion } from "./source.ts";

test("each solution equals the core's function, and each task has its signature", () => {
  for (const name of NAMES) {
    const { text } = readFunction(ROOT, name);
    expect(readVersion(name, "solution"), `update tools/exercises/solutions/${name}.txt`).toBe(
      text,
    );
    expect(readVersion(name, "task")).toContain(/^.*\{$/mu.exec(text)![0]);
  }
});
