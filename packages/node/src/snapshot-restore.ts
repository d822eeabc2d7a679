/** Restores the state machine from a snapshot in storage. */
import { knob } from "@raftarium/knobs";
import type { LogIndex } from "@raftarium/raft";
import type { StateMachine, Storage } from "./ports.ts";

/** The size of each read from storage during a restore. */
const CHUNK_BYTES = knob("restore.chunkBytes", 256 * 1024, [7, 100, 4000]);

/**
 * Streams the durable snapshot at `index` into the state machine.
 *
 * @param done receives whether the snapshot was found. If it was not, the state machine is
 *   unchanged.
 */
export function restoreSnapshot<Result>(
  storage: Storage,
  machine: StateMachine<Result>,
  index: LogIndex,
  done: (found: boolean) => void,
): void {
  const restoring = machine.restore(index);
  const next = (offset: number): void => {
    storage.readSnapshotChunk(index, offset, CHUNK_BYTES.value, (data, last) => {
      if (data === null) {
        restoring.abort?.();
        return done(false);
      }
      restoring.write(data);
      if (last || restoring.isComplete?.() === true) {
        restoring.end();
        done(true);
      } else {
        next(offset + data.length);
      }
    });
  };
  next(0);
}
