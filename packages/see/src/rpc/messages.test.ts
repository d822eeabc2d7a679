/** Tests the messages of etcd-io/raft and TinyKV, and messages that are only partly understood. */
import { expect, test } from "vitest";
import { SKIP_REASONS } from "../skips.ts";
import { ProgramVocabulary } from "../vocabulary.ts";
import { parseMessage } from "./messages.ts";

const parse = (message: object) => parseMessage(message, new ProgramVocabulary());
const link = { from: 1, to: 2, term: 3 };

test.each([
  [
    { msg_type: 5, index: 4, log_term: 2 },
    { rpc: "vote", isReply: false, index: 4, logTerm: 2 },
  ],
  [{ msg_type: 6 }, { rpc: "vote", isReply: true, success: true }],
  [
    { type: "MsgPreVoteResp", reject: true },
    { rpc: "pre-vote", success: false },
  ],
  [
    { type: 3, entries: [{}], commit: 1 },
    { rpc: "append", index: 0, entryCount: 1, leaderCommit: 1 },
  ],
  [
    { msg_type: "MessageType_MsgAppendResponse", index: 4 },
    { success: true, matchIndex: 4 },
  ],
  [{ type: 4 }, { isReply: true, success: false }],
  [
    { type: 8, commit: 2 },
    { rpc: "append", isHeartbeat: true, index: null },
  ],
  [
    { type: 7, snapshot: { metadata: { index: 9, term: 2 } } },
    { rpc: "snapshot", index: 9, logTerm: 2 },
  ],
])("the single-struct message %j is read directly", (fields, expected) => {
  expect(parse({ ...link, ...fields })).toMatchObject({ term: 3, ...expected });
});

test("proposals and a node's messages to itself are not checked", () => {
  expect(parse({ type: 2, from: 1, to: 2, entries: [{}] })).toBeNull();
  expect(parse({ type: 4, from: 1, to: 1, term: 3, index: 4 })).toBeNull();
});

test.each([
  [{ type: 1, index: 4 }, SKIP_REASONS.unknownMessage],
  [{ type: "RequestVote", tip: 4, tipEra: 2 }, SKIP_REASONS.unknownField],
  [{ entries: [], leaderCommit: 1, prevLogTerm: 2, after: 4 }, SKIP_REASONS.unknownField],
  [{ type: "VoteReply", yes: true }, SKIP_REASONS.unknownField],
])("the message %j is not understood", (fields, skip) => {
  expect(parse({ ...link, ...fields })).toBe(skip);
});
