/**
 * Checks that a snapshot's term and configuration match those committed at its index, whenever a
 * node writes, sends or starts from the snapshot.
 */
import type { InvariantChecker } from "@raftarium/checker";
import { encodeConfiguration, type Configuration, type SnapshotMetadata } from "@raftarium/raft";
import { formatConfiguration, type ConfigurationChain } from "./configuration-chain.ts";
import type { ViolationReporter } from "../base/violation-reporter.ts";

export function createSnapshotInvariants(
  chain: ConfigurationChain,
  checker: InvariantChecker,
  report: ViolationReporter,
) {
  /**
   * The last snapshot checked. All chunks of a snapshot share their metadata, so one check
   * suffices.
   */
  let last: SnapshotMetadata | null = null;

  /** Checks a snapshot. `verb` describes the node's operation for the report, such as "writes". */
  function check(snapshot: SnapshotMetadata, verb: string): void {
    if (snapshot === last) return;
    last = snapshot;
    const { index, term, configuration, configurationIndex } = snapshot;
    const context = `${verb} a snapshot of index ${index}`;
    const committedTerm = checker.committedTerm(index);
    if (committedTerm !== 0 && committedTerm !== term) {
      const detail = `${context} with term ${term}, but term ${committedTerm} is committed there`;
      report("state-machine safety", detail);
    }
    chain.advance();
    const committed = chain.committedAt(index);
    // A joining node has an empty configuration until its log contains one.
    const isEmpty = configurationIndex === 0 && configuration.voters.length === 0;
    if (committed === null || (isEmpty && committed.index === 0)) return;
    // Each node takes the addresses of the initial configuration from its own file.
    const { addresses } = configurationIndex === 0 ? committed.configuration : configuration;
    const isSame = isSameConfiguration({ ...configuration, addresses }, committed.configuration);
    if (configurationIndex === committed.index && isSame) return;
    report(
      "configuration chain",
      `${context} with the configuration of index ${configurationIndex} (${formatConfiguration(configuration)}), ` +
        `but the one committed at index ${committed.index} is in effect (${formatConfiguration(committed.configuration)})`,
    );
  }

  return check;
}

/** Compares configurations by their encoding, which is canonical. */
function isSameConfiguration(left: Configuration, right: Configuration): boolean {
  return String(encodeConfiguration(left)) === String(encodeConfiguration(right));
}
