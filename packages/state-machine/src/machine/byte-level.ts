/** The interface that a program implements for a byte-level state machine. boundary.ts enforces it. */
import type {
  Applied as NodeApplied,
  ApplyContext,
  Restore as NodeRestore,
  StateMachine as NodeMachine,
  Steps,
} from "@raftarium/node";

/** Identifies the node for which a state machine is created. */
export interface CreateContext {
  readonly id: number;
  /** The absolute path of the node's data directory, which exists. It is temporary under `simulate`. */
  readonly dataDir: string;
}

export interface Applied extends Partial<
  Pick<NodeApplied<Uint8Array>, "changes" | "isPartial" | "checksum">
> {
  /** The response to the client. A missing or null result is empty. */
  readonly result?: Uint8Array | null | undefined;
}

/** A restore in progress. Its methods are synchronous, and the state changes only in `end`. */
export type Restore = Omit<NodeRestore, "isComplete">;

/**
 * A state machine that does its own encoding and snapshots. It must be deterministic. It may keep,
 * change or reuse any buffer that it has received or returned, because the node copies them.
 */
export interface StateMachine
  extends
    Pick<NodeMachine, "query" | "queryInSteps" | "snapshot" | "storedIndex" | "close">,
    Pick<NodeMachine, "intent" | "maintenance" | "snapshotBytes" | "freesSpace">,
    Required<Pick<NodeMachine, "stateHash">>,
    Partial<Pick<NodeMachine, "describe" | "rows">> {
  /**
   * Applies one committed command.
   *
   * It must throw for a local failure, such as an I/O error, which stops this node. It must return a
   * result for anything that the command causes, including a constraint violation, because a throw
   * would stop every replica.
   */
  apply(command: Uint8Array, index: number, context: ApplyContext): Applied;
  /**
   * Applies a potentially slow command incrementally, or returns null if `apply` should be used. No
   * other command is applied and no snapshot starts until the last step. Queries may run between
   * steps and must see the state before this command. The call itself must change nothing, because
   * the first step may never run.
   */
  applyInSteps?(command: Uint8Array, index: number, context: ApplyContext): Steps<Applied> | null;
  /** Restores the snapshot at `index`, whose chunk boundaries may differ from the original ones. */
  restore(index: number): Restore;
}
