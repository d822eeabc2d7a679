/** Summarizes Raft messages into the few fields that the web UI and the event feed show. */
import type { Message } from "@raftarium/raft";
import type { MessageKind, MessageSummary } from "./observation.ts";

/** Default values for a summary's fields: an empty heartbeat of term 0. */
export const BLANK_SUMMARY: MessageSummary = {
  kind: "heartbeat",
  reply: false,
  term: 0,
  success: false,
  prevLogIndex: 0,
  prevLogTerm: 0,
  entryCount: 0,
  leaderCommit: 0,
  matchIndex: 0,
  readRound: 0,
  offset: 0,
  bytes: 0,
};

/**
 * Returns the message kind, which link faults and rendering use. A request and its reply have the
 * same kind.
 */
export function messageKindOf(message: Message): MessageKind {
  switch (message.type) {
    case "request-vote":
    case "request-vote-response":
      return message.preVote ? "pre-vote" : "vote";
    case "append-entries":
      return message.entries.length === 0 ? "heartbeat" : "append";
    case "append-entries-response":
      return message.heartbeat ? "heartbeat" : "append";
    case "install-snapshot":
    case "install-snapshot-response":
      return "snapshot";
    case "timeout-now":
      return "transfer";
    case "read-index":
    case "read-index-response":
      return "read-index";
  }
}

const REPLIES: ReadonlySet<Message["type"]> = new Set<Message["type"]>([
  "request-vote-response",
  "append-entries-response",
  "install-snapshot-response",
  "read-index-response",
]);

/** Returns true for a reply, which is sent back on the stream that carried its request. */
export function isReply({ type }: Message): boolean {
  return REPLIES.has(type);
}

/**
 * Summarizes a message without its payload. Fields that do not apply to the message's type are 0 or
 * false.
 */
export function summarize(message: Message): MessageSummary {
  const common = { kind: messageKindOf(message), reply: isReply(message), term: message.term };
  const blank = { ...BLANK_SUMMARY, ...common };
  switch (message.type) {
    case "request-vote":
      return { ...blank, prevLogIndex: message.lastLogIndex, prevLogTerm: message.lastLogTerm };
    case "request-vote-response":
      return { ...blank, success: message.voteGranted };
    case "append-entries":
      return {
        ...blank,
        prevLogIndex: message.prevLogIndex,
        prevLogTerm: message.prevLogTerm,
        entryCount: message.entries.length,
        leaderCommit: message.leaderCommit,
        readRound: message.readRound,
        bytes: message.entries.reduce((sum, entry) => sum + entry.data.length, 0),
      };
    case "append-entries-response":
      return {
        ...blank,
        success: message.success,
        matchIndex: message.success ? message.matchIndex : message.hintIndex,
        readRound: message.readRound,
      };
    case "install-snapshot":
      return {
        ...blank,
        success: message.done,
        prevLogIndex: message.snapshot.index,
        prevLogTerm: message.snapshot.term,
        offset: message.offset,
        bytes: message.data.length,
      };
    case "install-snapshot-response":
      return {
        ...blank,
        success: message.done,
        prevLogIndex: message.snapshotIndex,
        offset: message.nextOffset,
      };
    case "timeout-now":
    case "read-index":
      return blank;
    case "read-index-response":
      return { ...blank, success: message.index > 0, matchIndex: message.index };
  }
}
