/** Adapts the Raft core to questions and exercises that prescribe exact logs or messages. */
import { createRaft } from "@raftarium/raft";

export interface TeachingOptions {
  /** If true, nodes have no directory ids, so no leader appends an entry to register them. */
  readonly skipsRegistration?: boolean;
  /** The part of its log that a leader sends in every AppendEntries. A link cannot contain this. */
  readonly appendRange?: { readonly prevLogIndex: number; readonly entryCount: number };
}

export function teachingCoreOf(
  { skipsRegistration, appendRange }: TeachingOptions,
  create = createRaft,
): typeof createRaft {
  return (options) => {
    const { directoryId: _, ...anonymous } = options;
    const raft = create(skipsRegistration === true ? anonymous : options);
    if (appendRange === undefined) return raft;
    const { prevLogIndex, entryCount } = appendRange;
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
