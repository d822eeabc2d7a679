/**
 * Derives the outcome of every receiver, sender and input from the rules under "Who counts as a member"
 * in docs/internals/safety.md. Node 1 receives, and every sender claims to be node 2. To cover a new
 * case, add a value to one of the axes.
 */
import { encodeConfiguration } from "@raftarium/raft";
import type { Configuration, Exclusion, Message, RecoveredState } from "@raftarium/raft";
import { append, appendResponse, requestVote, vote } from "@raftarium/raft/testing";
import { describe, expect, test } from "vitest";
import { createRaft } from "../addresses/address-filter.ts";
import type { Effect, Input, Raft, RaftOptions, Sender } from "../addresses/types.ts";
import { createRandom } from "../random.ts";
import { foundingConfiguration } from "../startup.ts";
import { TEST_RAFT_SETTINGS } from "../testing/address-cluster.ts";
import { envelope } from "../testing/envelopes.ts";
import { PeerTable, type ProcessHello } from "./peer-table.ts";

const CLUSTER_ID = 101;
const PEERS = { 1: "a:1", 2: "b:2", 3: "c:3" };
const FOUNDED = foundingConfiguration(PEERS);
const REGISTERED: Configuration = {
  ...FOUNDED,
  identities: { clusterId: CLUSTER_ID, directories: { 1: 101, 2: 102, 3: 103 } },
};

// The inputs.

const noOp = (index: number) =>
  ({ index, term: 2, kind: "no-op", data: new Uint8Array() }) as const;
const SNAPSHOT = { index: 99, term: 2, configuration: REGISTERED, configurationIndex: 1 };
const MESSAGES = {
  preVoteRequest: requestVote(2, [1, 1], { preVote: true }),
  voteRequest: requestVote(2, [1, 1]),
  preVote: vote(2, true, true),
  vote: vote(2, true),
  removalNotice: { ...vote(2, false, true), removed: true },
  append: append(2, [1, 1], [noOp(2)]),
  appendOfOtherHistory: append(2, [0, 0], [noOp(1)]),
  appendResponse: appendResponse(2, { matchIndex: 2 }),
  snapshot: {
    type: "install-snapshot",
    term: 2,
    snapshot: SNAPSHOT,
    offset: 0,
    data: new Uint8Array(1),
    done: false,
  },
  snapshotResponse: {
    type: "install-snapshot-response",
    term: 2,
    snapshotIndex: 99,
    nextOffset: 1,
    done: false,
  },
  timeoutNow: { type: "timeout-now", term: 2 },
  readIndex: { type: "read-index", term: 2, requestId: 1 },
  readIndexResponse: { type: "read-index-response", term: 2, requestId: 1, index: 1 },
} satisfies Record<string, Message>;

// The senders.

const ADDRESSES = { logged: "b:2", declared: "new-b:2", other: "else:9", barePort: ":2" };
const MEMBER = {
  directoryId: 102,
  clusterId: CLUSTER_ID,
  targetDirectoryId: 101,
  address: "b:2",
  targetAddress: "a:1",
  instance: 2,
};
const MOVED = { moved: true, unlisted: true };
const WIPED = { directoryId: 999, clusterId: 0, targetDirectoryId: 0 };
const CLASSES: Record<string, Partial<Sender>> = {
  member: {},
  unregistered: { clusterId: 0, targetDirectoryId: 0 },
  elsewhere: MOVED,
  // Only its Hello tells an outdated copy from the member.
  outdated: {},
  recovered: { clusterId: 777, targetDirectoryId: 0 },
  "wiped stranger": WIPED,
  "stranger that reports a move": { directoryId: 999, ...MOVED },
  "stranger that expects another address": { ...WIPED, misplaced: true, targetAddress: "else:1" },
  "stranger of another cluster": { directoryId: 999, clusterId: 777, targetDirectoryId: 888 },
};
const SENDERS = Object.entries(CLASSES).flatMap(([kind, fields]) =>
  Object.values(ADDRESSES).map((address) => {
    const sender: Sender = { ...MEMBER, ...fields, address, instance: 9 };
    return { kind, sender, label: `${kind} at ${address}` };
  }),
);

// The receivers.

/** "sync" completes all pending writes. */
type Step = Input | "sync";

