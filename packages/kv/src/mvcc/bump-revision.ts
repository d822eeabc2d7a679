/** Raises the revision of a store for a restore or a recovery. */
import type { Store } from "./store.ts";

/**
 * Continues at `revision`, and compacts the history before it. Keys keep their own revisions. A store
 * indexes its history by consecutive revisions, so afterward it is only fit for writing a snapshot.
 */
export function raiseRevision(store: Store, revision: number): void {
  store.revision = revision;
  // A restored store serves watches only from the revision after the compacted one. As in etcd,
  // watches must start no earlier than the raised revision, so compact at the one just before it.
  store.compact(revision - 1);
}
