/**
 * Loaded before a command (`node --import`), it gives it one of the classic bugs: what it loads of
 * the sources is patched on the way, and nothing is written. RAFTARIUM_BUG: how its name begins.
 */
import { registerHooks } from "node:module";
import { MUTANTS } from "../../tools/mutants/mutants.ts";

const wanted = process.env["RAFTARIUM_BUG"] ?? "";
const mutant = MUTANTS.find(({ bug }) => wanted !== "" && bug.startsWith(wanted));
if (mutant === undefined)
  throw new Error(`expected the beginning of a bug's name, got "${wanted}"`);
const { packageName, patches } = mutant;

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const patch = patches.find(({ file }) => url.endsWith(`/packages/${packageName}/src/${file}`));
    if (patch === undefined) return loaded;
    const parts = Buffer.from(loaded.source as Uint8Array)
      .toString()
      .split(patch.from);
    if (parts.length !== 2) throw new Error(`"${wanted}" does not fit ${url} any more`);
    return { ...loaded, source: parts.join(patch.to) };
  },
});