interface Receiver {
  /** The committed configuration, or null for an empty log. */
  readonly log: Configuration | null;
  /** The ids that the receiver can check: the cluster's and node 2's, only the cluster's, or none. */
  readonly knows: "directory" | "cluster" | "nothing";
  readonly role?: string;
  readonly steps?: readonly Step[];
  readonly options?: Partial<RaftOptions>;
}

const from2 = (message: Message, sender: Sender = MEMBER): Input => ({
  kind: "message",
  from: 2,
  message,
  sender,
});
const from3 = (message: Message): Input => ({
  kind: "message",
  from: 3,
  message,
  sender: { ...MEMBER, directoryId: 103, address: "c:3", instance: 3 },
});
const TIMEOUT = Array.from({ length: 20 }, (): Step => ({ kind: "tick" }));
const CAMPAIGN: Step[] = [...TIMEOUT, from3(MESSAGES.preVote), "sync"];
const VOTER = { log: REGISTERED, knows: "directory" } as const;
const JOINING = { initialConfiguration: foundingConfiguration({}) };
const ALONE = foundingConfiguration({ 1: "a:1" });
const RECEIVERS = {
  "follower without a leader": VOTER,
  follower: { ...VOTER, steps: [from2(MESSAGES.append), "sync"] },
  "follower that waits for its disk": { ...VOTER, steps: [from2(MESSAGES.append)] },
  "pre-candidate": { ...VOTER, role: "pre-candidate", steps: TIMEOUT },
  candidate: { ...VOTER, role: "candidate", steps: CAMPAIGN },
  leader: { ...VOTER, role: "leader", steps: [...CAMPAIGN, from3(MESSAGES.vote), "sync"] },
  "voter that forces a move": {
    ...VOTER,
    options: { configuredAddresses: { ...PEERS, 2: "new-b:2" }, forcesMove: true },
  },
  "voter in a move of the majority": {
    ...VOTER,
    options: { configuredAddresses: { ...PEERS, 1: "new-a:1", 2: "new-b:2" }, address: "new-a:1" },
  },
  learner: { ...VOTER, role: "learner", log: { ...REGISTERED, voters: [2, 3], learners: [1] } },
  "removed node": {
    ...VOTER,
    role: "learner",
    log: { ...REGISTERED, voters: [2, 3], addresses: { ...PEERS, 1: "" } },
  },
  "blank founder": { log: null, knows: "nothing" },
  "founder with a committed entry": { log: FOUNDED, knows: "nothing" },
  "joining node": { log: null, knows: "nothing", role: "learner", options: JOINING },
  "sole member": { log: ALONE, knows: "cluster", role: "leader", steps: [...TIMEOUT, "sync"] },
  "restored node": {
    log: { ...FOUNDED, identities: { clusterId: CLUSTER_ID, directories: {} } },
    knows: "cluster",
  },
  "recovered node": {
    log: {
      ...ALONE,
      addresses: { 1: "a:1", 3: "" },
      identities: { clusterId: 555, directories: { 1: 101 } },
    },
    knows: "cluster",
    role: "leader",
    steps: [...TIMEOUT, "sync"],
  },
} satisfies Record<string, Receiver>;

interface RunningReceiver {
  readonly raft: Raft;
  readonly run: (...steps: Step[]) => Effect[];
}

function recoveredStateOf({ log }: Receiver): RecoveredState {
  const entries =
    log === null
      ? []
      : [{ index: 1, term: 1, kind: "configuration", data: encodeConfiguration(log) } as const];
  const hardState = { term: entries.length, votedFor: null, commitIndex: entries.length };
  return { hardState, snapshot: null, entries };
}

function start(receiver: Receiver): RunningReceiver {
  const raft = createRaft({
    ...TEST_RAFT_SETTINGS,
    id: 1,
    incarnation: 1,
    directoryId: 101,
    address: "a:1",
    configuredAddresses: PEERS,
    initialConfiguration: FOUNDED,
    recovered: recoveredStateOf(receiver),
    random: createRandom(1),
    ...receiver.options,
  });
  const writes: Step[] = [];
  const run = (...steps: Step[]): Effect[] =>
    steps.flatMap((step) => {
      if (step === "sync") return run(...writes.splice(0));
      const effects = raft.step(step);
      for (const effect of effects)
        if (effect.kind === "persist") writes.push({ kind: "persisted", ticket: effect.ticket });
      return effects;
    });
  run({ kind: "tick" }, "sync", ...(receiver.steps ?? []));
  return { raft, run };
}

