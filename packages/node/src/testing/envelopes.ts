/** Builds messages for tests, with defaults for the fields that a test does not care about. */
import type { Entry, Message } from "@raftarium/raft";
import * as messages from "@raftarium/raft/testing";
import type { Envelope } from "../ports.ts";

let sequenceLast = 0;

export function envelope(
  message: Message,
  overrides: Partial<Omit<Envelope, "message">> = {},
): Envelope {
  sequenceLast += 1;
  const defaults = { source: 1, target: 2, incarnation: 1, sequence: sequenceLast, sentAtUs: 0 };
  return { ...defaults, ...overrides, message };
}

export function append(entryBytes: readonly number[], term = 1): Message {
  const entries = entryBytes.map((bytes, offset): Entry => {
    return { index: offset + 1, term, kind: "command", data: new Uint8Array(bytes) };
  });
  return messages.append(term, [0, 0], entries);
}

export const heartbeat = (term = 1): Message => append([], term);

export const vote = (term = 1): Message => messages.requestVote(term, [0, 0]);

export const voteResponse = (term = 1): Message => messages.vote(term, true);

export const acknowledgment = (term: number, matchIndex: number): Message =>
  messages.appendResponse(term, { matchIndex });

export function snapshotChunk(offset: number, bytes: number): Message {
  return {
    type: "install-snapshot",
    term: 1,
    snapshot: {
      index: 9,
      term: 1,
      configuration: { voters: [1, 2], votersOutgoing: [], learners: [], addresses: {} },
      configurationIndex: 0,
    },
    offset,
    data: new Uint8Array(bytes),
    done: false,
  };
}
export { encodeConfiguration } from "@raftarium/raft";
