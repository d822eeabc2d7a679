/** Tracks which node processes were built from the current sources, under `pnpm dev`. */
import { EDITED, type ClusterNode } from "@raftarium/observer";
import { createStore } from "../base/store.ts";

export interface Edits {
  /** For each process id that the playground has started, whether the sources differ from its build. */
  readonly isStaleByPid: Readonly<Record<number, boolean>>;
  /** The nodes whose latest process is stale, even if it has ended. */
  readonly staleNodeIds: readonly number[];
  /** The compiler's message, or null if the nodes' sources compile. */
  readonly error: string | null;
}

export const editsStore = createStore<Edits>({ isStaleByPid: {}, staleNodeIds: [], error: null });

import.meta.hot?.on("raftarium:edits", editsStore.set);
import.meta.hot?.send("raftarium:subscribe");
// Some file systems, such as /mnt/c under WSL, send no events to Vite's watcher.
if (import.meta.hot)
  window.addEventListener("focus", () => import.meta.hot?.send("raftarium:focus"));

/**
 * Returns true if the page's source code is not the code that a node ran.
 *
 * @param node the node in the view of the moment in question.
 */
export function isSourceNewer(
  { isStaleByPid }: Edits,
  { pid, bug }: Pick<ClusterNode, "pid" | "bug">,
): boolean {
  // An edited process that this playground did not start is from a recording, which lacks the edit.
  return isStaleByPid[pid] ?? (pid !== 0 && bug === EDITED);
}
