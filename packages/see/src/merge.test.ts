/** Tests the merging of one source per node, and that no accusation depends on the nodes' clocks. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { createReader, type RaftLogReader } from "./reader.ts";
import type { Run } from "./run.ts";
import { PrintedCluster, runsOf } from "./testing/cluster.ts";
import { formatCheckedParts, formatMissingOutput, listSuspicions, verdictOf } from "./verdict.ts";

/** Splits the output into one source per node, each with its own clock offset. */
function split({ lines }: PrintedCluster, shiftsUs: readonly number[]): readonly string[] {
  return shiftsUs.map((shiftUs, node) =>
    lines
      .map((line) => JSON.parse(line) as { readonly node: number; readonly us: number })
      .filter((event) => event.node === node)
      .map((event) => `${JSON.stringify({ ...event, us: event.us + shiftUs })}\n`)
      .join(""),
  );
}

/** Feeds the reader small chunks of whichever source it requests next. */
function feed(reader: RaftLogReader, texts: readonly string[]): void {
  const offsets = texts.map(() => 0);
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
    const from = offsets[source] ?? 0;
    reader.read(texts[source]?.slice(from, from + 50) ?? "", source);
    offsets[source] = from + 50;
    if (from + 50 >= (texts[source]?.length ?? 0)) reader.end(source);
  }
}

function readFiles(texts: readonly string[], onViolation?: () => void): Run {
  const reader = createReader({
    sources: texts.length,
    onObservation: ({ body }) => body.kind === "invariant-violated" && onViolation?.(),
  });
  feed(reader, texts);
  return reader.runs()[0]!;
}

/** Returns the findings for one file per node. Each violation must be published once. */
function findingsOf(cluster: PrintedCluster, shiftsUs: readonly number[]): readonly string[] {
  let published = 0;
  const { findings, skipped } = readFiles(split(cluster, shiftsUs), () => (published += 1));
  expect(skipped).toEqual([]);
  expect(published).toBe(findings.filter(({ kind }) => kind === "promise").length);
  return findings.map(({ kind, name }) => `${kind}: ${name}`);
}

const SHARED = [0, 0, 0];
/** JSON prints these timestamps as null. */
const ABSENT = [Number.NaN, Number.NaN, Number.NaN];
const LATE = [0, 5_000_000, 5_000_000];

test.each([
  [0, 0, 0],
  [0, 3_600_000_000, -5_000_000],
  [7_000_000, 0, 300],
])("clock offsets of %i, %i and %i µs do not change the merged order", (...shiftsUs) => {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [1]);
  cluster.replicate(2, [[1, "x=1"]], [1]);
  cluster.elect(0, 2, [1]);
  const reader = createReader({ sources: 3 });
  feed(reader, split(cluster, shiftsUs));
  const [run, ...others] = reader.runs();
  expect(others).toEqual([]);
  expect(run?.findings.map(({ sentence }) => spansToText(sentence))).toEqual([
    expect.stringMatching(/^Node 1 votes for node 0 in term 2, although/),
    "Node 0 leads term 2 without index 1, which was committed in term 1. " +
      "Node 1 voted for it although its log is more up to date.",
  ]);
  // Clock skew must not appear as idle time in the run.
  expect((run?.lastUs ?? 0) - (run?.firstUs ?? 0)).toBeLessThan(1_000_000);
});

test.each([
  ["its address and a skewed clock", true, 5_000_000],
  ["only the addresses of its peers", false, 0],
])("requests to addresses are merged in order if each node prints %s", (_, hasOwn, skewUs) => {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [0, 1]);
  cluster.replicate(2, [[1, "x=1"]], [0, 1]);
  const addresses = [0, 1, 2].map((node) => `localhost:${5000 + node}`);
  const texts = split(cluster, [skewUs, skewUs, 0]).map((text, node) => {
    const peers = JSON.stringify(addresses.toSpliced(node, 1));
    const own = hasOwn ? `,"address":"${addresses[node]}"` : "";
    return text
      .replace('"peers":3', `"peers":${peers}${own}`)
      .replaceAll(/"(to|from)":([01]),"message"/g, '"$1":"localhost:500$2","message"');
  });
  const received: number[] = [];
  const reader = createReader({
    sources: 3,
    onObservation({ body }) {
      if (body.kind === "message-received") received.push(Number(body.message.reply));
    },
  });
  feed(reader, texts);
  expect(reader.runs()).toMatchObject([{ findings: [], skipped: [] }]);
  expect(received).toEqual([0, 1, 0, 1, 0, 1, 0, 1]);
});

