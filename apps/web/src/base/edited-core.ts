/** Says whether the page's own simulator runs an edited packages/raft, under `pnpm dev`. */
import { EDITED, type Observation } from "@raftarium/observer";

export let IS_CORE_EDITED: boolean =
  import.meta.hot !== undefined && document.querySelector("meta[name=edited-core]") !== null;

const nameFullRaft = (): string => (IS_CORE_EDITED ? "your edited code" : "correct Raft");

/** Names the code of simulated nodes from which no rule was removed. */
export let FULL_RAFT_NAME: string = nameFullRaft();

// A page on the real cluster is not reloaded after an edit, and its next simulation loads the new core.
import.meta.hot?.on("raftarium:edited-core", (isEdited: boolean) => {
  IS_CORE_EDITED = isEdited;
  FULL_RAFT_NAME = nameFullRaft();
});

/** Declares simulated nodes edited, as the playground does for processes. A removed rule takes precedence. */
export function withEditedNodes(observations: readonly Observation[]): readonly Observation[] {
  if (!IS_CORE_EDITED) return observations;
  return observations.map((each) =>
    each.body.kind === "health-changed" ? { ...each, body: { bug: EDITED, ...each.body } } : each,
  );
}
