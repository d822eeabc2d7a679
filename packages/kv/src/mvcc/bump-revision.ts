/** Raises the revision of a snapshot while it is restored, for `restore --bump-revision`. */
import type { KvMachine } from "../state-machine.ts";
import { readSnapshot, writeSnapshot } from "../codec/snapshot.ts";

/** Half of the safe integer range, which leaves the other half for later writes. */
const REVISION_MAX = 2 ** 52;

/**
 * Works like `machine.restore()`, but adds `amount` to the snapshot's revision and compacts the history
 * before the new revision. Keys keep their own revisions.
 */
export function restoreWithBumpedRevision(
  machine: Pick<KvMachine, "restore">,
  amount: number,
): ReturnType<KvMachine["restore"]> {
  return readSnapshot((store) => {
    const revision = store.revision + amount;
    if (revision > REVISION_MAX) {
      throw new Error(
        `cannot bump revision ${store.revision}: expected an amount of at most ` +
          `${REVISION_MAX - store.revision}, got ${amount}`,
      );
    }
    // A store indexes its history by consecutive revisions. Raising the revision leaves a gap, so
    // from here on this store is only used to write a new snapshot.
    store.revision = revision;
    // A restored store serves watches only from the revision after the compacted one. As in etcd,
    // watches must start no earlier than the bumped revision, so compact at the revision just
    // before it.
    store.compact(revision - 1);
    const restoring = machine.restore();
    for (const chunk of writeSnapshot(store)) restoring.write(chunk);
    restoring.end();
  });
}