/** The scenarios of a correct cluster whose events look wrong in another order. */
const CORRECT_RUNS: Readonly<Record<string, (cluster: PrintedCluster) => void>> = {
  "a commit"(cluster) {
    cluster.state(0, { role: "Leader", term: 1, vote: 0, log: [[1, "x"]] });
    cluster.state(1, { term: 1, log: [[1, "x"]] });
    cluster.state(0, { commit: 1 });
  },
  "a commit that stops before an entry of its own term"(cluster) {
    const log = [
      [1, "x"],
      [2, "y"],
    ] as const;
    for (const node of [0, 1, 2]) cluster.state(node, { term: 1, log: log.slice(0, 1) });
    cluster.state(0, { role: "Leader", term: 2, vote: 0, log });
    cluster.state(1, { term: 2, log });
    cluster.state(0, { commit: 1 });
  },
  "a follower's loss of an entry that a majority keeps"(cluster) {
    cluster.state(1, { role: "Leader", term: 1, vote: 1, log: [[1, "x"]] });
    cluster.state(2, { term: 1, log: [[1, "x"]] });
    cluster.state(1, { commit: 1 });
    cluster.state(0, { term: 1, log: [[1, "x"]], commit: 1 });
    cluster.start(0, 3, { term: 1 });
  },
  "a leader that is stored in votedFor"(cluster) {
    cluster.state(0, { role: "Candidate", term: 1, vote: 0 });
    cluster.state(1, { role: "Leader", term: 1, vote: 1 });
    cluster.state(0, { role: "Follower", vote: 1 });
  },
};

test.each(Object.entries(CORRECT_RUNS))("%s is no violation under any clocks", (_, play) => {
  const cluster = new PrintedCluster();
  cluster.wait(10_000_000);
  play(cluster);
  expect(findingsOf(cluster, SHARED)).toEqual([]);
  expect(findingsOf(cluster, ABSENT)).toEqual([]);
  // Without messages, nothing reveals that these clocks disagree.
  const kinds = findingsOf(cluster, LATE).map((finding) => finding.split(":")[0]);
  expect(new Set(kinds)).toEqual(new Set(["trouble"]));
});

test.each([
  { isOrdered: true, shiftsUs: SHARED, kinds: ["promise"] },
  { isOrdered: true, shiftsUs: LATE, kinds: ["promise"] },
  { isOrdered: true, shiftsUs: ABSENT, kinds: ["promise"] },
  { isOrdered: false, shiftsUs: SHARED, kinds: ["trouble"] },
  { isOrdered: false, shiftsUs: ABSENT, kinds: [] },
])("only a message proves that a commit preceded the copies: %j", (row) => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.state(0, { log: [[1, "x"]] });
  const request = { Term: 1, PrevLogIndex: 0, PrevLogTerm: 0, Entries: [{}], LeaderCommit: 0 };
  // If an identical request precedes the commit, the follower may have received that one.
  if (!row.isOrdered) cluster.send(0, 1, request, false);
  cluster.state(0, { commit: 1 });
  cluster.send(0, 1, request);
  cluster.state(1, { log: [[1, "x"]] });
  const expected = row.kinds.map((kind) => `${kind}: commit without a majority`);
  expect(findingsOf(cluster, row.shiftsUs)).toEqual(expected);
});

test.each([
  { reader: 0, value: 1, kind: "promise" },
  { reader: 1, value: 1, kind: "trouble" },
  { reader: 1, value: 3, kind: "promise" },
])("a wrong read is a violation only if it is wrong in every order: %j", (row) => {
  const cluster = new PrintedCluster();
  for (const value of [1, 2]) {
    cluster.print("call", 0, { client: "a", op: "put", key: "x", value });
    cluster.print("return", 0, { client: "a" });
  }
  cluster.print("call", row.reader, { client: "b", op: "get", key: "x" });
  cluster.print("return", row.reader, { client: "b", value: row.value });
  expect(findingsOf(cluster, SHARED)).toEqual([`${row.kind}: linearizability`]);
});

