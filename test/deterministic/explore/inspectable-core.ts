/** Loads a copy of the real core. Optional patches inject a bug into the copy. */
import type { createRaft } from "@raftarium/raft";
import { loadPatched } from "../../../tools/mutants/load.ts";
import type { Patch } from "../../../tools/mutants/mutant.ts";

/** @throws Error if a patch no longer applies to the source. */
export async function loadInspectableCore(
  patches: readonly Patch[] = [],
): Promise<typeof createRaft> {
  const bug = { bug: "inspectable core", packageName: "raft", patches };
  return (await loadPatched<{ createRaft: typeof createRaft }>("raft", bug)).createRaft;
}
