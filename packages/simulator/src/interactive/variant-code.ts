/**
 * Implements the variants of Raft that each lack one rule. A variant wraps a component or overrides
 * a method of one core, so the compiler checks it and the production code has no switch for it.
 */
import { loggedCommand, readCommand, withSessions } from "@raftarium/node";
import { createRaft } from "@raftarium/raft";
import { Core } from "@raftarium/raft/core";
import type { Sabotage } from "../base/environment.ts";
import { VARIANTS, type RemovableRule } from "./variants.ts";

type Overrides = Partial<Core> & ThisType<Core>;

function overriding(methods: Overrides): Sabotage {
  // The overrides go into the prototype, because a state dump copies the core's own properties.
  const prototype = Object.assign(Object.create(Core.prototype) as object, methods);
  return {
    createRaft(options) {
      const raft = createRaft(options);
      Object.setPrototypeOf(raft.inside(), prototype);
      return raft;
    },
  };
}

/**
 * Builds a variant that can lose committed entries. Its followers overwrite such an entry, as in the
 * paper, whereas the production code would halt and thereby hide the damage.
 */
function lossy(methods: Overrides): Sabotage {
  return overriding({
    ...methods,
    replacesCommitted(entries) {
      return entries.at(-1)!.index < this.commitIndex;
    },
  });
}

const CODE: Readonly<Record<RemovableRule, Sabotage>> = {
  "one-vote": overriding({
    // A candidate keeps its own vote, because the core asserts that a leader voted for itself.
    mayVoteAgain(candidateId) {
      return (this.leaderId === null && this.votedFor !== this.id) || this.votedFor === candidateId;
    },
  }),
  "persist-vote": {
    createRaft(options) {
      const raft = createRaft(options);
      const step: typeof raft.step = (input) =>
        raft.step(input).map((effect) => {
          if (effect.kind !== "persist" || effect.hardState === null) return effect;
          return { ...effect, hardState: { ...effect.hardState, votedFor: null } };
        });
      return { ...raft, step };
    },
  },
  "stale-replies": overriding({
    isForThisElection({ term, preVote, voteGranted }) {
      return preVote ? !voteGranted || term <= this.term + 1 : term <= this.term;
    },
  }),
  "up-to-date": lossy({ isUpToDate: () => true }),
  "terms-first": lossy({
    isUpToDate({ lastLogTerm, lastLogIndex }) {
      const { lastIndex, lastTerm } = this.log;
      return lastLogIndex > lastIndex || (lastLogIndex === lastIndex && lastLogTerm === lastTerm);
    },
  }),
  "consistency-check": overriding({
    logMatches(prevLogIndex) {
      return prevLogIndex <= this.log.lastIndex;
    },
  }),
  "truncate-on-conflict": overriding({
    logConflicts(index) {
      return index > this.commitIndex;
    },
  }),
  "commit-majority": lossy({
    replicatedIndex() {
      const { durableIndex } = this.log;
      const isWrite =
        durableIndex > this.commitIndex &&
        this.log.slice(durableIndex, durableIndex)[0]?.kind === "command";
      return isWrite ? durableIndex : Core.prototype.replicatedIndex.call(this);
    },
  }),
  "commit-current-term": lossy({ mayCommitByCounting: () => true }),
  "confirm-reads": overriding({ confirmedRound: () => Infinity }),
  "joint-consensus": overriding({ transitionTo: (next) => next }),
  deduplicate: {
    withSessions(...parts) {
      const machine = withSessions(...parts);
      return {
        ...machine,
        apply: (bytes, ...rest) => machine.apply(withoutSession(bytes), ...rest),
        applyInSteps: (bytes, ...rest) => machine.applyInSteps!(withoutSession(bytes), ...rest),
      };
    },
  },
};

function withoutSession(bytes: Uint8Array): Uint8Array {
  const read = readCommand(bytes);
  return read.kind === "command" ? loggedCommand(read.command, null) : bytes;
}

/** Returns the components that make a simulated cluster lack a rule. */
export function sabotageOf(rule: RemovableRule): Sabotage {
  return { ...CODE[rule], description: VARIANTS[rule].bug };
}
