/** Applies a survivor's snapshot and its whole log to the state machine, without starting a node. */
import { decodeResult, encodeResultWithin } from "@raftarium/kv";
import {
  EntryContext,
  FOUNDING_CLUSTER_VERSION,
  loggedState,
  runSteps,
  withSessions,
} from "@raftarium/node";
import { Replica } from "@raftarium/state-machine/replica";
import type { LogIndex, StateMachine, Storage } from "@raftarium/node";
import type { DefinedReplica } from "@raftarium/state-machine";
import { superviseReplica } from "@raftarium/services";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import { divergenceRecordIn } from "../data-dir/divergence-files.ts";
import { superviseInitialFields } from "../data-dir/initial-fields.ts";
import type { LoadedStateMachine } from "../runtime/state-machine-loader.ts";

const READ_BYTES = 256 * 1024;

export async function replayLog(
  { id, dataDir }: NodeConfig,
  { hosted, replicated }: LoadedStateMachine,
  storage: Storage,
  log: Log,
): Promise<void> {
  const { snapshot, entries, hardState } = storage.recovered;
  if (hosted.kind === "custom") {
    // The snapshot would make the result of a changed `initial()` permanent.
    if (hosted.isDefined)
      superviseInitialFields(dataDir, true, hosted.machine as DefinedReplica, hosted.replica);
    const commitIndex = loggedState(storage.recovered).lastIndex;
    const committed = { snapshot, entries, hardState: { ...hardState, commitIndex } };
    superviseReplica(hosted.replica, id, divergenceRecordIn(dataDir), committed, log);
  }
  if (snapshot !== null) await restoreSnapshot(storage, replicated, snapshot.index);
  for (const { kind, index, term, data } of entries) {
    if (kind !== "command") continue;
    const context = new EntryContext(index, term);
    const steps = replicated.applyInSteps?.(data, index, context) ?? null;
    if (steps === null) replicated.apply(data, index, context);
    else runSteps(steps);
  }
}

/** Unlike a node's restore, this one rejects with an error of the state machine. */
async function restoreSnapshot(
  storage: Storage,
  machine: StateMachine<unknown>,
  index: LogIndex,
): Promise<void> {
  const restoring = machine.restore(index);
  for (let offset = 0, isDone = false; !isDone;) {
    const [chunk, isLast] = await new Promise<[Uint8Array | null, boolean]>((resolve) =>
      storage.readSnapshotChunk(index, offset, READ_BYTES, (...read) => resolve(read)),
    );
    restoring.write(chunk!);
    offset += chunk!.length;
    isDone = isLast || restoring.isComplete?.() === true;
  }
  restoring.end();
}

/** Returns the replayed state as a restore at `index` would have it, which is without sessions. */
export function withoutSessions(
  { hosted }: LoadedStateMachine,
  nodeId: number,
  index: LogIndex,
): Pick<StateMachine<unknown>, "snapshot"> {
  if (hosted.kind === "kv")
    return withSessions(hosted.machine, { encode: encodeResultWithin, decode: decodeResult });
  const { machine, isDefined, replica: old } = hosted;
  const replica = new Replica(machine, { nodeId, isDefined, monotonicMs: () => performance.now() });
  const { seed, timeMs, clusterVersion } = old.state;
  replica.adoptBackup(seed, index, timeMs, Math.max(clusterVersion, FOUNDING_CLUSTER_VERSION));
  return replica.replicated;
}
