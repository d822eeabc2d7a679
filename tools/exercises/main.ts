/** The `pnpm exercises` command, with which a student writes functions of the Raft core. */
import { join } from "node:path";
import { ignoreOutputErrors } from "../../packages/system/src/index.ts";
import { print, runCommand } from "../../test/support/command.ts";
import { readOptions, runExercises, USAGE } from "./command.ts";

const root = join(import.meta.dirname, "../..");

ignoreOutputErrors();
await runCommand({
  usage: USAGE,
  readOptions,
  run: (options) => runExercises(root, options, print),
});
