/** The versions of a state machine that one node can run. */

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
  migrate(version: number, isTrial?: boolean): void;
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
