/** The events that a replica reports. */
import type { LogIndex, NodeId } from "@raftarium/raft";
import type { CommandNumber } from "./base/batch-format.ts";
import type { ExceptionListener } from "./base/exceptions.ts";
import type { DisputeListener } from "./comparison/disputes.ts";
import type { HealthListener } from "./comparison/health.ts";

export interface ReplicaListener extends HealthListener, DisputeListener, ExceptionListener {
  /** A hash needs further calls of `verifier.own.step`. */
  onHashStarted?(): void;
  /** A command has reached the state machine. Duplicates and skipped commands are not reported. */
  onCommand?(number: CommandNumber, command: Uint8Array, result: Uint8Array): void;
  /** The command of a timer or a job has succeeded or thrown, in the entry at `index`. It follows `onCommand`. */
  onTimer?(
    index: LogIndex,
    key: string,
    command: Uint8Array,
    result: Uint8Array,
    isJob: boolean,
  ): void;
  /** The entry at `index` has recorded that the handler of this job has failed. */
  onAttemptFailed?(index: LogIndex, key: string): void;
  /** The leader's tip differs from the state that its logged effects have built, which is a bug of ours. */
  onEffectsDiffer?(): void;
  /** The operator has reset the time. */
  onTimeReset?(index: LogIndex): void;
  /** The replica is closed, and applies no further entry. */
  onClosed?(): void;
  /** These voters have no majority for any state. A tie that has ended is not reported. */
  onTied?(index: LogIndex, voters: readonly NodeId[]): void;
  onRestored?(index: LogIndex): void;
  /** The state machine version or the cluster version has changed. */
  onSwitched?(version: number, index: LogIndex): void;
  /** A switch had no effect, because its migration threw. */
  onMigrationFailed?(version: number, error: Error): void;
}