test("a violation is inconclusive if it may depend on the order of one node's files", () => {
  const cluster = new PrintedCluster(1);
  for (const term of [1, 2]) cluster.state(0, { term });
  const lines = split(cluster, [Number.NaN])[0]!.split(/(?<=\n)/);
  const run = readFiles([lines.toSpliced(2, 1).join(""), lines[2]!]);
  expect(run).toMatchObject({
    findings: [],
    skipped: [{ reason: expect.stringMatching("several files") }],
  });
});

test("a pass names the violations that several files may hide, and one file has no such note", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  const noteOf = (texts: readonly string[]): string => {
    const run = readFiles(texts);
    expect(verdictOf([run])).toBe("no violation");
    return formatMissingOutput(run);
  };
  expect(noteOf(split(cluster, SHARED))).toMatch(/hidden: a commit .* entry\. .* to one file/);
  for (const node of [0, 1]) {
    cluster.print("call", node, { client: node, op: "put", key: "x", value: 1 });
    cluster.print("return", node, { client: node });
  }
  expect(noteOf(split(cluster, SHARED))).toContain("a stale read");
  expect(noteOf([`${cluster.lines.join("\n")}\n`])).toBe("");
});

test.each([
  { files: [[0, 1, 2]], shiftsUs: SHARED },
  { files: [[2, 1, 0]], shiftsUs: ABSENT },
  { files: [[1, 0], [2]], shiftsUs: SHARED },
])("logs that were joined are inconclusive, and report no violation: %j", ({ files, shiftsUs }) => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  cluster.elect(1, 2, [0, 2]);
  cluster.replicate(
    1,
    [
      [1, "x"],
      [2, "y"],
    ],
    [0, 2],
  );
  const logs = split(cluster, shiftsUs);
  expect(readFiles(files.map((nodes) => nodes.map((node) => logs[node]).join("")))).toMatchObject({
    findings: [],
    skipped: [{ reason: expect.stringMatching("as cat joins them") }],
  });
});

test("joined logs still prove two leaders in one term", () => {
  const cluster = new PrintedCluster();
  for (const node of [0, 1]) cluster.elect(node, 1, [2]);
  expect(verdictOf([readFiles([split(cluster, SHARED).join("")])])).toBe("violation");
});

test("nodes that run one after another, and send in vain, are not taken for joined logs", () => {
  const cluster = new PrintedCluster(0);
  for (const node of [0, 1]) {
    cluster.start(node, 2);
    cluster.state(node, { role: "Candidate", term: 1, vote: node });
    cluster.send(
      node,
      1 - node,
      { Term: 1, CandidateId: node, LastLogIndex: 0, LastLogTerm: 0 },
      false,
    );
  }
  expect(cluster.runs[0]!.skipped).toEqual([]);
});

test.each(["send", "got"])("joined logs are detected without their %s events", (omitted) => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.elect(1, 2, [0, 2]);
  const lines = split(cluster, SHARED).join("").split("\n");
  const { skipped } = readFiles([
    lines.filter((line) => !line.includes(`"${omitted}"`)).join("\n"),
  ]);
  expect(skipped).toMatchObject([{ reason: expect.stringMatching("as cat joins them") }]);
});

test("the printed parts are not called in order while a violation is suspected", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  expect(formatCheckedParts(cluster.runs)).toContain("are in order");
  for (const value of [1, 2]) {
    cluster.print("call", 0, { client: "a", op: "put", key: "x", value });
    cluster.print("return", 0, { client: "a" });
  }
  cluster.print("call", 1, { client: "b", op: "get", key: "x" });
  cluster.print("return", 1, { client: "b", value: 1 });
  const runs = [readFiles(split(cluster, SHARED))];
  expect([listSuspicions(runs), formatCheckedParts(runs)]).toEqual([["linearizability"], null]);
});

/** Returns a cluster in which `leader` commits an entry in term 1. */
function playRun(leader: number): PrintedCluster {
  const cluster = new PrintedCluster();
  const others = [0, 1, 2].filter((node) => node !== leader);
  cluster.elect(leader, 1, others);
  cluster.replicate(leader, [[1, `x=${leader}`]], others);
  return cluster;
}

