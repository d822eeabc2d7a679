/**
 * Names the variants of Raft that each lack one rule. Their code is in variant-code.ts, so that a
 * page can list them without loading the simulator.
 */

/** The variants, keyed by the rule that each lacks. Links contain these keys. */
export const VARIANTS = {
  "one-vote": { bug: "a follower votes for every candidate that asks" },
  "persist-vote": { bug: "a vote is not on disk before it is granted" },
  "stale-replies": { bug: "votes of an earlier election are counted" },
  "up-to-date": { bug: "votes are given without looking at the candidate's log" },
  "terms-first": { bug: "logs are compared by length only, not by last term" },
  "consistency-check": { bug: "prevLogIndex is checked, prevLogTerm is not" },
  "truncate-on-conflict": { bug: "a follower truncates on every append, even without a conflict" },
  "commit-majority": { bug: "a leader commits a write as soon as it is on its own disk" },
  "commit-current-term": {
    bug: "a leader commits entries of earlier terms by counting replicas (section 5.4.2)",
  },
  "confirm-reads": { bug: "a leader serves reads without confirming its leadership" },
  "joint-consensus": { bug: "the voters are replaced in one step, without joint consensus" },
  deduplicate: { bug: "a retry is executed again" },
} as const;

/** The name of a rule that a simulated cluster can lack. */
export type RemovableRule = keyof typeof VARIANTS;

export const REMOVABLE_RULES = Object.keys(VARIANTS) as readonly RemovableRule[];

export function isRemovableRule(name: unknown): name is RemovableRule {
  return typeof name === "string" && Object.hasOwn(VARIANTS, name);
}
