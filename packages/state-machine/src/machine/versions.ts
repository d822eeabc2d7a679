/** The versions of a state machine that one node can run. */
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "@raftarium/node";
import type { Applied, ApplyContext, LogIndex, StateMachine, Steps } from "@raftarium/node";
import type { EffectsJson } from "../effects/format.ts";
import type { Timer, TimerQueue } from "../timers/timers.ts";
import type { Announce } from "../values/state-copy.ts";

export interface Versions {
  readonly clusterVersion: number;
  /** The version of the state machine. */
  readonly version: number;
}

/**
 * Switches and snapshots store both versions in one number. Raftarium 0.3.0 reads it as a state machine
 * version that it lacks, so it stops instead of applying later entries by its own rules.
 */
const CLUSTER_VERSION_UNIT = 1e10;

export function packVersions({ clusterVersion, version }: Versions): number {
  if (clusterVersion <= CLUSTER_VERSION.timestamps) return version;
  return clusterVersion * CLUSTER_VERSION_UNIT + version;
}

export function unpackVersions(packed: number): Versions {
  const clusterVersion = Math.floor(packed / CLUSTER_VERSION_UNIT) || CLUSTER_VERSION.timestamps;
  return { clusterVersion, version: packed % CLUSTER_VERSION_UNIT };
}

/** The outcome of a definition's command. */
export interface Executed extends Applied<Uint8Array> {
  /** The JSON text of the command's effects. It is missing before cluster version 5. */
  readonly effects?: string | undefined;
  /** The value with which the definition has rejected the command. It is missing after a success. */
  readonly thrown?: unknown;
}

/** The members that a machine of `defineStateMachine` has in addition to those of any other. */
export interface VersionedMachine extends StateMachine {
  readonly versions: StateMachineVersions;
  apply(command: Uint8Array, index: LogIndex, context?: ApplyContext): Executed;
  isRejection(result: Uint8Array): boolean;
  /** Acts as `describe`, but by default shows only the `type` and the size, because a command may hold secrets. */
  describeForLog(command: Uint8Array): string;
  /** Returns the current timers. `apply` fires the one that its context's `timerKey` names. */
  timers(): TimerQueue;
  /** Replaces the timer or the job that has the same key, and returns the effects. */
  replaceTimer(timer: Timer): string;
  /** Returns an independent machine with a copy of the state and the timers, which must not change meanwhile. */
  fork(announce?: Announce): Steps<VersionedMachine>;
  /**
   * Makes the changes that `apply` has made on a fork. Returns false, and changes only the timers, if
   * they do not fit the state.
   */
  applyEffects(effects: EffectsJson): boolean;
  /**
   * Returns a function that may be called twice. Each call migrates a copy of the same state, and hashes
   * the outcome.
   */
  prepareTrial(version: number, context: ApplyContext): () => Steps<number>;
}

export interface StateMachineVersions {
  /** The node supports every version from `oldest` to `latest`. */
  readonly oldest: number;
  readonly latest: number;
  /** Returns the version to which the state belongs. */
  current(): number;
  /** Replaces the state with the initial state of a version. */
  begin(version: number): void;
  /**
   * Migrates the state to a later version.
   *
   * @param isTrial true to discard the migrated state
   * @throws Error if a migration throws, in which case the state is unchanged
   */
  migrate(version: number, isTrial?: boolean, context?: ApplyContext): void;
  /** Returns the fields of the current version's initial state that the state lacks. */
  missingFields(): readonly string[];
}

/** The versions of a byte-level state machine. */
export const FIRST_VERSION_ONLY: StateMachineVersions = {
  oldest: 1,
  latest: 1,
  current: () => 1,
  begin() {},
  migrate() {},
  missingFields: () => [],
};

/**
 * Returns the error for a state machine version that this node cannot run.
 *
 * @param action completes the phrase "cannot …"
 */
export function missingVersionError(
  action: string,
  version: number,
  { oldest, latest }: Pick<StateMachineVersions, "oldest" | "latest">,
): Error {
  const found = oldest === latest ? `version ${latest}` : `versions ${oldest} to ${latest}`;
  const advice =
    version > latest
      ? "the cluster has switched to it, so run the release that has it"
      : "keep the earlier definition as `previous`";
  const error = new Error(
    `cannot ${action}: expected version ${version} of the state machine, found only ${found}; ` +
      `${advice}. The data directory is intact`,
  );
  return Object.assign(error, { name: "MissingVersionError" });
}

/** @throws Error if this release lacks the cluster version, which even a failed migration begins */
export function requireClusterVersion({ clusterVersion }: Versions, index: number): void {
  if (clusterVersion > LATEST_CLUSTER_VERSION) {
    const error = new Error(
      `cannot apply entry ${index}: expected a cluster version up to ${LATEST_CLUSTER_VERSION}, found ` +
        `${clusterVersion}; run the later release of Raftarium. The data directory is intact`,
    );
    throw Object.assign(error, { name: "MissingVersionError" });
  }
}

/** @throws Error if this node cannot apply the entries from `index` on, which have these versions */
export function requireVersions(needed: Versions, index: number, own: StateMachineVersions): void {
  requireClusterVersion(needed, index);
  const { version } = needed;
  if (version < own.oldest || version > own.latest) {
    throw missingVersionError(`apply entry ${index}`, version, own);
  }
}
