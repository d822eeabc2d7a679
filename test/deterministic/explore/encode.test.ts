/** Tests that the state encoding cannot lose a part of a core's state by accident. */
import { createRaft } from "@raftarium/raft";
import { expect, test } from "vitest";
import { CORE_ABSTRACTION_RULES, NODE_ABSTRACTION_RULES } from "./abstractions.ts";
import { ELECTIONS_ONLY } from "./bounds.ts";
import { EMPTY_DISK, storageOf } from "./disk.ts";
import { encodeNode } from "./encode.ts";
import { explore } from "./explore.ts";
import { raftOptionsOf } from "./node-states.ts";
import { IDENTITY_PERMUTATION } from "./symmetry.ts";

type Core = Record<string, unknown> & { votes: Map<number, boolean>; log: object };

/** Returns the encoding of a leader's core after `change` has modified it. */
function encodeLeader(change: (core: Core) => unknown): string {
  const settings = { preVote: false, entriesPerAppendMax: 1, inflightAppendsMax: 1 };
  const raft = createRaft(raftOptionsOf(1, EMPTY_DISK, settings));
  raft.step({ kind: "campaign" });
  raft.step({ kind: "persisted", ticket: 1 });
  const vote = { type: "request-vote-response", preVote: false, voteGranted: true } as const;
  raft.step({ kind: "message", from: 2, message: { ...vote, term: 1 } });
  expect(raft.status().role).toBe("leader");
  change(raft.inside() as Core);
  const options = { permutation: IDENTITY_PERMUTATION, hasReads: false };
  return encodeNode(raft.inside(), storageOf(EMPTY_DISK), options);
}

test.each<[string, (core: Core, isSecond: boolean) => unknown]>([
  ["a new field", (core, isSecond) => (core["added"] = isSecond)],
  ["a leader's votes", (core, isSecond) => core.votes.set(3, isSecond)],
  ["the items of a set", (core, isSecond) => (core["added"] = new Set([isSecond ? 2 : 3]))],
  [
    "a field that has the name of an omitted one",
    (core, isSecond) => Object.assign(core.log, { electionCount: Number(isSecond) }),
  ],
  [
    "a field that is not enumerable",
    (core, isSecond) => Object.defineProperty(core, "added", { value: isSecond }),
  ],
  [
    "whether two fields share a map",
    (core, isSecond) => (core["lateVotes"] = isSecond ? core.votes : new Map(core.votes)),
  ],
])("the encoding distinguishes cores that differ only in %s", (_difference, change) => {
  const first = encodeLeader((core) => change(core, false));
  expect(encodeLeader((core) => change(core, false))).toBe(first);
  expect(encodeLeader((core) => change(core, true))).not.toBe(first);
});

class Counter {
  #count = 0;

  next(): number {
    this.#count += 1;
    return this.#count;
  }
}

test.each([
  ["a closure", () => 1],
  ["a WeakMap", new WeakMap()],
  ["a private field", new Counter()],
])("the encoder throws on %s, whose state it cannot read", (_kind, value) => {
  expect(() => encodeLeader((core) => (core["added"] = value))).toThrow("cannot encode added");
});

test("findAmbiguity detects an abstraction rule that omits a field on which behavior depends", () => {
  const bounds = { ...ELECTIONS_ONLY, requests: 1, heartbeats: 1, drops: 1, inFlight: 2 };
  const options = { statesMax: 5000 };
  expect(explore(createRaft, bounds, options).findAmbiguity()).toBeNull();
  const rules = {
    ...NODE_ABSTRACTION_RULES,
    core: { ...CORE_ABSTRACTION_RULES, peers: () => undefined },
  };
  expect(explore(createRaft, bounds, { ...options, rules }).findAmbiguity()).toContain(
    "have the same encoding",
  );
});
