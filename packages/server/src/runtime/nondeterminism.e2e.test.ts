/** Runs the nondeterminism check in its own process, because Vitest rewrites named imports. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

test("a mock of a built-in module does not outlive its test", () => {
  const program = `
    import os, { hostname } from "node:os";
    import { warnOfNondeterminism } from "${new URL("nondeterminism.ts", import.meta.url).href}";
    const machine = { apply() {} };
    warnOfNondeterminism(machine);
    const original = os.hostname;
    os.hostname = () => "mocked";
    machine.apply();
    os.hostname = original;
    process.stdout.write(hostname === original ? "restored" : hostname());`;
  const args = ["--input-type=module", "--eval", program];
  expect(execFileSync(process.execPath, args, { encoding: "utf8" })).toBe("restored");
});
