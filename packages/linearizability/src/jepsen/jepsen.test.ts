/** Tests the import of Jepsen histories in each supported format. */
import { describe, expect, test } from "vitest";
import { checkLinearizable } from "../check.ts";
import { parseJepsen } from "./index.ts";

function parsed(text: string) {
  const found = parseJepsen(text);
  if (found === null) throw new Error("expected a Jepsen history, got none");
  return found;
}
const verdictOf = (text: string): string => checkLinearizable(parsed(text).history).verdict;

/** Renders rows such as `0 invoke read nil` in every supported format. */
function formsOf(rows: readonly string[]): readonly (readonly [string, string])[] {
  const events = rows.map((row) => /^(\S+) (\S+) (\S+) (.*)$/.exec(row)!.slice(1));
  const edn = events.map(
    ([process, type, f, value], at) =>
      `{:process ${process}, :type :${type}, :f :${f}, :value ${value}, :time ${at + 5}, :index ${at}}`,
  );
  const json = events.map(([process, type, f, value = ""], at) => {
    const asJson = value
      .replaceAll(" ", ",")
      .replaceAll("nil", "null")
      .replaceAll(/:(\w+)/g, '"$1"');
    return `{"process":${process},"type":"${type}","f":"${f}","value":${asJson},"time":${at + 5}}`;
  });
  const row = events.map(([process, type, f, value]) => `${process}\t:${type}\t:${f}\t${value}`);
  return [
    ["history.edn", `${edn.join("\n")}\n`],
    ["one list", `; a history\n[${edn.join("\n ")}]\n`],
    ["tagged maps", edn.map((event) => `#jepsen.history.Op${event}`).join("\n")],
    ["history.txt", `${row.join("\n")}\n`],
    [
      "a log",
      `INFO  jepsen.core - begin\n${row.map((one) => `INFO  jepsen.util - ${one}`).join("\n")}`,
    ],
    ["JSON lines", `${json.join("\n")}\n`],
  ];
}

const GOOD = [
  "0 invoke write 3",
  "1 invoke read nil",
  "0 ok write 3",
  "1 ok read 3",
  "2 invoke cas [3 4]",
  "2 info cas [3 4]",
  "3 invoke read nil",
  "3 ok read 4",
];

describe.each(formsOf(GOOD))("a register history as %s", (_form, text) => {
  test("a Jepsen register history is parsed and found linearizable", () => {
    const { history, lines } = parsed(text);
    expect(history.map(({ client, outcome }) => [client, outcome])).toEqual([
      [0, "ok"],
      [1, "ok"],
      [2, "unknown"],
      [3, "ok"],
    ]);
    expect(history[2]?.action).toMatchObject({ kind: "cas", expected: "3", value: "4" });
    expect(lines[1]! - lines[0]!).toBe(1);
    expect(verdictOf(text)).toBe("ok");
  });
});

const rowsOf = (...rows: readonly string[]): string => formsOf(rows)[3]![1];

test("a stale read in a Jepsen history is illegal", () => {
  const rows = ["0 invoke write 1", "0 ok write 1", "0 invoke write 2", "0 ok write 2"];
  const read = (value: number) => rowsOf(...rows, "1 invoke read nil", `1 ok read ${value}`);
  expect([verdictOf(read(2)), verdictOf(read(1))]).toEqual(["ok", "illegal"]);
});

test("jepsen.independent registers are checked as separate keys", () => {
  const text = rowsOf(
    "0 invoke write [7 1]",
    "0 ok write [7 1]",
    "1 invoke read [8 nil]",
    "1 ok read [8 nil]",
    "0 invoke cas [7 [1 2]]",
    "0 ok cas [7 [1 2]]",
  );
  expect(parsed(text).history.map(({ action }) => action)).toMatchObject([
    { kind: "put", key: "7", value: "1" },
    { kind: "get", key: "8", value: null },
    { kind: "cas", key: "7", expected: "1", value: "2", swapped: true },
  ]);
  expect(verdictOf(text)).toBe("ok");
});

describe("list-append histories", () => {
  const add = (process: number, element: number, key = 1): readonly string[] => [
    `${process} invoke txn [[:append ${key} ${element}]]`,
    `${process} ok txn [[:append ${key} ${element}]]`,
  ];
  const read = (list: string): readonly string[] => [
    "9 invoke txn [[:r 1 nil]]",
    `9 ok txn [[:r 1 ${list}]]`,
  ];

  test.each([
    ["only empty reads", [...read("[]"), ...read("nil")], "ok"],
    [
      "appends that are read in order",
      [...read("nil"), ...add(0, 1), ...add(0, 2), ...read("[1 2]")],
      "ok",
    ],
    ["an append that is never read", [...add(0, 1), ...read("[1]"), ...add(0, 2)], "ok"],
    ["a lost append", [...add(0, 1), ...add(0, 2), ...read("[1]")], "illegal"],
    [
      "appends that are read in the wrong order",
      [...add(0, 1), ...add(0, 2), ...read("[2 1]")],
      "illegal",
    ],
    ["a stale read", [...add(0, 1), ...add(0, 2), ...read("[1 2]"), ...read("[1]")], "illegal"],
  ])("a list-append history with %s gets the expected verdict", (_title, rows, verdict) => {
    expect(verdictOf(rowsOf(...rows))).toBe(verdict);
  });

  test("a list-append transaction takes effect atomically", () => {
    const both = (first: string, second: string): string =>
      rowsOf(
        "0 invoke txn [[:r 1 nil] [:append 1 5]]",
        "1 invoke txn [[:r 1 nil] [:append 1 6]]",
        `0 ok txn [[:r 1 ${first}] [:append 1 5]]`,
        `1 ok txn [[:r 1 ${second}] [:append 1 6]]`,
      );
    expect(verdictOf(both("nil", "[5]"))).toBe("ok");
    expect(verdictOf(both("nil", "nil"))).toBe("illegal");
  });
});

