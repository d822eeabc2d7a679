/** Compares the internal state of a core with the state of the specification's node. */
import type { Core } from "../../packages/raft/src/core.ts";
import { configOf, entryOf } from "./abstraction.ts";
import type * as Spec from "./specification.ts";
import { formatValue, isEqual, ValueSet } from "./values.ts";

export interface StateDifference {
  readonly field: string;
  readonly specified: string;
  readonly found: string;
}

const ROLES = {
  follower: "Follower",
  learner: "Follower",
  "pre-candidate": "PreCandidate",
  candidate: "Candidate",
  leader: "Leader",
} as const;

/** @param hasLogChanged if false, only the ends of the logs are compared. */
export function differencesOf(
  spec: Spec.Specification,
  node: Spec.Node,
  core: Core,
  hasLogChanged: boolean,
): StateDifference[] {
  const differences: StateDifference[] = [];
  function compare(field: string, specified: unknown, found: unknown, id?: number): void {
    if (isEqual(specified, found)) return;
    differences.push({
      field: id === undefined ? field : `${field}[${id}]`,
      specified: formatValue(specified),
      found: formatValue(found),
    });
  }

  const { log } = core;
  compare("term", node.term, core.term);
  compare("votedFor", node.votedFor, core.votedFor ?? 0);
  compare("role", node.role.tag, ROLES[core.role]);
  compare("leaderId", node.leaderId, core.leaderId ?? 0);
  compare("isExcluded", node.isExcluded, core.exclusion !== null);
  compare("commitIndex", node.commitIndex, core.commitIndex);
  compare("lastApplied", node.lastApplied, core.applyingIndex);
  compare("votes", node.votes, new ValueSet(core.votesOf(true)));
  compare("withdrawnTerm", node.withdrawnTerm, core.withdrawnTerm);

  compare("log.base.index", node.log.base.index, log.baseIndex);
  compare("log.base.term", node.log.base.term, log.baseTerm);
  compare("lastIndex", spec.lastIndex(node.log), log.lastIndex);
  compare("lastTerm", spec.lastTerm(node.log), log.lastTerm);
  // While a snapshot is being written, the core counts none of its log as durable.
  if (core.restoring === null) compare("durableIndex", spec.durableIndex(node), log.durableIndex);
  if (hasLogChanged && differences.length === 0) {
    for (const [at, entry] of log.slice(log.baseIndex + 1, log.lastIndex).entries()) {
      compare("log", node.log.entries[at], entryOf(entry), entry.index);
    }
  }

  const { config, configIndex } = spec.configAt(node.log, Infinity);
  compare("config", config, configOf(core.configuration));
  compare("configIndex", configIndex, core.configurationIndex);
  const committed = core.configurations.findLast((at) => at.configurationIndex <= core.commitIndex);
  const committedIndex = spec.configAt(node.log, node.commitIndex).configIndex;
  compare("committed configIndex", committedIndex, committed?.configurationIndex ?? -1);

  for (const [id, peer] of core.peers) {
    // Skip removed members, which the core tracks for a while but never counts toward a quorum.
    if (!config.voters.has(id) && !config.outgoing.has(id) && !config.learners.has(id)) continue;
    const { matchIndex, round, directory } = spec.peer(node, id);
    compare("matchIndex", matchIndex, peer.matchIndex, id);
    compare("round", round, peer.readRound, id);
    if (!config.directories.has(id)) compare("directory", directory, peer.directoryId, id);
  }

  for (const { id, index } of core.reads.confirmed) {
    const read = node.reads.items.find((other) => other.origin === core.id && other.id === id);
    compare("read index", read?.index ?? 0, index, id);
  }
  return differences;
}
