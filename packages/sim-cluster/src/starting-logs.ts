/**
 * Writes given logs to the disks of a new cluster, so that a run can start from a state such as a
 * figure in the Raft paper.
 */
import { bytesOf, encodePut } from "@raftarium/kv";
import { loggedCommand } from "@raftarium/node";
import type { Entry } from "@raftarium/raft";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";

/** For each node in the order of their ids, the term of each entry of its log. */
export type StartingLogs = readonly (readonly number[])[];

/** Each entry puts `x`. The value, such as `4b`, depends only on the index and the term. */
function entryOf(term: number, position: number): Entry {
  const index = position + 1;
  const value = `${index}${String.fromCodePoint(97 + ((term - 1) % 26))}`;
  const data = loggedCommand(encodePut(bytesOf("x"), bytesOf(value)), null);
  return { index, term, kind: "command", data };
}

/**
 * Stores a process's starting log and then starts the process. Every node starts in the latest term
 * of all logs, so that no term of the logs gets a second leader, and knows of no committed entry.
 */
export function startWithLog(process: VirtualProcess, logs: StartingLogs): void {
  const { nodeId, disk } = process;
  const hardState = { term: Math.max(0, ...logs.flat()), votedFor: null, commitIndex: 0 };
  const entries = (logs[nodeId - 1] ?? []).map(entryOf);
  disk.open(
    nodeId,
    null,
    (task) => task(),
    (storage) =>
      storage.persist({ hardState, entries, sync: true }, () =>
        storage.close(() => process.start()),
      ),
    () => undefined,
  );
}
