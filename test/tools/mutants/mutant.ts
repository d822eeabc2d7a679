/** The definition of a mutant: a known bug, expressed as patches to the source. */
import type { Preset } from "./presets.ts";

export interface Patch {
  /** The path of the file, relative to the package's `src`. */
  readonly file: string;
  /** The text to replace, which must occur exactly once in the file. */
  readonly from: string;
  readonly to: string;
}

export interface Bug {
  /** A one-sentence description of the bug. */
  readonly bug: string;
  readonly packageName: "raft" | "node" | "storage" | "kv";
  readonly patches: readonly Patch[];
}

export interface Mutant extends Bug {
  /**
   * The simulator preset that exposes the bug quickly, or null if the simulation is not expected to
   * find it.
   */
  readonly preset: Preset | null;
}