test("unsupported operations are listed and mark the history as possibly incomplete", () => {
  const queue = ["0 invoke enqueue 1", "0 ok enqueue 1"];
  expect(() => parseJepsen(rowsOf(...queue))).toThrow(
    "expected registers (read, write, cas) and transactions that read, write or append, got only 1 enqueue",
  );
  const { notes, doubts } = parsed(rowsOf(...queue, "0 invoke read nil", "0 ok read 1"));
  expect(notes.join()).toContain("not checked: 1 enqueue");
  expect(doubts).toEqual(["unchecked operations may have written: 1 enqueue"]);
});

test("Jepsen's nemesis start and stop events become a fault interval", () => {
  const rows = [":nemesis info start-partition nil", "0 invoke read nil", "0 ok read nil"];
  const { faults } = parsed(rowsOf(...rows, ":nemesis info stop-partition nil"));
  expect(faults).toEqual([{ label: "partition", from: 0, to: 3 }]);
});

test.each([
  [
    "{:type :invoke, :f :read",
    "line 1: expected }, got the end of the input: is the file truncated?",
  ],
  [`{:type ${"[".repeat(5000)}`, "expected at most 100 levels of nesting"],
  ["{:type :odd, :f :read, :process 0}", 'expected "type" to be invoke, ok, fail or info, got odd'],
  [
    "{:type :ok, :f :read, :process 0}",
    "line 1: process 0 completes an operation that it did not invoke",
  ],
  ["{:type :invoke, :f :read}", 'line 1: expected a field "process", got none'],
])("parseJepsen rejects %s", (text, reason) => {
  expect(() => parseJepsen(text)).toThrow(reason);
});

test("parseJepsen returns null for text in other formats", () => {
  for (const text of ["", '{"client":1,"op":"get"}', "[1, 2]", "Dear diary"]) {
    expect(parseJepsen(text)).toBeNull();
  }
});

test.each(["write 2", "cas [1 2]", "txn [[:w register 2]]"])(
  "a %s that completes with :timed-out keeps the value of its invocation",
  (operation) => {
    const [f] = operation.split(" ");
    const rows = [
      "0 invoke write 1",
      "0 ok write 1",
      `0 invoke ${operation}`,
      `0 info ${f} :timed-out`,
    ];
    const read = (value: number) => rowsOf(...rows, "1 invoke read nil", `1 ok read ${value}`);
    expect([1, 2, 3].map(read).map(verdictOf)).toEqual(["ok", "ok", "illegal"]);
    expect(parsed(read(3)).doubts).toEqual([]);
  },
);

test("a client with a name is checked, and other named processes are listed", () => {
  const text = rowsOf(
    "4 invoke write 1",
    "4 ok write 1",
    ":nemesis invoke start nil",
    ":admin invoke compact nil",
    ":reader invoke read nil",
    ":reader ok read nil",
  );
  expect(verdictOf(text)).toBe("illegal");
  expect(parsed(text).history.map(({ client }) => client)).toEqual([4, 5]);
  expect(parsed(text).notes.join()).toMatch(/^not checked: 1 compact;/);
});

test("a list may consist only of appends of unknown outcome", () => {
  const rows = ["0 invoke append 1", "1 invoke append 2", "2 invoke read nil"];
  expect(verdictOf(rowsOf(...rows, "2 ok read [2 1]"))).toBe("ok");
  expect(verdictOf(rowsOf(...rows, "2 ok read [2 3]"))).toBe("illegal");
});

test("appends to a string are refused", () => {
  const text = rowsOf('0 invoke append "a"', '0 ok append "a"', "0 invoke get nil", '0 ok get "a"');
  expect(() => parseJepsen(text)).toThrow(/^line 4: .* appends to strings are not supported/);
});

test.each([
  "{:type :invoke, :process 0, :value [[:w 1 2]]}",
  '{"type":"invoke","process":0,"value":[["w",1,2]]}',
])("an event without an operation name is a transaction: %s", (text) => {
  expect(parsed(text).history).toMatchObject([{ action: { kind: "put", key: "1", value: "2" } }]);
});
