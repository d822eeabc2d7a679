/**
 * Checks that a snapshot's term and configuration are those committed at its index, whenever a node
 * writes it, sends it, or starts from it.
 */
import type { InvariantChecker } from "@raftarium/checker";
import { encodeConfiguration } from "@raftarium/raft";
import type { Configuration, SnapshotMetadata } from "@raftarium/raft";
import { textOf } from "./configuration-chain.ts";
import type { ConfigurationChain } from "./configuration-chain.ts";
import type { NodeReport } from "../base/node-report.ts";

export function createSnapshotRules(
  chain: ConfigurationChain,
  checker: InvariantChecker,
  report: NodeReport,
) {
  /** A snapshot goes by in many chunks, each with the same facts. */
  let last: SnapshotMetadata | null = null;

  /** The node `does` something with a snapshot: "writes", "sends 3"… */
  function seen(snapshot: SnapshotMetadata, does: string): void {
    if (snapshot === last) return;
    last = snapshot;
    const { index, term, configuration, configurationIndex } = snapshot;
    const it = `${does} a snapshot of index ${index}`;
    const committedTerm = checker.committedTerm(index);
    if (committedTerm !== 0 && committedTerm !== term) {
      const what = `${it} that says term ${term}, but term ${committedTerm} is committed there`;
      report("state-machine safety", what);
    }
    chain.advance();
    const committed = chain.committedAt(index);
    // A node that waits to be added knows no members before its log names them.
    const isEmpty = configurationIndex === 0 && configuration.voters.length === 0;
    if (committed === null || (isEmpty && committed.index === 0)) return;
    const isSame = isSameConfiguration(configuration, committed.configuration);
    if (configurationIndex === committed.index && isSame) return;
    report(
      "configuration chain",
      `${it} with the configuration of index ${configurationIndex} (${textOf(configuration)}), ` +
        `but from index ${committed.index} on it is another (${textOf(committed.configuration)})`,
    );
  }

  return seen;
}

/** Equal configurations give equal bytes. */
function isSameConfiguration(left: Configuration, right: Configuration): boolean {
  return left === right || String(encodeConfiguration(left)) === String(encodeConfiguration(right));
}
