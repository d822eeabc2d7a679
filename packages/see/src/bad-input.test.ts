/** Tests that the reader consumes any input to its end and counts the lines that it skips. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LINE_LENGTH_MAX } from "./line-splitter.ts";
import { createReader } from "./reader.ts";
import { PrintedCluster, runsOf } from "./testing/cluster.ts";
import { verdictOf } from "./verdict.ts";

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

function cluster(): PrintedCluster {
  const printed = new PrintedCluster();
  printed.elect(0, 1, [1, 2]);
  printed.replicate(0, [[1, "x=1"]], [1, 2]);
  return printed;
}

test("the reader survives truncated, duplicated, lost and reordered lines", async () => {
  const { lines } = cluster();
  const change = fc.record({
    at: fc.nat(lines.length - 1),
    does: fc.constantFrom("cut", "double", "lose", "join", "swap", "junk"),
    where: fc.nat(80),
    junk: fc.string({ unit: "binary" }),
  });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 12 }), (changes) => {
      const changed = [...lines];
      for (const { at, does: mutation, where: offset, junk } of changes) {
        const line = changed[at] ?? "";
        if (mutation === "cut") changed[at] = line.slice(0, offset);
        if (mutation === "double") changed.splice(at, 0, line);
        if (mutation === "lose") changed.splice(at, 1);
        if (mutation === "join") changed.splice(at, 2, `${line}${changed[at + 1] ?? ""}`);
        if (mutation === "swap") changed.splice(at, 2, changed[at + 1] ?? "", line);
        if (mutation === "junk") changed[at] = line.slice(0, offset) + junk + line.slice(offset);
      }
      expect(runsOf(changed.join("\n"))).not.toBeNull();
    }),
    { numRuns: 50 * SCALE },
  );
});

test("the reader accepts or skips any value in any field without throwing", async () => {
  const name = fc.constantFrom("raft", "node", "peers", "role", "term", "vote", "commit", "from");
  const more = fc.constantFrom("first", "log", "to", "message", "life", "us", "run", "name");
  const word = fc.constantFrom(
    "start",
    "state",
    "send",
    "got",
    "stop",
    "leader",
    "0",
    "1",
    -1,
    0,
    1,
  );
  const value = fc.oneof(word, fc.jsonValue());
  const event = fc.dictionary(fc.oneof(name, more).map(String), value);
  const line = fc.tuple(word, event).map(([raft, fields]) => JSON.stringify({ raft, ...fields }));
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 30 }), (lines) => {
      expect(runsOf(lines.join("\n"))).not.toBeNull();
    }),
    { numRuns: 50 * SCALE },
  );
});

test("skipped lines are counted by reason, with the first line number", () => {
  const printed = cluster();
  printed.lines.splice(2, 0, '{"raft":"state","node":0,"ro');
  printed.lines.push('{"raft":"state","node":0,"te{"raft":"stop","node":1}rm":4}');
  printed.print("state", 0, { role: "Boss", term: 1 });
  printed.print("guess", 0, {});
  expect(runsOf(printed.text)[0]?.skipped).toMatchObject([
    { reason: "a truncated or malformed event", count: 2, firstLine: 3, excerpt: printed.lines[2] },
    { reason: "a state event with an unknown role", count: 1, firstLine: printed.lines.length - 1 },
    { reason: "an event of an unknown kind", count: 1, firstLine: printed.lines.length },
  ]);
});

test("an event is recognized after a container prefix or among other text", () => {
  const { lines } = cluster();
  const text = lines.map((line, at) => (at % 2 === 0 ? `node-1  | ${line}` : `${line} ok`));
  const [run] = runsOf(text.join("\n"));
  expect(run?.skipped).toEqual([]);
  expect(run?.printedCount).toBe(Math.floor(lines.length / 2));
});

test("extreme numbers in otherwise valid events neither throw nor make the reader loop", async () => {
  const number = fc.constantFrom(-404, -1, 0, 1, 2, 3, 2 ** 31, 2 ** 53 - 1, 0.5, "2");
  const node = fc.nat(2);
  const optional = { requiredKeys: [] };
  const state = fc.record(
    {
      role: fc.constantFrom("leader", "follower", "candidate", "dead"),
      term: number,
      vote: number,
      commit: number,
      first: number,
      from: number,
      log: fc.array(fc.tuple(number, node), { maxLength: 3 }),
    },
    optional,
  );
  const names = ["term", "prevLogIndex", "prevLogTerm", "lastLogIndex", "lastLogTerm", "entries"];
  const more = ["leaderCommit", "lastIncludedIndex", "matchIndex", "success", "voteGranted"];
  const message = fc.dictionary(fc.constantFrom(...names, ...more), number, { maxKeys: 4 });
  const event = fc.oneof(
    fc.record({ raft: fc.constantFrom("start", "stop"), node, peers: number }),
    fc.tuple(node, state).map(([id, fields]) => ({ raft: "state", node: id, ...fields })),
    fc.record({ raft: fc.constantFrom("send", "got"), node, to: node, from: node, message }),
  );
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 40, size: "max" }), (events) => {
      const text = events.map((each) => JSON.stringify(each)).join("\n");
      expect(runsOf(`${cluster().text}${text}`)).toHaveLength(1);
    }),
    { numRuns: 30 * SCALE },
  );
});

test("a run with a state event cut at any position is inconclusive", () => {
  const { lines } = cluster();
  const at = lines.findLastIndex((line) => line.includes('"log":[[1'));
  const line = lines[at] ?? "";
  for (let length = '{"raft":'.length; length < line.length; length += 1) {
    const text = lines.with(at, line.slice(0, length)).join("\n");
    expect(verdictOf(runsOf(text)), line.slice(0, length)).toBe("inconclusive");
  }
});

test.each([
  ["before the first run", (text: string) => `{"raft":"start","no\n${text}`],
  ["after the last run", (text: string) => `${text}--- PASS: TestOne (0s)\n{"raft":"sta\n`],
  ["that lost its raft field", (text: string) => `${text}{"commit":0,"life":17,"no\n`],
  ["printed as a Python dictionary", (text: string) => `${text}{'raft': 'state', 'node': 0}\n`],
])("an unreadable event %s makes the result inconclusive", (_, spoil) => {
  expect(verdictOf(runsOf(spoil(cluster().text)))).toBe("inconclusive");
});

test("other output that mentions raft is not mistaken for an event", () => {
  const noise = ['n1 | {"logger":"raft","msg":"hello"}', 'config: {"raft": {"tick": 10}}', "ok"];
  const { lines } = cluster();
  expect(verdictOf(runsOf(lines.toSpliced(8, 0, ...noise).join("\n")))).toBe("no violation");
});

test("output without any state is inconclusive", () => {
  expect(verdictOf(runsOf('{"raft":"start","node":0,"peers":3}\n'))).toBe("inconclusive");
});

// With quadratic time, each of these lines would take hours.
test.each(['{"raft":', '{"', '{"a":{"raft":"state"', "a > ", "0 at term ", '"raft":  '])(
  "a line that repeats %j for megabytes is read in linear time",
  (unit) => {
    const line = `${unit.repeat(LINE_LENGTH_MAX / 2 / unit.length)}{"raft":"sta STARTED`;
    expect(verdictOf(runsOf(`${cluster().text}${line}\n`))).toBe("inconclusive");
  },
);

test("an event in the dropped middle of an overlong line makes the result inconclusive", () => {
  const reader = createReader();
  const chunks = ["x".repeat(LINE_LENGTH_MAX), '{"raft":"stop","node":0}', "x\n"];
  for (const chunk of [cluster().text, ...chunks]) reader.read(chunk);
  reader.end();
  expect(verdictOf(reader.runs())).toBe("inconclusive");
});

test("a leader of term 0 after a huge commit index does not make the reader loop", () => {
  const cluster = new PrintedCluster();
  cluster.print("state", 1, { role: "leader", term: 2, commit: 2 ** 40, first: 2 ** 41 });
  cluster.print("state", 1, { term: 0 });
  expect(verdictOf(cluster.runs)).toBe("violation");
});
