/** The catalog of invariants, and the types that describe a violation. */

/**
 * A short statement of each invariant, keyed by its id, for display next to a violation. Reports
 * show some ids under another name; docs/reference/glossary.md lists them.
 */
export const INVARIANTS = {
  // The first five invariants are the properties in Figure 3 of the Raft paper.
  "election safety":
    "Each term has at most one leader: a node votes once per term, so only one candidate can win.",
  "leader append-only": "A leader only appends to its log; it never overwrites or deletes entries.",
  "log matching":
    "If two logs have an entry with the same index and term, they are identical up to that entry.",
  "leader completeness": "A committed entry is in the log of every leader of a later term.",
  "state-machine safety": "No two nodes apply different commands at the same index.",
  "committed is durable": "A committed entry is on the disks of a majority, and stays there.",
  monotonic: "A node's term, commit index and applied index never decrease.",
  "persist before promise":
    "A node sends a vote or an acknowledgment only after the state behind it is on disk, so " +
    "that it survives a crash.",
  recovery: "A restarted node recovers everything that its storage had reported as durable.",
  "one snapshot":
    "A node knows which snapshot is on its disk, so it never offers one that no longer exists.",
  "configuration chain":
    "Configurations change in a single order, one step at a time, so that the majorities of " +
    "consecutive configurations overlap.",
  "rules of Figure 2": "Each server follows the rules in Figure 2 of the Raft paper.",
  "internal state":
    "A node counts only votes and acknowledgments that it has received, and its fields agree.",
  "read quorum":
    "A read reflects every earlier commit, and a quorum confirmed its leader after the read began.",
  "leader lease":
    "A leader serves reads from a lease only while a quorum is bound not to elect another leader.",
  "request outcome":
    "A write is reported as failed, or retried without a session, only if it can never be committed.",
  "no time lost":
    "No node waits for a peer that makes no progress, and a node that needs a snapshot receives " +
    "one, not a series of them.",
  progress:
    "Once a majority is healthy again, it elects a leader and commits within the stated time.",
  convergence: "After all faults are healed, the nodes eventually have the same state.",
  "client answers": "Every response to a client agrees with the committed log.",
  "whole watches":
    "A watch delivers every change exactly once, in order and in whole revisions, " +
    "regardless of which nodes serve it.",
  "whole leases": "A lease lasts for its full TTL after each renewal and after each leader change.",
  "locks exclude":
    "No two clients hold the same lock at once, provided that both respect their leases.",
  // Linearizability as defined by Herlihy and Wing (1990).
  linearizability:
    "All responses to clients are consistent with a single copy that executes one operation at a time.",
  "no crash of its own": "The code never throws, whatever faults the environment injects.",
  "snapshot completeness": "A snapshot holds all of the state at one log index.",
  // The remaining invariants apply to a user's own state machine.
  determinism: "The same commands give the same results and the same state on every replica.",
  "application invariant": "The state machine's own invariant holds after every command.",
} as const;

/** The id of an invariant. The set is fixed so that violations can be counted by id. */
export type Invariant = keyof typeof INVARIANTS;

/** Structured details of a violation, for callers that write their own explanation. */
export type ViolationFacts =
  | { readonly kind: "two-leaders"; readonly term: number; readonly otherId: number }
  | {
      readonly kind: "two-votes";
      readonly term: number;
      readonly firstId: number;
      /** The second candidate that the node voted for, or null if the node cleared its vote. */
      readonly secondId: number | null;
    }
  | { readonly kind: "own-log-cut"; readonly term: number; readonly fromIndex: number }
  | { readonly kind: "hole"; readonly index: number; readonly lastIndex: number }
  /** Two logs have different commands at the same index and term. */
  | { readonly kind: "two-entries"; readonly index: number; readonly term: number }
  /** Two logs share an entry but differ in the entries before it. */
  | { readonly kind: "two-pasts"; readonly index: number; readonly term: number }
  | {
      readonly kind: "committed-missing";
      readonly leaderTerm: number;
      readonly index: number;
      readonly committedTerm: number;
      readonly committedIn: number;
      /** The term of the leader's entry at `index`, or null if it has none. */
      readonly foundTerm: number | null;
    }
  | {
      readonly kind: "committed-differs";
      readonly index: number;
      readonly committedTerm: number;
      readonly foundTerm: number;
    }
  | { readonly kind: "committed-beyond-log"; readonly index: number; readonly lastIndex: number }
  | { readonly kind: "committed-cut"; readonly fromIndex: number; readonly commitIndex: number }
  | { readonly kind: "term-back"; readonly from: number; readonly to: number }
  | { readonly kind: "commit-back"; readonly from: number; readonly to: number }
  // The remaining kinds describe state that a node lost in a restart.
  | { readonly kind: "forgot-term"; readonly term: number; readonly foundTerm: number }
  | { readonly kind: "forgot-vote"; readonly term: number; readonly candidateId: number }
  | {
      readonly kind: "forgot-entries";
      readonly index: number;
      readonly term: number;
      readonly lastIndex: number;
    };

export interface Violation {
  readonly invariant: Invariant;
  /** Names the node, the term and index, what was expected and what was found. */
  readonly explanation: string;
  /** The ids of the nodes involved in the violation. */
  readonly nodeIds: readonly number[];
  /** Structured details, if this kind of violation has any. */
  readonly facts?: ViolationFacts;
}
