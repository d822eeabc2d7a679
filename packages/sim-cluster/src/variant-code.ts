/**
 * Implements the variants of Raft that each lack one rule. A variant wraps a component or overrides
 * a method of one core, so the compiler checks it and the production code has no switch for it.
 *
 * A student's solution of an exercise need not call the overridden method. Such a variant therefore
 * also wraps each step, so that every correct solution decides as the method does.
 */
import { loggedCommand, readCommand, withSessions } from "@raftarium/node";
import { createRaft, type Effect, type Input, type Raft } from "@raftarium/raft";
import { Core } from "@raftarium/raft/core";
import type { Sabotage } from "@raftarium/sim-environment/base/environment";
import { VARIANTS, type RemovableRule } from "./variants.ts";

type Overrides = Partial<Core> & ThisType<Core>;
type StepWrapper = (raft: Raft, core: Core, input: Input) => readonly Effect[];

function overriding(methods: Overrides, wrapper?: StepWrapper): Sabotage {
  // The overrides go into the prototype, because a state dump copies the core's own properties.
  const prototype = Object.assign(Object.create(Core.prototype) as object, methods);
  return {
    createRaft(options) {
      const raft = createRaft(options);
      const core = Object.setPrototypeOf(raft.inside(), prototype) as Core;
      return wrapper === undefined
        ? raft
        : { ...raft, step: (input) => wrapper(raft, core, input) };
    },
  };
}

/**
 * Builds a variant that can lose committed entries. Its followers overwrite such an entry, as in the
 * paper, whereas the production code would halt and thereby hide the damage.
 */
function lossy(methods: Overrides, wrapper: StepWrapper): Sabotage {
  return overriding(
    {
      ...methods,
      replacesCommitted(entries) {
        return entries.at(-1)!.index < this.commitIndex;
      },
    },
    wrapper,
  );
}

/** Clears the vote before a request that `mayVoteAgain` allows the node to grant. */
const forgetVote: StepWrapper = (raft, core, input) => {
  if (input.kind !== "message" || input.message.type !== "request-vote") return raft.step(input);
  const { from, message } = input;
  const isRival = !message.preVote && message.term === core.term && from !== core.votedFor;
  if (isRival && core.mayVoteAgain(from) && core.isUpToDate(message)) core.votedFor = null;
  return raft.step(input);
};

/** Presents a candidate's log as equal to the voter's if `isUpToDate` accepts it, or else as empty. */
const disguiseLog: StepWrapper = (raft, core, input) => {
  if (input.kind !== "message" || input.message.type !== "request-vote") return raft.step(input);
  const { lastIndex, lastTerm } = core.log;
  const [lastLogIndex, lastLogTerm] = core.isUpToDate(input.message)
    ? [lastIndex, lastTerm]
    : [0, 0];
  return raft.step({ ...input, message: { ...input.message, lastLogIndex, lastLogTerm } });
};

/** Overwrites the log from a matching entry that `logConflicts` takes for a conflict. */
const truncateAtMatch: StepWrapper = (raft, core, input) => {
  if (input.kind !== "message" || input.message.type !== "append-entries") return raft.step(input);
  const first = input.message.entries.find(({ index, term }) => core.logConflicts(index, term));
  const isAccepted = input.message.term >= core.term && core.exclusion === null;
  if (isAccepted && first !== undefined && core.log.term(first.index) === first.term) {
    core.log.truncateFrom(first.index);
    core.log.append(first);
  }
  return raft.step(input);
};

/** Commits what `replicatedIndex` and `mayCommitByCounting` allow, if `maybeCommit` has not. */
const commitAnyway: StepWrapper = (raft, core, input) => {
  const peer = input.kind === "message" ? core.peers.get(input.from) : undefined;
  const [matchIndex, configuration] = [peer?.matchIndex, core.configuration];
  const effects = raft.step(input);
  const hasCounted = input.kind === "persisted" || peer?.matchIndex !== matchIndex;
  if (!hasCounted || core.role !== "leader" || core.configuration !== configuration) return effects;
  const index = core.replicatedIndex();
  if (index <= core.commitIndex || !core.mayCommitByCounting(index)) return effects;
  core.commitTo(index);
  // This input changes nothing, but its step applies and announces the committed entries.
  return [...core.effects, ...raft.step({ kind: "applied", index: core.appliedIndex })];
};

/**
 * Makes the leader retry exactly where a rejection's hint points. After a retry further back, it
 * would pipeline an old entry with its no-op, and the solutions of Figure 8 must separate the two.
 */
function withExactRetries(wrapper: StepWrapper): StepWrapper {
  return (raft, core, input) => {
    if (input.kind !== "message" || input.message.type !== "append-entries-response")
      return wrapper(raft, core, input);
    const { success, hintIndex, hintTerm, rejectedIndex } = input.message;
    const peer = core.peers.get(input.from);
    if (success || peer === undefined) return wrapper(raft, core, input);
    const commonIndex = core.log.lastIndexWithTermAtMost(
      Math.min(hintIndex, rejectedIndex - 1),
      hintTerm,
    );
    peer.becomeProbe = peer.becomeProbe.bind(peer, commonIndex + 1);
    try {
      return wrapper(raft, core, input);
    } finally {
      Reflect.deleteProperty(peer, "becomeProbe");
    }
  };
}

const CODE: Readonly<Record<RemovableRule, Sabotage>> = {
  "one-vote": overriding(
    {
      // A candidate keeps its own vote, because the core asserts that a leader voted for itself.
      mayVoteAgain(candidateId) {
        return (
          (this.leaderId === null && this.votedFor !== this.id) || this.votedFor === candidateId
        );
      },
    },
    forgetVote,
  ),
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
  "up-to-date": lossy({ isUpToDate: () => true }, disguiseLog),
  "terms-first": lossy(
    {
      isUpToDate({ lastLogTerm, lastLogIndex }) {
        const { lastIndex, lastTerm } = this.log;
        return lastLogIndex > lastIndex || (lastLogIndex === lastIndex && lastLogTerm === lastTerm);
      },
    },
    disguiseLog,
  ),
  "consistency-check": overriding({
    logMatches(prevLogIndex) {
      return prevLogIndex <= this.log.lastIndex;
    },
  }),
  "truncate-on-conflict": overriding(
    {
      logConflicts(index) {
        return index > this.commitIndex;
      },
    },
    truncateAtMatch,
  ),
  "commit-majority": lossy(
    {
      replicatedIndex() {
        const { durableIndex } = this.log;
        const isWrite =
          durableIndex > this.commitIndex &&
          this.log.slice(durableIndex, durableIndex)[0]?.kind === "command";
        return isWrite ? durableIndex : Core.prototype.replicatedIndex.call(this);
      },
    },
    commitAnyway,
  ),
  "commit-current-term": lossy({ mayCommitByCounting: () => true }, withExactRetries(commitAnyway)),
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