// The rules.

/** Rule 1: a process is foreign if an id differs from one that the receiver knows. */
function isForeign({ knows, log }: Receiver, { directoryId, clusterId }: Sender): boolean {
  if (knows === "directory" && directoryId !== MEMBER.directoryId) return true;
  const ownClusterId = log?.identities?.clusterId ?? CLUSTER_ID;
  return knows !== "nothing" && clusterId !== 0 && clusterId !== ownClusterId;
}

/** Rule 2: a foreign process changes nothing, except by causing one of these self-exclusions. */
function exclusionBy(receiver: Receiver, sender: Sender, message: Message): Exclusion | undefined {
  if (message !== MESSAGES.removalNotice)
    return receiver === RECEIVERS["sole member"] ? "elsewhere" : undefined;
  const mayBeSurvivor = receiver.knows === "cluster" || sender.directoryId === MEMBER.directoryId;
  return mayBeSurvivor ? "superseded" : undefined;
}

/** Rule 3: any other process counts only at the member's address, but may lead from any address. */
function isCounted(
  receiver: Receiver,
  { address, unlisted = false }: Sender,
  message: Message,
): boolean {
  // A bare port matches that port on any host.
  const isAt = (expected: string): boolean =>
    address === expected || address === ADDRESSES.barePort;
  if (receiver.options?.forcesMove === true && unlisted && isAt(ADDRESSES.declared)) return true;
  const { addresses } = receiver.log ?? receiver.options?.initialConfiguration ?? FOUNDED;
  const hasAddress = 2 in addresses;
  const isThere = !hasAddress || isAt(ADDRESSES.logged);
  const hasMoved = receiver.options?.address !== undefined;
  switch (message.type) {
    case "request-vote":
      // A candidate with a newer log may have moved in an entry that the receiver lacks.
      return unlisted ? !hasAddress && message.preVote : isThere || receiver.log === null;
    case "request-vote-response":
      return !message.voteGranted || (isThere && !hasMoved);
    case "append-entries-response":
    case "install-snapshot-response":
      return isThere;
    case "read-index":
      return isThere && address !== ADDRESSES.barePort;
    case "append-entries":
    case "install-snapshot":
    case "timeout-now":
      return isThere || !unlisted;
    case "read-index-response":
      return true;
  }
}

function raftStateOf({ raft }: RunningReceiver): string {
  const { lastIndex, votesGranted, progress, exclusion } = raft.status();
  return JSON.stringify([raft.basicStatus(), lastIndex, votesGranted, progress, exclusion]);
}

/** Returns all that a receiver reports, dials, announces and does next, without its diagnostics. */
function behaviorOf({ raft, run }: RunningReceiver): string {
  const status = { ...raft.status(), strangers: undefined, misplaced: undefined };
  const now = [status, raft.addressOf(2), raft.senderTo(3)];
  return JSON.stringify([now, run("sync", ...TIMEOUT).filter((effect) => !isNotice(effect))]);
}

/** Returns true for a rejection that only the tested sender receives. */
function isNotice(effect: Effect): boolean {
  if (effect.kind !== "send" || effect.instance !== 9) return false;
  return effect.message.type === "request-vote-response" && !effect.message.voteGranted;
}

const CELLS = SENDERS.flatMap(({ label, sender }) =>
  Object.entries<Message>(MESSAGES).map(([name, message]) => ({
    label: `${name} from ${label}`,
    sender,
    message,
  })),
).filter(
  // A leader of the receiver's own cluster has all committed entries.
  ({ sender, message }) =>
    message !== MESSAGES.appendOfOtherHistory ||
    (sender.directoryId !== MEMBER.directoryId && sender.clusterId !== CLUSTER_ID),
);