function readRuns(texts: readonly string[]): readonly Run[] {
  const reader = createReader({ sources: texts.length });
  feed(reader, texts);
  return reader.runs();
}

/** Appends the files of a second run to those of the first, with a line before each run. */
function splitTwoRuns(shiftsUs: readonly number[], before: string): string[] {
  const [first, second] = [split(playRun(0), shiftsUs), split(playRun(1), shiftsUs)];
  return first.map((text, node) => `${before}${text}${before}${second[node]}`);
}

test.each([[SHARED], [LATE], [ABSENT]])(
  "files with two runs are checked run by run if they have markers, under the clocks %j",
  (shiftsUs) => {
    const marked = readRuns(splitTwoRuns(shiftsUs, '{"raft":"run"}\n'));
    expect([verdictOf(marked), marked.length]).toEqual(["no violation", 2]);
    expect(readRuns(splitTwoRuns(shiftsUs, ""))).toMatchObject([
      { findings: [], skipped: [{ reason: expect.stringMatching("a new cluster starts") }] },
    ]);
  },
);

test.each([
  { nodes: [1], shiftsUs: SHARED },
  { nodes: [1], shiftsUs: ABSENT },
  { nodes: [1, 0, 2], shiftsUs: SHARED },
  { nodes: [1, 0, 2], shiftsUs: ABSENT },
])("nodes that lose their term in one cluster are found: %j", ({ nodes, shiftsUs }) => {
  const cluster = playRun(0);
  for (const [at, node] of nodes.entries()) {
    cluster.start(node);
    // Its messages show that the other nodes still have their old state.
    cluster.elect(node, 2 + at, [(node + 1) % 3, (node + 2) % 3]);
  }
  expect(findingsOf(cluster, shiftsUs)).toContain("promise: persist before promise");
});

test("a file that has only timed markers separates the runs of the others", () => {
  const files = [0, 1_000_000].map((us, node) => split(playRun(node), [us, us, us]));
  const markers = [
    { name: "a", us: 0 },
    { name: "a", outcome: "passed", us: 900_000 },
    { name: "b", us: 1_000_000 },
    { name: "b", outcome: "failed", us: 1_900_000 },
  ].map((fields) => `${JSON.stringify({ raft: "run", ...fields })}\n`);
  const texts = [...files[0]!.map((text, node) => text + files[1]![node]), markers.join("")];
  expect(readRuns(texts)).toMatchObject([
    { name: "a", outcome: "passed", isChecked: true, skipped: [] },
    { name: "b", outcome: "failed", isChecked: true, skipped: [] },
  ]);
});

test("a file of clients without markers proves no stale read in several runs", () => {
  const operations = (value: number | null) => [
    { raft: "call", op: "get", key: "x" },
    { raft: "return", value },
    { raft: "call", op: "put", key: "x", value: 1 },
    { raft: "return" },
  ];
  const clients = [...operations(null), ...operations(null)]
    .map((event, at) => `${JSON.stringify({ ...event, client: "a", us: 2000 + at })}\n`)
    .join("");
  const runs = readRuns([...splitTwoRuns(SHARED, '{"raft":"run"}\n'), clients]);
  expect(verdictOf(runs)).toBe("inconclusive");
  expect(runs[0]!.skipped).toMatchObject([{ source: 3 }]);
  expect(verdictOf(readRuns([...split(playRun(0), SHARED), clients]))).toBe("violation");
});

test("a printed line stands beside the event of its handler", () => {
  const state = (us: number, term: number) => ({ raft: "state", role: "follower", term, us });
  const message = { Term: 2, CandidateId: 1, LastLogIndex: 0, LastLogTerm: 0 };
  const print = (node: number, ...lines: (object | string)[]): string =>
    lines
      .map((line) => (typeof line === "string" ? line : JSON.stringify({ ...line, node })))
      .join("\n");
  const times: unknown[] = [];
  const reader = createReader({
    sources: 2,
    onPrinted: ({ text, atUs }) => times.push([text, atUs]),
  });
  feed(reader, [
    print(0, state(100, 0), "timeout", state(500, 1), "done", {
      raft: "got",
      from: 1,
      message,
      us: 900,
    }),
    print(1, state(100, 0), state(300, 0), state(700, 0)),
  ]);
  expect(times).toEqual([
    ["timeout", 500],
    ["done", 500],
  ]);
});

