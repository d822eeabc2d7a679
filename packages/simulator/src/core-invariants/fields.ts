/** The invariants that relate the fields of a core to one another. */
import { isVoter, type CoreHost, type CoreView, type PeerView } from "./core-step.ts";

type Invariants<Subject extends unknown[]> = readonly (readonly [
  statement: string,
  holds: (...subject: Subject) => boolean,
])[];

const OF_EVERY_NODE: Invariants<[CoreView]> = [
  [
    "only the leader names itself as the leader",
    (c) => (c.role === "leader") === (c.leaderId === c.id),
  ],
  [
    "a follower is a voter, and a learner is not",
    (c) => c.role !== (isVoter(c.configuration, c.id) ? "learner" : "follower"),
  ],
  [
    "a candidate and a leader have voted for themselves",
    (c) => c.votedFor === c.id || (c.role !== "candidate" && c.role !== "leader"),
  ],
  [
    "only a leader has peers, a transfer and uncommitted bytes",
    (c) => c.role === "leader" || (c.peers.size + c.uncommittedBytes === 0 && c.transfer === null),
  ],
  ["a step hands all new state to storage", (c) => !c.unwritten],
  [
    "the snapshot covers the compacted entries, and is committed",
    ({ log, snapshot, commitIndex }) =>
      log.baseIndex <= (snapshot?.index ?? 0) && (snapshot?.index ?? 0) <= commitIndex,
  ],
  [
    "the configurations begin with the snapshot's",
    (c) => c.configurations[0]?.configurationIndex === (c.snapshot?.configurationIndex ?? 0),
  ],
  [
    "a registered configuration has the directory of every voter",
    ({ registeredConfiguration: registered }) =>
      registered?.voters.every((id) => registered.identities?.directories[id] !== undefined) ??
      true,
  ],
  ["no entry has a later term than the node", (c) => c.log.lastTerm <= c.term],
];

const OF_A_LEADER: Invariants<[CoreView]> = [
  [
    "termStartIndex is the leader's first entry",
    ({ log, term, termStartIndex: index }) =>
      index <= log.baseIndex || (log.term(index) === term && log.term(index - 1) !== term),
  ],
  [
    "uncommittedBytes is the size of the uncommitted entries",
    (c) => c.uncommittedBytes === c.log.byteCount(c.commitIndex + 1, c.log.lastIndex),
  ],
  [
    "every other member is a peer",
    ({ id, peers, configuration: { voters, votersOutgoing, learners } }) =>
      [voters, votersOutgoing, learners].every((ids) =>
        ids.every((member) => peers.has(member) !== (member === id)),
      ),
  ],
];

const OF_A_PEER: Invariants<[PeerView, CoreView]> = [
  [
    "matchIndex < nextIndex <= lastIndex + 1",
    (peer, c) => peer.matchIndex < peer.nextIndex && peer.nextIndex <= c.log.lastIndex + 1,
  ],
  [
    "a peer has a snapshot transfer exactly in state snapshot",
    (peer) => (peer.state === "snapshot") === (peer.snapshot !== null),
  ],
  [
    "no bytes are in flight without an append",
    (peer) => peer.inflightCount > 0 || peer.inflightBytesTotal === 0,
  ],
];

export function checkFieldInvariants(core: CoreView, host: CoreHost): void {
  const fail = (statement: string, where = ""): void =>
    host.fail("internal state", `breaks the invariant "${statement}"${where}`);
  for (const [statement, holds] of OF_EVERY_NODE) if (!holds(core)) fail(statement);
  if (core.role !== "leader") return;
  for (const [statement, holds] of OF_A_LEADER) if (!holds(core)) fail(statement);
  for (const [nodeId, peer] of core.peers) {
    for (const [statement, holds] of OF_A_PEER) {
      if (!holds(peer, core)) fail(statement, ` for node ${nodeId}`);
    }
  }
}

/**
 * Checks that no two fields share a mutable object. The core's arrays, collections and class
 * instances are mutable. Its plain objects, such as entries and options, may be shared.
 */
export function checkNoSharedMutables(core: CoreView, host: CoreHost): void {
  const objects: object[] = [];
  const names: string[] = [];
  function visit(value: object, name: string): void {
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Object.prototype) return;
    const at = objects.indexOf(value);
    if (at >= 0)
      return host.fail("internal state", `has one object in both ${names[at]} and ${name}`);
    objects.push(value);
    names.push(name);
    if (prototype === Array.prototype || prototype === Set.prototype) return;
    if (prototype === Map.prototype) {
      for (const item of (value as ReadonlyMap<unknown, unknown>).values()) {
        if (typeof item === "object" && item !== null) visit(item, name);
      }
      return;
    }
    for (const key in value) {
      const field = (value as Record<string, unknown>)[key];
      if (typeof field === "object" && field !== null) visit(field, key);
    }
  }
  visit(core, "the core");
}
