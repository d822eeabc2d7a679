/** Tests that the reader understands the names, numberings and encodings that programs use. */
import type { MessageSummary } from "@raftarium/observer";
import { expect, test } from "vitest";
import type { ReaderOptions } from "./reader.ts";
import { PrintedCluster, runsOf } from "./testing/cluster.ts";
import { verdictOf } from "./verdict.ts";
import { parseMappings } from "./vocabulary.ts";

const textOf = (...events: readonly object[]): string =>
  events.map((event) => `${JSON.stringify(event)}\n`).join("");
const state = (node: number, fields: object) => ({ raft: "state", node, ...fields });
const findingsIn = (text: string, options: Partial<ReaderOptions> = {}) =>
  runsOf(text, options).flatMap(({ findings }) => findings.map(({ name }) => name));

test.each([
  '"role":"NodeState.LEADER","term":1',
  '"role":"Role::Leader","term":"1"',
  '"role":"ROLE_LEADER","term":1',
  '"role":"Leader(LeaderState { next: [1] })","term":1',
  '"role":{"Leader":{}},"term":1',
  '"role":""Leader"","term":1',
  '"state":"StateLeader","currentTerm":1,',
])("two leaders are found in states printed as %s", (fields) => {
  const text = [0, 1].map((node) => `{"raft":"state","node":${node},${fields}}\n`).join("");
  expect(findingsIn(text)).toEqual(["election safety"]);
});

test("an event inside the record of a structured logger is read", () => {
  const events = [0, 1].map((node) => state(node, { role: "leader", term: 1 }));
  const text = textOf(...events.map((event) => ({ level: "info", msg: JSON.stringify(event) })));
  expect(findingsIn(text)).toEqual(["election safety"]);
});

test("numbered roles are inconclusive until an option or a map event names them", () => {
  const text = textOf(state(0, { role: 2, term: 1 }), state(1, { role: 2, term: 1 }));
  expect(verdictOf(runsOf(text))).toBe("inconclusive");
  expect(findingsIn(text, { names: parseMappings("2=leader") })).toEqual(["election safety"]);
  const map = textOf({ raft: "map", names: { 2: "leader" } });
  expect(findingsIn(map + text)).toEqual(["election safety"]);
  expect(() => parseMappings("2=boss")).toThrow("expected one of");
});

/** Prints a request from node 0 to node 1 and its reply, and returns how they are received. */
function exchange(request: object, reply: object, names = {}): readonly MessageSummary[] {
  const cluster = new PrintedCluster();
  cluster.send(0, 1, request);
  cluster.send(1, 0, reply);
  const messages: MessageSummary[] = [];
  const [run] = runsOf(cluster.text, {
    names,
    onObservation({ body }) {
      if (body.kind === "message-received") messages.push(body.message);
    },
  });
  expect(run?.skipped).toEqual([]);
  return messages;
}

const VOTE = { term: 1, candidateId: 0, lastLogIndex: 0, lastLogTerm: 0 };
const APPEND = { term: 1, prevLogIndex: 0, prevLogTerm: 0, entries: 1, leaderCommit: 0 };

test.each([
  [VOTE, { term: "1", result: true }, "vote", true],
  [{ term: "1", lastLogIndex: "-1", lastLogTerm: "-1" }, { term: "1" }, "vote", false],
  [{ candidate_term: 1, candidate_id: 0 }, { term: 1, success: "True" }, "vote", true],
  [
    { leader_term: 1, leader_last_log_idx: 0, entries: 1 },
    { term: 1, ok: true, ack_idx: 1 },
    "append",
    true,
  ],
  [APPEND, { term: 1, conflictIndex: 3 }, "append", false],
  [
    { AppendEntries: APPEND },
    { type: "MsgAppResp", body: { term: 1, reject: false } },
    "append",
    true,
  ],
  [{ term: 1, lastIncludedIndex: 5 }, { term: 1 }, "snapshot", true],
])("%j answered by %j is read as %s with success %s", (request, reply, kind, success) => {
  expect(exchange(request, reply)).toMatchObject([
    { kind, reply: false, term: 1 },
    { kind, reply: true, term: 1, success },
  ]);
});

test("a reply with an unknown field is not taken for a rejection, and can be mapped or ignored", () => {
  const cluster = new PrintedCluster();
  cluster.send(1, 0, { term: 1, yes: true });
  expect(verdictOf(cluster.runs)).toBe("inconclusive");
  expect(exchange(APPEND, { term: 1, yes: true }, { yes: "success" })[1]?.success).toBe(true);
  expect(exchange(APPEND, { key: "x" }, { key: "ignore" })).toHaveLength(1);
});

test("a commit index that starts at -1 counts from zero, unless the log is too short for that", () => {
  const start = state(0, { role: "follower", term: 1, commit: -1, log: null });
  const store = (commit: number) => state(0, { commit, log: [[1, "x"]] });
  expect(findingsIn(textOf(start, store(0), state(0, { log: [] })))).toContain(
    "state-machine safety",
  );
  expect(findingsIn(textOf(start, store(1)))).toEqual([]);
});

