/** Writes the snapshot with which a restored or recovered cluster begins. */
import { createHmac } from "node:crypto";
import { raiseRevision, type KvMachine } from "@raftarium/kv";
import type { HardState, SnapshotMetadata, StateMachine, Storage } from "@raftarium/node";
import { createNoSpaceError } from "../data-dir/initialize.ts";

/**
 * Makes the store's tokens and revisions differ from those of the old cluster. Afterward, the store
 * is only fit for a snapshot.
 */
export function separateFromOldCluster(
  machine: KvMachine,
  { index, configuration }: SnapshotMetadata,
  keepsRevisions = false,
): void {
  const users = machine.users();
  const clusterId = `cluster ${configuration.identities!.clusterId}`;
  // The key is derived instead of random, because all nodes must get the same one.
  if (users.secret !== "")
    users.secret = createHmac("sha256", users.secret).update(clusterId).digest("base64url");
  if (!keepsRevisions) raiseRevision(machine.store(), index);
}

/** Replaces the snapshot and the log. As with a leader's snapshot, a crash leaves the old state or the new one. */
export async function writeFirstSnapshot(
  storage: Storage,
  snapshot: SnapshotMetadata,
  machine: Pick<StateMachine<unknown>, "snapshot">,
): Promise<void> {
  const writeChunk = (offset: number, data: Uint8Array, isLast: boolean): Promise<void> =>
    new Promise((resolve, reject) => {
      const chunk = { snapshot, offset, data, done: isLast, origin: "received" } as const;
      storage.writeSnapshotChunk(chunk, (kept) => {
        if (kept === false) reject(createNoSpaceError());
        else resolve();
      });
    });
  let offset = 0;
  for (const bytes of machine.snapshot()) {
    await writeChunk(offset, bytes, false);
    offset += bytes.length;
  }
  await writeChunk(offset, new Uint8Array(0), true);
  const hardState: HardState = { term: snapshot.term, votedFor: null, commitIndex: snapshot.index };
  await new Promise<void>((resolve) =>
    storage.persist({ hardState, entries: [], sync: true }, resolve),
  );
}
