/** Lets a question about one AppendEntries request choose the entries that the leader sends. */
import { createRaft } from "@raftarium/node";

export interface AppendRange {
  readonly prevLogIndex: number;
  readonly entryCount: number;
}

/** Returns a factory of cores whose every AppendEntries request covers this range of their log. */
export function withAppendRange({ prevLogIndex, entryCount }: AppendRange): typeof createRaft {
  return (options) => {
    const raft = createRaft(options);
    const step: typeof raft.step = (input) =>
      raft.step(input).map((effect) => {
        if (effect.kind !== "send" || effect.message.type !== "append-entries") return effect;
        const log = raft.entries(1, raft.status().lastIndex);
        const prevLogTerm = log[prevLogIndex - 1]?.term ?? 0;
        const entries = log.slice(prevLogIndex, prevLogIndex + entryCount);
        return { ...effect, message: { ...effect.message, prevLogIndex, prevLogTerm, entries } };
      });
    return { ...raft, step };
  };
}