const RUN = '{"raft":"run"}\n';

/** Returns one file per node, which holds that node's lines of each run. */
function appendRuns(...runs: readonly (readonly string[])[]): string[] {
  return runs[0]!.map((_, node) => runs.map((texts) => texts[node]).join(""));
}

function summarize(texts: readonly string[]): readonly [verdict: string, runCount: number] {
  const runs = readRuns(texts);
  return [verdictOf(runs), runs.length];
}

test.each([
  ["TestA", "TestB"],
  ["TestA", "TestA"],
])("joined logs list the runs %s and %s once, and neither as passed", (...names) => {
  const runs = names.map((name, leader) =>
    split(playRun(leader), SHARED).map((text) => `=== RUN   ${name}\n${text}--- PASS: ${name}\n`),
  );
  const joined = appendRuns(...runs).join("");
  const skipped = [{ reason: expect.stringMatching("as cat joins them") }];
  const expected = names.map((name, at) => ({ id: at + 1, name, outcome: null, skipped }));
  expect(runsOf(joined)).toMatchObject(expected);
  expect(runsOf(joined, { only: 3 })).toMatchObject(expected);
});

test("a repeated test in one log is not taken for joined logs", () => {
  const repeated = [playRun(0), playRun(1)];
  const text = repeated.map((cluster) => `=== RUN   TestA\n${cluster.text}`).join("");
  expect(summarize([text])).toEqual(["no violation", 2]);
});

test.each([
  { begin: "=== RUN   TestA", ends: ["--- PASS: TestA", "--- FAIL: TestA"], nodes: [0, 1, 2] },
  { begin: "test_a (Raft) ... ", ends: ["ok", "FAIL"], nodes: [0, 1, 2] },
  {
    begin: "=== RUN   TestA",
    ends: ["passed", "failed"].map((outcome) =>
      JSON.stringify({ raft: "run", outcome, us: 90_000 }),
    ),
    nodes: [2],
  },
])("each repetition of a test keeps its own outcome: %j", ({ begin, ends, nodes }) => {
  const runs = ends.map((end, leader) =>
    split(playRun(leader), SHARED).map(
      (text, node) => `${begin}\n${text}${nodes.includes(node) ? `${end}\n` : ""}`,
    ),
  );
  expect(readRuns(appendRuns(...runs))).toMatchObject([
    { outcome: "passed", findings: [], skipped: [] },
    { outcome: "failed", findings: [], skipped: [] },
  ]);
});

test("files whose markers share a line with their first event are checked run by run", () => {
  const broken = playRun(0);
  broken.state(1, { role: "Leader" });
  const runs = [playRun(1), broken].map((cluster, at) =>
    split(cluster, LATE).map((text) => `test case_${at} ... ${text}ok\n`),
  );
  expect(readRuns(appendRuns(...runs)).map((run) => [verdictOf([run]), run.skipped])).toEqual([
    ["no violation", []],
    ["violation", []],
  ]);
});

test.each([[SHARED], [LATE], [ABSENT]])(
  "a marker in one file separates the runs of all files, under the clocks %j",
  (shiftsUs) => {
    const runs = [0, 0, 1].map((leader) =>
      split(playRun(leader), shiftsUs).map((text, node) => (node === 0 ? RUN : "") + text),
    );
    expect(summarize(appendRuns(...runs))).toEqual(["no violation", 3]);
  },
);

test("a message that the first run did not print as sent does not join it to the second", () => {
  const whole = split(playRun(0), SHARED).map((text) => RUN + text);
  // The leader was killed before it flushed its last lines.
  const runs = [whole.with(0, whole[0]!.replace(/.*"send".*"Entries"[^]*/, "")), whole];
  expect(summarize(appendRuns(...runs))).toEqual(["no violation", 2]);
});

