/** Bugs that people can see caught on the page: `pnpm start --bug NAME`. */
import type { Patch } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";

/** `bug`: as in the list of all. `see`: what to do; node 1 has it. */
const SHOWN: Readonly<Record<string, { readonly bug: string; readonly see: string }>> = {
  "votes-blindly": {
    bug: "votes are given without looking at the candidate's log",
    see:
      "With 3 nodes, isolate one that is neither node 1 nor the leader, put a key, crash the leader, " +
      "heal all, and let the one that was isolated time out.",
  },
  "votes-twice": {
    bug: "a node votes for two candidates in one term",
    see:
      "With 3 nodes, isolate all until nobody leads. Freeze, heal all, let nodes 2 and 3 time out, and " +
      "thaw.",
  },
  "keeps-entries": {
    bug: "a follower keeps its own entry where the leader has another",
    see:
      "Hand leadership to node 1, isolate it, and put a key there. Once another leads, put a key there, too, " +
      "and heal all.",
  },
};

export const SHOWN_NAMES = Object.keys(SHOWN);

export interface ShownBug {
  readonly bug: string;
  readonly see: string;
  readonly packageName: string;
  readonly patches: readonly Patch[];
}

/** null: there is none of this name. */
export function shownBug(name: string): ShownBug | null {
  const shown = Object.hasOwn(SHOWN, name) ? SHOWN[name] : undefined;
  const mutant = MUTANTS.find(({ bug }) => bug === shown?.bug);
  if (shown === undefined || mutant === undefined) return null;
  return { ...shown, packageName: mutant.packageName, patches: mutant.patches };
}
