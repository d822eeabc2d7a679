/**
 * Loads a copy of the real core that exposes its internal state, which the model checker needs to
 * tell states apart. Optional patches inject a bug into the copy.
 */
import type { createRaft, Raft } from "@raftarium/raft";
import { loadPatched } from "../../../tools/mutants/load.ts";
import type { Patch } from "../../../tools/mutants/mutant.ts";

/** A `Raft` that exposes its core. Only the fields that the search reads directly are typed. */
export type InspectableRaft = Raft & { readonly core: { readonly withheld: readonly unknown[] } };

const EXPOSE_CORE: Patch = {
  file: "raft.ts",
  from: "    status: () => statusOf(core),\n",
  to: "    core,\n    status: () => statusOf(core),\n",
};

/**
 * Returns a `createRaft` whose results are `InspectableRaft`s.
 *
 * @throws Error if a patch no longer applies to the source.
 */
export async function loadInspectableCore(
  patches: readonly Patch[] = [],
): Promise<typeof createRaft> {
  using loaded = await loadPatched("raft", [EXPOSE_CORE, ...patches], "inspectable core");
  return (loaded.exports as { createRaft: typeof createRaft }).createRaft;
}
