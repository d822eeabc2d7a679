/** Tests that the reader consumes any input to its end and counts the lines that it skips. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LINE_LENGTH_MAX } from "./line-splitter.ts";
import { PrintedCluster, runsOf } from "./testing/cluster.ts";

function cluster(): PrintedCluster {
  const printed = new PrintedCluster();
  printed.elect(0, 1, [1, 2]);
  printed.replicate(0, [[1, "x=1"]], [1, 2]);
  return printed;
}

test("the reader survives truncated, duplicated, lost and reordered lines", () => {
  const { lines } = cluster();
  const change = fc.record({
    at: fc.nat(lines.length - 1),
    does: fc.constantFrom("cut", "double", "lose", "join", "swap", "junk"),
    where: fc.nat(80),
    junk: fc.string({ unit: "binary" }),
  });
  fc.assert(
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
    { numRuns: 500 },
  );
});

test("the reader accepts or skips any value in any field without throwing", () => {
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
  const event = fc.dictionary(fc.oneof(name, more), value);
  const line = fc.tuple(word, event).map(([raft, fields]) => JSON.stringify({ raft, ...fields }));
  fc.assert(
    fc.property(fc.array(line, { maxLength: 30 }), (lines) => {
      expect(runsOf(lines.join("\n"))).not.toBeNull();
    }),
    { numRuns: 500 },
  );
});

test("skipped lines are counted by reason, with the first line number", () => {
  const printed = cluster();
  printed.lines.splice(2, 0, '{"raft":"state","node":0,"ro');
  printed.lines.push('{"raft":"state","node":0,"te{"raft":"stop","node":1}rm":4}');
  printed.print("state", 0, { role: "Boss", term: 1 });
  printed.print("guess", 0, {});
  expect(runsOf(printed.text)[0]?.skipped).toEqual([
    { reason: "a truncated event", count: 2, firstLine: 3 },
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

test("events from a replaced incarnation of a node are skipped", () => {
  const printed = new PrintedCluster();
  const print = (life: string, raft: string, more: object) =>
    printed.print(raft, 1, { life, ...more });
  const follower = { role: "Follower", term: 1, commit: 0 };
  print("a", "start", { peers: 3 });
  print("a", "state", follower);
  print("b", "start", { peers: 3 });
  print("b", "state", { ...follower, vote: 0 });
  print("a", "state", { ...follower, term: 9, role: "Leader" });
  const [run] = runsOf(printed.text);
  expect(run?.skipped).toMatchObject([{ reason: "an event from a replaced node", count: 1 }]);
  expect(run?.findings).toEqual([]);
});

test("a line of several megabytes is skipped without slowing the reader down", () => {
  const braces = '{"'.repeat(LINE_LENGTH_MAX / 2);
  const text = `${cluster().text}${braces}"raft"\n${cluster().text}`;
  expect(runsOf(text)[0]?.skipped).toMatchObject([{ reason: "a truncated event" }]);
});
