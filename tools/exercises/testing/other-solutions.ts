/** Correct solutions that differ from ours, for the tests of the grader and the challenges. */
import type { FunctionName } from "../../../packages/raft/test/figure-2/index.ts";
import { findFunction } from "../source.ts";

export type Bodies = Readonly<Partial<Record<FunctionName, string>>>;

export const OTHER_SOLUTIONS: Readonly<Record<string, Bodies>> = {
  "that follow Figure 2": {
    handleRequestVote: `
      if ((core.votedFor === null || core.votedFor === from) && core.isUpToDate(message)) {
        core.votedFor = from;
        core.resetElectionTimer();
        grantVote(core, from, message);
      } else rejectVote(core, from, message, core.isUpToDate(message) ? "has-voted" : "longer-log");`,
    appendNew: `
      for (const entry of entries) {
        const term = core.log.term(entry.index);
        if (term === entry.term) continue;
        if (term !== null) core.log.truncateFrom(entry.index);
        core.log.append(entry);
      }`,
    maybeCommit: `
      for (let index = core.replicatedIndex(); index > core.commitIndex; index--)
        if (core.log.term(index) === core.term) return core.commitTo(index);`,
    handleRejection: "progress.becomeProbe(progress.nextIndex - 1);",
    handleSuccess: `
      this.matchIndex = Math.max(this.matchIndex, index);
      this.nextIndex = this.matchIndex + 1;`,
    enterTerm: "if (term > core.term) [core.term, core.votedFor] = [term, null];",
  },
  "that avoid the suggested accessors": {
    handleRequestVote: `
      const lead = message.lastLogTerm - core.log.lastTerm || message.lastLogIndex - core.log.lastIndex;
      if (core.votedFor === null && lead >= 0) {
        core.votedFor = from;
        core.resetElectionTimer();
      }
      if (core.votedFor === from) grantVote(core, from, message);
      else rejectVote(core, from, message, core.votedFor === null ? "longer-log" : "has-voted");`,
    appendNew: `
      for (const entry of entries) {
        if (entry.index <= core.commitIndex || core.logMatches(entry.index, entry.term)) continue;
        if (entry.index <= core.log.lastIndex) core.log.truncateFrom(entry.index);
        core.log.append(entry);
      }`,
    maybeCommit: `
      const index = core.quorum(core.log.durableIndex, (peer) => peer.matchIndex);
      if (index > core.commitIndex && index >= core.termStartIndex) core.commitTo(index);`,
    handleRejection: "progress.becomeProbe(message.hintIndex);",
    followCommit: `
      while (core.commitIndex < leaderCommit && core.commitIndex < lastNewIndex)
        core.commitTo(core.commitIndex + 1);`,
  },
};

/** Returns a file as it is after a student has started an exercise and written its body. */
export function withBody(source: string, name: FunctionName, body: string): string {
  const placeholder = `throw new Error("${name} is not written yet");`;
  return findFunction(name, source)!
    .replacedBy("task")
    .replace(placeholder, () => body);
}