test("a message proves a violation even if an earlier run had an identical one", () => {
  const runs = [0, 1].map((commit) => {
    const cluster = new PrintedCluster();
    cluster.elect(0, 1, [1, 2]);
    cluster.state(0, { log: [[1, "x"]], commit });
    cluster.send(0, 1, {
      Term: 1,
      PrevLogIndex: 0,
      PrevLogTerm: 0,
      Entries: [{}],
      LeaderCommit: 0,
    });
    cluster.state(1, { log: [[1, "x"]] });
    return split(cluster, SHARED).map((text) => RUN + text);
  });
  expect(summarize(appendRuns(...runs))).toEqual(["violation", 2]);
});

test("nodes that lose their term one after another are found in files with markers", () => {
  const cluster = playRun(0);
  for (const [at, node] of [1, 0, 2].entries()) {
    cluster.start(node);
    cluster.elect(node, 2 + at, [(node + 1) % 3]);
  }
  expect(summarize(split(cluster, SHARED).map((text) => RUN + text))).toEqual(["violation", 1]);
});

test("the word ok is no marker in a file of clients", () => {
  const texts = [...splitTwoRuns(SHARED, RUN), `${printStaleRead()}ok\n`];
  expect(verdictOf(readRuns(texts))).toBe("inconclusive");
});

test("a node that joins in term 1 is no new cluster", () => {
  const cluster = new PrintedCluster(0);
  for (const node of [0, 1]) cluster.start(node);
  cluster.elect(0, 1, [1]);
  cluster.start(2, 3, { term: 1 });
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  const [first, second, third] = split(cluster, SHARED);
  const joined = cluster.lines.filter((line) => !line.includes('"node":0')).join("\n");
  expect(summarize([first!, second!, third!])).toEqual(["no violation", 1]);
  expect(summarize([first!, joined])).toEqual(["no violation", 1]);
});

/** Returns the lines of a client that reads a value that it has overwritten. */
function printStaleRead(fields: object = {}): string {
  return [
    { raft: "call", op: "put", key: "x", value: 1 },
    { raft: "return" },
    { raft: "call", op: "get", key: "x" },
    { raft: "return", value: null },
  ]
    .map((event, at) => `${JSON.stringify({ ...event, ...fields, client: "a", us: 4000 + at })}\n`)
    .join("");
}

test.each([
  ["markers", RUN + printStaleRead() + RUN],
  ["the name of the run in each event", printStaleRead({ run: "a" })],
])("a file of clients with %s proves a stale read in several runs", (_, clients) => {
  const runs = ["a", "b"].map((run, leader) =>
    split(playRun(leader), SHARED).map((text) =>
      clients.startsWith(RUN) ? RUN + text : text.replaceAll('"node"', `"run":"${run}","node"`),
    ),
  );
  const texts = [...appendRuns(...runs), clients, "a file without events\n"];
  expect(summarize(texts)).toEqual(["violation", 2]);
});

test("a withheld stale read makes a run inconclusive even if another finding precedes it", () => {
  const cluster = new PrintedCluster();
  cluster.state(0, { role: "Leader", term: 1, vote: 0, log: [[1, "x"]], commit: 1 });
  cluster.state(1, { term: 1, log: [[1, "x"]] });
  const runs = [cluster, playRun(0)].map((each) => split(each, SHARED).map((text) => RUN + text));
  const [first] = readRuns([...appendRuns(...runs), printStaleRead()]);
  expect(first).toMatchObject({ findings: [{ kind: "trouble" }], skipped: [{ source: 3 }] });
  expect(verdictOf([first!])).toBe("inconclusive");
});

test("a test's name separates the runs of nodes that print no start events", () => {
  const texts = splitTwoRuns(LATE, "=== RUN   TestA\n");
  const states = texts.map((text) => text.replaceAll(/.*"start".*\n/g, ""));
  expect(summarize(states)).toEqual(["no violation", 2]);
});

test.each([
  [RUN, "no violation"],
  // Cargo reports a pass with this word, so it ends the run, as it does in one file.
  ["test case ... ", "inconclusive"],
])("if nodes print the word ok after the marker %j, the verdict is: %s", (marker, verdict) => {
  const texts = split(playRun(0), SHARED).map(
    (text, node) => marker + (node === 0 ? text : text.replace(/"got".*\n/, "$&ok\n")),
  );
  expect(summarize(texts)).toEqual([verdict, 1]);
});
