/** Tests the parsers for the logs of etcd-io/raft and hashicorp/raft. */
import { createFold, nodeById, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { createReader } from "../reader.ts";
import type { Run } from "../run.ts";
import { verdictOf } from "../verdict.ts";
import { parseTimestamp } from "./timestamp.ts";

const SEVERAL_CLUSTERS = { reason: expect.stringContaining("several clusters") as string };

function read(...texts: readonly string[]): { readonly run: Run; readonly view: ClusterView } {
  const fold = createFold();
  const reader = createReader({
    sources: texts.length,
    onObservation: (observation) => fold.apply(observation),
  });
  for (const [source, text] of texts.entries()) reader.read(text, source);
  reader.end();
  const [run] = reader.runs();
  if (run === undefined) throw new Error("expected a run, got none");
  return { run, view: fold.snapshot() };
}

const ETCD = `became follower at term 1
newRaft 1 [peers: [], term: 1, commit: 3, applied: 3, lastindex: 3, lastterm: 1]
1 switched to configuration voters=(1 2)
newRaft 2 [peers: [], term: 1, commit: 3, applied: 3, lastindex: 3, lastterm: 1]
1 became candidate at term 2
1 [logterm: 1, index: 3] sent MsgVote request to 2 at term 2
2 [term: 1] received a MsgVote message with higher term from 1 [term: 2]
2 became follower at term 2
2 [logterm: 1, index: 3, vote: 0] cast MsgVote for 1 [logterm: 1, index: 3] at term 2
1 received MsgVoteResp from 2 at term 2
1 became leader at term 2
raft.node: 2 elected leader 1 at term 2
`.split("\n");

test("etcd-io/raft elections are read from text logs and from etcd's JSON logs", () => {
  const text = ETCD.map((line) => `raft2026/12/24 01:51:27 INFO: ${line}\n`).join("");
  const time = "2026-12-24T01:51:27.123Z";
  const json = ETCD.map((msg) => `${JSON.stringify({ level: "info", ts: time, msg })}\n`).join("");
  for (const printed of [text, json]) {
    const { run, view } = read(printed);
    expect(run.known).toEqual({ logs: false, messages: true, time: true });
    expect(run.findings).toEqual([]);
    expect(run.printedCount).toBeGreaterThan(5);
    expect(nodeById(view, 1)).toMatchObject({ role: "leader", term: 2, votedFor: 1 });
    expect(nodeById(view, 2)).toMatchObject({ role: "follower", votedFor: 1, leaderId: 1 });
    expect(view.receivedCount).toBe(2);
  }
});

function traced(name: string, nid: string, numbers: readonly number[], log: number, msg?: object) {
  const [term, vote, commit] = numbers;
  const role = nid === "1" ? "StateLeader" : "StateFollower";
  const state = { term, vote: String(vote), commit };
  const event = { name, nid, state, role, log, conf: [["1", "2"], []], ...(msg && { msg }) };
  return `${JSON.stringify({ event, tag: "trace", ts: 1798077087.5 })}\n`;
}

test("the terms of entries in an etcd-io/raft trace are inferred from the leader", () => {
  const append = { type: "MsgApp", term: 2, from: "1", to: "2", entries: 1, logTerm: 1, index: 3 };
  const { run, view } = read(
    traced("BecomeLeader", "1", [2, 1, 3], 3) +
      traced("BecomeFollower", "2", [2, 1, 3], 3) +
      traced("SendAppendEntriesRequest", "1", [2, 1, 3], 4, append) +
      traced("ReceiveAppendEntriesRequest", "2", [2, 1, 3], 3, append) +
      traced("Ready", "2", [2, 1, 4], 4),
  );
  expect(run.known.logs).toBe(true);
  expect(run.findings).toEqual([]);
  expect(view.receivedCount).toBe(1);
  expect(nodeById(view, 2)).toMatchObject({ commitIndex: 4, entries: [{ index: 4, term: 2 }] });
});

const SERVERS = '"[{Suffrage:Voter ID:a Address:h:1} {Suffrage:Voter ID:b Address:h:2}]"';

test("hashicorp/raft log files are attributed to their nodes, although few lines name the node", () => {
  const line = (ms: number, text: string): string =>
    `2026-12-24T08:08:41.0${ms}Z [INFO]  raft: ${text}\n`;
  const first = line(10, `initial configuration: index=1 servers=${SERVERS}`);
  const { run, view } = read(
    first +
      line(
        11,
        'entering follower state: follower="Node at h:1 [Follower]" leader-address= leader-id=',
      ) +
      line(20, 'entering candidate state: node="Node at h:1 [Candidate]" term=2') +
      line(21, "voting for self: term=2 id=a") +
      line(22, "vote granted: from=b term=2 tally=2") +
      line(23, 'entering leader state: leader="Node at h:1 [Leader]"'),
    first +
      line(
        12,
        'entering follower state: follower="Node at h:2 [Follower]" leader-address= leader-id=',
      ),
  );
  expect(run.nodes.map(({ name }) => name)).toEqual(["a", "b"]);
  expect(run.known.logs).toBe(false);
  expect(nodeById(view, 1)).toMatchObject({ role: "leader", term: 2 });
  expect(nodeById(view, 2)).toMatchObject({ role: "follower", term: 2, votedFor: 1 });
});

test("hashicorp/raft logs are read in JSON format", () => {
  const line = (message: string, values: object): string =>
    `${JSON.stringify({ "@level": "info", "@message": message, "@module": "raft", "@timestamp": "2026-12-24T08:08:48.362377Z", ...values })}\n`;
  const { view } = read(
    line("initial configuration", { servers: SERVERS }) +
      line("voting for self", { id: "b", term: 2 }) +
      line("entering leader state", { leader: {} }),
  );
  expect(nodeById(view, 2)).toMatchObject({ role: "leader", term: 2 });
});

test("timestamps are parsed with and without a time zone", () => {
  expect(parseTimestamp("1970-01-02 00:00:01 x")).toBe(86_401_000_000);
  expect(parseTimestamp("2026-12-24T08:08:41.052Z")).toBe(
    Date.parse("2026-12-24T08:08:41.052Z") * 1000,
  );
  expect(parseTimestamp("2024/02/29 23:59:59")).toBe(Date.parse("2024-02-29T23:59:59Z") * 1000);
  expect(parseTimestamp("2026-12-24T08:08:41.5+01:00")).toBe(
    Date.parse("2026-12-24T07:08:41.5Z") * 1000,
  );
  expect(parseTimestamp("nothing")).toBeNull();
});

test("an etcd node that restarts causes no violation for losing the vote that it does not log", () => {
  const restart =
    "newRaft 2 [peers: [1,2], term: 2, commit: 3, applied: 0, lastindex: 4, lastterm: 2]";
  expect(read([...ETCD, restart].join("\n")).run.findings).toEqual([]);
});

test("decimal ids in an etcd configuration name the same nodes as hexadecimal ones", () => {
  const { run } = read(
    "1a became follower at term 1\n1a switched to configuration voters=(26 43)\n",
  );
  expect(run.nodes.map(({ name }) => name)).toEqual(["1a", "2b"]);
});

test("a hashicorp/raft node that is first known by its address is one node", () => {
  const log = (...texts: readonly string[]) =>
    texts.map((text) => `[INFO]  raft: ${text}\n`).join("");
  const follower = (port: number) =>
    `entering follower state: follower="Node at h:${port} [Follower]"`;
  const { run } = read(
    log(follower(1), "voting for self: term=2 id=a", "asking for vote: term=2 from=b address=h:2"),
    log(follower(2)),
  );
  expect(run.nodes.map(({ name }) => name)).toEqual(["a", "b"]);
  expect(read(log(follower(1), follower(2))).run.skipped).toHaveLength(1);
});

test("a second etcd cluster in the same logs is inconclusive, but one node that loses its term is not", () => {
  const start = (id: number) =>
    `${id} became follower at term 0\nnewRaft ${id} [peers: [], term: 0]\n`;
  const lead = (id: number) => `${id} became candidate at term 1\n${id} became leader at term 1\n`;
  const follow = (id: number) => `${id} became follower at term 1\n`;
  const first = [start(1) + lead(1), start(2) + follow(2)] as const;
  const second = [start(1) + follow(1), start(2) + lead(2)] as const;
  for (const texts of [
    [first[0] + second[0], first[1] + second[1]],
    [[...first, ...second].join("")],
  ])
    expect(read(...texts).run).toMatchObject({ findings: [], skipped: [SEVERAL_CLUSTERS] });
  expect(verdictOf([read(first[0], first[1] + second[1]).run])).toBe("violation");
  // One node that keeps running shows that the cluster is the same, however the files are divided.
  for (const texts of [
    [[...first, second[1]].join("")],
    [first[0] + second[0], first[1] + second[1], start(3) + follow(3)],
  ])
    expect(verdictOf([read(...texts).run])).toBe("violation");
});

test("a second hashicorp/raft cluster in the same logs is inconclusive", () => {
  const print = (id: "a" | "b", isLeader: boolean): string => {
    const at = `"Node at h:${id === "a" ? 1 : 2} [Follower]"`;
    const lines = [
      `initial configuration: index=1 servers=${SERVERS}`,
      `entering follower state: follower=${at}`,
    ];
    if (isLeader)
      lines.push(`voting for self: term=2 id=${id}`, `entering leader state: leader=${at}`);
    return lines.map((text) => `2026-12-24T08:08:41.010Z [INFO]  raft: ${text}\n`).join("");
  };
  const { run } = read(print("a", true) + print("a", false), print("b", false) + print("b", true));
  expect(run).toMatchObject({ findings: [], skipped: [SEVERAL_CLUSTERS] });
  expect(verdictOf([read(print("a", true), print("b", true)).run])).toBe("violation");
});
