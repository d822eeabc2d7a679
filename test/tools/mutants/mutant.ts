/** A bug as patches of the source. */
import type { World } from "./worlds.ts";

export interface Patch {
  /** Relative to the package's `src`. */
  readonly file: string;
  /** Must be there exactly once. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant {
  /** The bug as a sentence. */
  readonly bug: string;
  /** In which it shows soon; null: the simulation has nothing that it could spoil. */
  readonly world: World | null;
  readonly packageName: "raft" | "node" | "storage" | "kv";
  readonly patches: readonly Patch[];
}
