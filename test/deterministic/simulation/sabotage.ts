/**
 * A preload module (`node --import`) that injects a mutant by patching sources in memory as they
 * load. RAFTARIUM_BUG selects the mutant by a prefix of its name.
 */
import { registerHooks } from "node:module";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";

const bugPrefix = process.env["RAFTARIUM_BUG"] ?? "";
const mutant = MUTANTS.find(({ bug }) => bugPrefix !== "" && bug.startsWith(bugPrefix));
if (mutant === undefined)
  throw new Error(`expected RAFTARIUM_BUG to be a prefix of a mutant's name, got "${bugPrefix}"`);
const { packageName, patches } = mutant;

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const patch = patches.find(({ file }) => url.endsWith(`/packages/${packageName}/src/${file}`));
    if (patch === undefined) return loaded;
    const parts = Buffer.from(loaded.source as Uint8Array)
      .toString()
      .split(patch.from);
    if (parts.length !== 2)
      throw new Error(`the patch for "${bugPrefix}" no longer applies to ${url}`);
    return { ...loaded, source: parts.join(patch.to) };
  },
});
