/**
 * The test cases of the functions that implement the decisions of Figure 2. `pnpm exercises`
 * grades with them too, so they must accept every correct solution, however slow. Simple cases come
 * first, because a student sees only the first failure.
 */
import type { Case } from "./case.ts";
import { APPEND_CASES, FOLLOW_COMMIT_CASES, LOG_MATCH_CASES } from "./follower.ts";
import { COMMIT_CASES, MAJORITY_CASES, REJECTION_CASES, SUCCESS_CASES } from "./leader.ts";
import { TERM_CASES } from "./terms.ts";
import { UP_TO_DATE_CASES, VOTE_CASES } from "./voter.ts";

export const CASES = {
  isUpToDate: UP_TO_DATE_CASES,
  handleRequestVote: VOTE_CASES,
  logMatches: LOG_MATCH_CASES,
  appendNew: APPEND_CASES,
  majorityValue: MAJORITY_CASES,
  maybeCommit: COMMIT_CASES,
  handleRejection: REJECTION_CASES,
  followCommit: FOLLOW_COMMIT_CASES,
  handleSuccess: SUCCESS_CASES,
  enterTerm: TERM_CASES,
} satisfies Record<string, readonly Case[]>;

export type FunctionName = keyof typeof CASES;
