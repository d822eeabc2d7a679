/** Runs a type checker, a linter or a formatter on the repository. */
import { expect } from "vitest";
import { runToEnd, scriptOf } from "./subprocess.ts";

/** The type checker and the linter miss project references if PWD has a symbolic link. */
const env = { PWD: process.cwd() };

export async function expectCheckToPass(
  program: Parameters<typeof scriptOf>[0],
  args: readonly string[],
): Promise<void> {
  const { passed, output } = await runToEnd([process.execPath, scriptOf(program), ...args], {
    env,
  });
  expect(passed, output).toBe(true);
}