describe.each(Object.entries<Receiver>(RECEIVERS))("a %s", (_, receiver) => {
  test("handles each message as the rules say", () => {
    expect(start(receiver).raft.status().role).toBe(receiver.role ?? "follower");
    const unchanged = behaviorOf(start(receiver));
    const ignored = raftStateOf(start(receiver));
    for (const { label, sender, message } of CELLS) {
      const node = start(receiver);
      const effects = node.run(from2(message, sender));
      const counts = isCounted(receiver, sender, message);
      if (isForeign(receiver, sender)) {
        const exclusion = counts ? exclusionBy(receiver, sender, message) : undefined;
        if (exclusion !== undefined) expect(node.raft.status().exclusion, label).toBe(exclusion);
        else expect(effects.every(isNotice) && behaviorOf(node), label).toBe(unchanged);
      } else if (counts) {
        // A message without an address goes straight to the core.
        const twin = start(receiver);
        twin.run(from2(message, { ...sender, address: undefined }));
        expect(raftStateOf(node), label).toBe(raftStateOf(twin));
      } else expect(raftStateOf(node), label).toBe(ignored);
      // Rule 4: a response goes to the process that sent the request.
      for (const effect of effects) {
        if (effect.kind === "send" && effect.message.type.endsWith("-response"))
          expect(effect.instance, label).toBe(sender.instance);
      }
    }
  });

  const { raft } = start(receiver);
  const createTable = (): PeerTable => new PeerTable((nodeId) => raft.senderTo(nodeId));
  const member = { ...MEMBER, clusterId: receiver.log?.identities?.clusterId ?? CLUSTER_ID };
  const helloOf = (sender: Sender, index = 2): ProcessHello => ({
    source: 2,
    incarnation: 1,
    instance: sender.instance!,
    sender,
    started: { term: 2, index },
  });
  const own = helloOf(member);
  const acknowledge = (table: PeerTable, sender: Sender): void =>
    table.observe(envelope(MESSAGES.appendResponse, { source: 2, sender }));

  // Rule 5: the first process that may be the member keeps its address, and an older copy is refused there.
  test("handles each Hello before the member's own as the rules say", () => {
    for (const { label, sender } of SENDERS) {
      const table = createTable();
      const hello = helloOf(sender);
      expect(table.admit(hello), label).toBeNull();
      const isRecorded = !isForeign(receiver, sender);
      expect(table.helloOf(2), label).toBe(isRecorded ? hello : undefined);
      const isConnected = sender.address === member.address;
      expect(table.admit(own, { isConnected }) !== null, label).toBe(isRecorded && isConnected);
      table.admit(own, { dialed: member.address });
      expect(table.helloOf(2), label).toBe(own);
    }
  });

  test("handles each Hello after the member's own as the rules say", () => {
    for (const { label, kind, sender } of SENDERS) {
      const table = createTable();
      table.admit(own);
      acknowledge(table, member);
      const isConnected = sender.address === member.address;
      const refusal = table.admit(helloOf(sender, kind === "outdated" ? 1 : 2), { isConnected });
      const reason = kind === "outdated" ? "older copy" : "another process";
      expect(refusal ?? "accepted", label).toContain(isConnected ? reason : "accepted");
      if (isForeign(receiver, sender)) {
        table.admit(helloOf(sender), { dialed: member.address });
        acknowledge(table, sender);
      }
      expect(table.helloOf(2), label).toBe(own);
      expect(table.admit(helloOf({ ...member, instance: 8 }, 1)), label).toContain("older copy");
    }
  });

  test("refuses forwarded requests from exactly the foreign processes", () => {
    for (const { label, sender } of SENDERS)
      expect(createTable().isForeign({ source: 2, sender }), label).toBe(
        isForeign(receiver, sender),
      );
  });
});

test("a ReadIndex response goes to the member, even if a copy has campaigned since the request", () => {
  const { run } = start(RECEIVERS.leader);
  const copy = { ...MEMBER, address: ADDRESSES.other, instance: 9 };
  run(from2(MESSAGES.readIndex), from2(requestVote(3, [9, 2], { preVote: true }), copy));
  const effects = run(
    ...[0, 1].map((readRound) => from3(appendResponse(2, { matchIndex: 2, readRound }))),
  );
  const responses = effects.filter(
    (effect) => effect.kind === "send" && effect.message.type === "read-index-response",
  );
  expect(responses).toMatchObject([{ instance: MEMBER.instance }]);
});

test("a removal notice that waits for the disk reaches the node of the old cluster", () => {
  const { run } = start(RECEIVERS["recovered node"]);
  expect(run(from2(MESSAGES.preVoteRequest))).toEqual([]);
  expect(run("sync").filter(({ kind }) => kind === "send")).toMatchObject([
    { message: { removed: true }, instance: MEMBER.instance },
  ]);
});