test.each([
  ["from index 0", { first: 0, from: 0, log: [[1, "x"]] }],
  [
    "with a placeholder at index 0",
    {
      first: 0,
      from: 0,
      log: [
        [0, null],
        [1, "x"],
      ],
    },
  ],
  [
    "with a placeholder at index 1",
    {
      first: 1,
      from: 1,
      log: [
        [0, null],
        [1, "x"],
      ],
    },
  ],
])("a log printed %s has its first entry at index 1", (_, fields) => {
  const entries: unknown[] = [];
  runsOf(textOf(state(0, { role: "leader", term: 1, ...fields })), {
    onObservation: ({ body }) => body.kind === "node-view" && entries.push(...body.view.entries),
  });
  expect(entries).toMatchObject([{ index: 1, term: 1, description: "x" }]);
});

test("a commit index is not compared with a log that was never printed", () => {
  const text = textOf(
    { raft: "start", node: 0, peers: 3 },
    state(0, { role: "leader", term: 1, commit: 3 }),
    state(1, { role: "leader", term: 2, commit: 4 }),
  );
  expect(runsOf(text)).toMatchObject([{ findings: [], skipped: [] }]);
});

test("equal commands match regardless of key order and memory addresses", () => {
  const commands = [
    { k: "<Op at 0x7f01>", v: 1 },
    { v: 1, k: "<Op at 0x7f02>" },
  ];
  const states = commands.map((command, node) =>
    state(node, { role: "follower", term: 1, log: [[1, command]] }),
  );
  expect(findingsIn(textOf(...states))).toEqual([]);
});

const ADDRESSES = ["localhost:5000", "localhost:5001", "localhost:5002"];

test.each([
  ["their number", () => ({ peers: 3 })],
  ["the others' addresses", (at: number) => ({ peers: ADDRESSES.toSpliced(at, 1) })],
  ["all addresses", () => ({ peers: ADDRESSES })],
  [
    "all addresses and their own",
    (at: number) => ({ peers: ADDRESSES.toReversed(), address: `127.0.0.1:500${at}` }),
  ],
])("nodes 1 to 3 that name their peers by %s are three nodes", (title, fieldsOf) => {
  const starts = [0, 1, 2].map((at) => ({ raft: "start", node: at + 1, ...fieldsOf(at) }));
  const to = title === "their number" ? 3 : ADDRESSES[2];
  const targets: number[] = [];
  const [run] = runsOf(textOf(...starts, { raft: "send", node: 1, to, message: VOTE }), {
    onObservation: ({ body }) => body.kind === "message-sent" && targets.push(body.target),
  });
  expect(run?.nodes.map(({ name }) => name).toSorted()).toEqual(["1", "2", "3"]);
  expect(run?.nodes.find(({ nodeId }) => nodeId === targets[0])?.name).toBe("3");
});

test("a committed initial entry of term 0 keeps index 1, and the later entries are still checked", () => {
  const cluster = new PrintedCluster(0);
  const initial = [0, "no-op"] as const;
  for (const node of [0, 1, 2]) cluster.start(node, 3, { commit: 1, log: [initial] });
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [initial, [1, "x"]], [1, 2]);
  cluster.start(1, 3, { term: 1, vote: 0, commit: 1, log: [initial, [1, "x"]] });
  expect(cluster.runs).toMatchObject([{ findings: [], skipped: [] }]);
  cluster.state(0, { commit: 3, log: [initial, [1, "x"], [1, "y"]] });
  expect(findingsIn(cluster.text)).toEqual(["commit without a majority"]);
});

test.each([{ lastIncludedIndex: 5 }, { lastIncludedIndex: 5, lastIncludedTerm: 1 }])(
  "a reply to InstallSnapshot that repeats %j is not read as a request",
  (repeated) => {
    const request = { term: 1, leaderId: 0, lastIncludedIndex: 5, lastIncludedTerm: 1 };
    expect(exchange(request, { term: 1, ...repeated })).toMatchObject([
      { kind: "snapshot", reply: false },
      { kind: "snapshot", reply: true, success: true },
    ]);
  },
);

test("InstallSnapshot is a request if it comes from a leader, or answers nothing", () => {
  const cluster = new PrintedCluster();
  const snapshot = (term: number) => ({ term, lastIncludedIndex: 5, lastIncludedTerm: 1 });
  cluster.elect(0, 1, [1, 2]);
  cluster.send(0, 1, snapshot(1));
  cluster.elect(1, 2, [2]);
  cluster.send(1, 0, snapshot(2));
  cluster.send(2, 0, snapshot(2));
  const isReply: boolean[] = [];
  const findings = findingsIn(cluster.text, {
    onObservation({ body }) {
      if (body.kind === "message-sent" && body.message.kind === "snapshot")
        isReply.push(body.message.reply);
    },
  });
  expect(isReply).toEqual([false, false, false]);
  expect(findings).toEqual(["request from a non-leader"]);
});

test.each([
  { written: null, response: { value: "" }, verdict: "no violation" },
  { written: "1", response: { value: "" }, verdict: "violation" },
  { written: "", response: { value: "" }, verdict: "no violation" },
  { written: "", response: { value: null }, verdict: "violation" },
  { written: null, response: {}, verdict: "no violation" },
  { written: "1", response: { result: "1" }, verdict: "inconclusive" },
])("a get that returns $response after $written was written: $verdict", (row) => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  if (row.written !== null) {
    cluster.print("call", 0, { client: "a", op: "put", key: "x", value: row.written });
    cluster.print("return", 0, { client: "a" });
  }
  cluster.print("call", 0, { client: "a", op: "get", key: "x" });
  cluster.print("return", 0, { client: "a", ...row.response });
  expect(verdictOf(cluster.runs)).toBe(row.verdict);
});
