/** Runs the manual's blocks that are marked with `example=NAME`. */
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { codeBlocks } from "./markdown.ts";

/** Runs a block with the variables that it assumes, and returns the value of an expression. */
export async function runExample<Value>(name: string, scope: object, result = ""): Promise<Value> {
  const { text } = codeBlocks.find(({ annotations }) => annotations.get("example") === name)!;
  const file = join(tmpdir(), `${name}.mjs`);
  const parameters = Object.keys(scope).join();
  writeFileSync(file, `export default async ({ ${parameters} }) => {${text} return ${result} };`);
  const module = (await import(file)) as { default: (scope: object) => Promise<Value> };
  return module.default(scope);
}
