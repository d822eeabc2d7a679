/**
 * Variants of Raft that each lack one rule. A variant is a planted bug: a patch that a bundler
 * applies to a copy of the source, so the production code has no switch for it. This module contains
 * only data. The web UI's build (apps/web/bin/variants-plugin.ts) and `loadVariant` of
 * tools/mutants turn it into code.
 */

export interface Variant {
  /** Describes the variant's behavior in one sentence. */
  readonly bug: string;
  readonly packageName: "raft" | "node";
  /** `from` must occur exactly once in `file`, whose path is relative to the package's `src`. */
  readonly patches: readonly Readonly<{ file: string; from: string; to: string }>[];
}

function core(bug: string, file: string, from: string, to: string): Variant {
  return { bug, packageName: "raft", patches: [{ file, from, to }] };
}

/**
 * Builds a variant that can lose committed entries. Its followers overwrite such an entry, as in the
 * paper, whereas the production code would halt and thereby hide the damage.
 */
function lossy(...parts: Parameters<typeof core>): Variant {
  const variant = core(...parts);
  const overwrite = {
    file: "follower.ts",
    from: "if (index <= core.commitIndex) {",
    to: "if (entries.at(-1)!.index < core.commitIndex) {",
  };
  return { ...variant, patches: [...variant.patches, overwrite] };
}

/** The variants, keyed by the rule that each lacks. Links contain these keys. */
export const VARIANTS = {
  // A candidate keeps its own vote, because the core asserts that a leader voted for itself.
  "one-vote": core(
    "a follower votes for every candidate that asks",
    "election.ts",
    "core.votedFor === from ||",
    "(core.leaderId === null && core.votedFor !== core.id) || core.votedFor === from ||",
  ),
  "persist-vote": core(
    "a vote is not on disk before it is granted",
    "persistence.ts",
    "hardState: includesHardState ? core.submittedHardState : null,",
    "hardState: includesHardState ? { ...core.submittedHardState, votedFor: null } : null,",
  ),
  "stale-replies": core(
    "votes of an earlier election are counted",
    "election.ts",
    "term === core.term + 1 : term === core.term;",
    "term <= core.term + 1 : term <= core.term;",
  ),
  "up-to-date": lossy(
    "votes are given without looking at the candidate's log",
    "election.ts",
    "if (!isUpToDate(core, message))",
    "if (!mayVote)",
  ),
  "terms-first": lossy(
    "logs are compared by length only, not by last term",
    "election.ts",
    "message.lastLogTerm > lastTerm ||",
    "message.lastLogIndex > lastIndex ||",
  ),
  "consistency-check": core(
    "prevLogIndex is checked, prevLogTerm is not",
    "follower.ts",
    "log.term(prevLogIndex) === prevLogTerm;",
    "log.term(prevLogIndex) !== null;",
  ),
  "truncate-on-conflict": core(
    "a follower truncates on every append, even without a conflict",
    "follower.ts",
    "if ((log.term(index) ?? term) !== term) {",
    "if (index > core.commitIndex) {",
  ),
  "commit-majority": lossy(
    "a leader commits a write as soon as it is on its own disk",
    "replication.ts",
    "core.quorum(core.log.durableIndex, (peer) => peer.matchIndex);",
    "core.log.durableIndex > core.commitIndex &&\n" +
      '    core.log.slice(core.log.durableIndex, core.log.durableIndex)[0]?.kind === "command"\n' +
      "    ? core.log.durableIndex\n" +
      "    : core.quorum(core.log.durableIndex, (peer) => peer.matchIndex);",
  ),
  "commit-current-term": lossy(
    "a leader commits entries of earlier terms by counting replicas (section 5.4.2)",
    "replication.ts",
    "index > core.commitIndex && core.log.term(index) === core.term",
    "index > core.commitIndex",
  ),
  "confirm-reads": core(
    "a leader serves reads without confirming its leadership",
    "reads.ts",
    "if (confirmedRound(core) < reads.inflightRound) return;",
    "if (confirmedRound(core) < 0) return;",
  ),
  "joint-consensus": core(
    "the voters are replaced in one step, without joint consensus",
    "membership.ts",
    "return { ...next, votersOutgoing: voters };",
    "return next;",
  ),
  deduplicate: {
    bug: "a retry is executed again",
    packageName: "node",
    patches: [
      {
        file: "sessions/deduplication.ts",
        from: "tableOf().lookUp(session, sequence, answeredThrough, owner);",
        to: '(tableOf().lookUp(session, sequence, answeredThrough, owner), { kind: "new" });',
      },
    ],
  },
} as const satisfies Record<string, Variant>;

/** The name of a rule that a simulated cluster can lack. */
export type RemovableRule = keyof typeof VARIANTS;

export const REMOVABLE_RULES = Object.keys(VARIANTS) as readonly RemovableRule[];

export function isRemovableRule(name: unknown): name is RemovableRule {
  return typeof name === "string" && Object.hasOwn(VARIANTS, name);
}
