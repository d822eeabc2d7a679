/** The fields of a message, whatever names the program gave them. */
import type { MessageKind } from "@raftarium/observer";

/** An RPC. A heartbeat is an `append` without entries. */
export type Rpc = Exclude<MessageKind, "heartbeat">;

/**
 * A message as it was printed. Null means that a value is absent: it was not printed, or protobuf
 * omitted it because it has the default value. Indexes are in the program's own numbering.
 */
export interface PrintedMessage {
  readonly rpc: Rpc | null;
  readonly isReply: boolean | null;
  /** True for a dedicated heartbeat RPC, which has no consistency check, and for its reply. */
  readonly isHeartbeat: boolean;
  readonly term: number | null;
  readonly success: boolean | null;
  /** The prevLogIndex, lastLogIndex or lastIncludedIndex. */
  readonly index: number | null;
  /** The term of the entry at `index`. */
  readonly logTerm: number | null;
  readonly entryCount: number | null;
  readonly leaderCommit: number | null;
  readonly matchIndex: number | null;
  readonly offset: number | null;
}
