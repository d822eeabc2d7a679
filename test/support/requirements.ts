/**
 * Defines tests that need a tool or a privilege. If it is missing, the test is skipped with the
 * reason. With `CI=true` the test fails instead, because nobody would notice a skip there.
 */
import { spawnSync } from "node:child_process";
import { test, type TestContext } from "vitest";

/** Returns the reason why a command cannot be used, or undefined if it succeeds. */
export function missingCommand(program: string, ...args: readonly string[]): string | undefined {
  const { status, error, stderr } = spawnSync(program, args, { encoding: "utf8" });
  if (error !== undefined) return `${program} is not installed`;
  const reason = stderr.trim().split("\n").at(-1);
  return status === 0 ? undefined : `'${[program, ...args].join(" ")}' failed: ${reason}`;
}

/** Skips the running test, or fails it in CI, if `missing` names a missing requirement. */
export function skipIfMissing({ skip }: TestContext, missing: string | undefined): void {
  if (missing === undefined) return;
  if (process.env["CI"] === "true") {
    throw new Error(`expected every test to run with CI=true, but ${missing}`);
  }
  skip(missing);
}

export type TestDefiner = (
  name: string,
  run: (context: TestContext) => unknown,
  timeoutMs?: number,
) => void;

/** Returns a replacement for `test` whose tests do not run if `missing` names a requirement. */
export function testUnless(missing: string | undefined): TestDefiner {
  return (name, run, timeoutMs) =>
    test(
      name,
      async (context) => {
        skipIfMissing(context, missing);
        await run(context);
      },
      timeoutMs,
    );
}
