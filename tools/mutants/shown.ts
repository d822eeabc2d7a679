/**
 * The bugs that `pnpm start --bug NAME` can inject into node 1, so that users can see the web UI
 * detect them.
 */
import type { Plugin } from "esbuild";
import { MUTANTS } from "./mutants.ts";
import { createOverlayPlugin, overlayOf } from "./patches.ts";

/**
 * The injectable bugs, keyed by the value of `--bug`. The `bug` field is the mutant's description,
 * and the `see` field lists the steps that trigger the bug.
 */
const SHOWN: Readonly<Record<string, { readonly bug: string; readonly see: string }>> = {
  "votes-blindly": {
    bug: "votes are given without looking at the candidate's log",
    see:
      "With 3 nodes, isolate a follower other than node 1, put a key, crash the leader, " +
      "heal all, and let the isolated node time out.",
  },
  "votes-twice": {
    bug: "a node votes for two candidates in one term",
    see:
      "With 3 nodes, isolate all nodes until there is no leader. Freeze, heal all, let nodes 2 and 3 time out, and " +
      "unfreeze.",
  },
  "keeps-entries": {
    bug: "a follower keeps its own entry when it conflicts with the leader's",
    see:
      "Transfer leadership to node 1, isolate it, and put a key there. Once another node is the leader, put a key there too, " +
      "and heal all.",
  },
};

export const DEMO_BUG_NAMES = Object.keys(SHOWN);

export interface DemoBug {
  readonly bug: string;
  readonly see: string;
  /** Plants the bug in a bundle. */
  readonly plugin: Plugin;
}

/** Returns the bug with this `--bug` name, or null if there is none. */
export function findDemoBug(name: string): DemoBug | null {
  const shown = Object.hasOwn(SHOWN, name) ? SHOWN[name] : undefined;
  const mutant = MUTANTS.find(({ bug }) => bug === shown?.bug);
  if (shown === undefined || mutant === undefined) return null;
  return { ...shown, plugin: createOverlayPlugin(overlayOf(mutant)) };
}
