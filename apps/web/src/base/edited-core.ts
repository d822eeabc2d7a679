/** Says whether the page's own simulator runs an edited packages/raft, under `pnpm dev`. */
import { EDITED, type Observation } from "@raftarium/observer";

export const IS_CORE_EDITED: boolean =
  import.meta.hot !== undefined && document.querySelector("meta[name=edited-core]") !== null;

/** Names the code of simulated nodes from which no rule was removed. */
export const FULL_RAFT_NAME: string = IS_CORE_EDITED ? "your edited code" : "correct Raft";

/** Declares simulated nodes edited, as the playground does for processes. A removed rule takes precedence. */
export function withEditedNodes(observations: readonly Observation[]): readonly Observation[] {
  if (!IS_CORE_EDITED) return observations;
  return observations.map((each) =>
    each.body.kind === "health-changed" ? { ...each, body: { bug: EDITED, ...each.body } } : each,
  );
}
