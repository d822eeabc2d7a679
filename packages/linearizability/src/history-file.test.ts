/** Tests the parsing and formatting of history files. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { HistoryError, formatHistory, parseHistory } from "./history-file.ts";
import type { FaultBand } from "./history.ts";
import { arbitraryAction, okOperation } from "./testing/operations.ts";

const put = '{"client":1,"op":"put","key":"x","value":"1","call":10,"return":20,"outcome":"ok"}';

describe("valid history files", () => {
  test("parseHistory reads put, get, delete and cas operations with their line numbers", () => {
    const { history, lines, timesNote } = parseHistory(
      [
        put,
        '{"client":2,"op":"get","key":"x","value":null,"call":11,"return":21,"outcome":"ok"}\r',
        "",
        '{"client":3,"op":"delete","key":"x","call":12,"return":22,"outcome":"fail"}',
        '{"client":4,"op":"cas","key":"x","expected":null,"value":"2","swapped":false,"call":13,"return":13,"outcome":"ok"}',
        "",
      ].join("\n"),
    );
    expect(history).toEqual([
      okOperation(1, 10, 20, { kind: "put", key: "x", value: "1" }),
      okOperation(2, 11, 21, { kind: "get", key: "x", value: null }),
      { ...okOperation(3, 12, 22, { kind: "delete", key: "x" }), outcome: "fail" },
      okOperation(4, 13, 13, { kind: "cas", key: "x", expected: null, value: "2", swapped: false }),
    ]);
    expect(lines).toEqual([1, 2, 4, 5]);
    expect(timesNote).toBe("");
  });

  test("an operation without a return time must have an unknown outcome", () => {
    const parse = (outcome: string) =>
      parseHistory(`{"client":1,"op":"put","key":"x","value":"1","call":1,"outcome":"${outcome}"}`);
    expect(parse("unknown").history).toMatchObject([{ return: null, outcome: "unknown" }]);
    for (const outcome of ["ok", "fail"]) expect(() => parse(outcome)).toThrow('expected "return"');
    const bare =
      '{"client":1,"op":"cas","key":"x","expected":"1","value":"2","call":1,"return":null}';
    expect(parseHistory(bare).history).toMatchObject([
      { return: null, outcome: "unknown", action: { swapped: null } },
    ]);
  });

  test("the recorded result of a cas of unknown outcome is ignored", () => {
    const line =
      '{"client":1,"op":"cas","key":"x","expected":"1","value":"2","swapped":true,"call":1,"return":2,"outcome":"unknown"}';
    expect(parseHistory(line).history).toMatchObject([{ action: { swapped: null } }]);
  });

  test("parseHistory accepts empty input, a byte order mark and unknown fields", () => {
    expect(parseHistory("").history).toEqual([]);
    expect(parseHistory(`\uFEFF${put.replace("{", '{"node":3,')}`).history).toHaveLength(1);
  });

  test("a client may reuse its id after an operation without a response", () => {
    const open = '{"client":1,"op":"put","key":"x","value":"1","call":5,"outcome":"unknown"}';
    expect(parseHistory(`${open}\n${put}`).history).toHaveLength(2);
  });

  test("fault lines between the operations of a history file become fault intervals", () => {
    const { history, lines, faults } = parseHistory(
      [
        '{"fault":"cut off","nodes":[1,2],"from":5,"until":15}',
        put.replace("{", '{"fault":"ignored on an operation line",'),
        '{"fault":"killed","nodes":[3],"from":12}',
        '{"fault":"slow disks","from":1,"until":null}',
      ].join("\n"),
    );
    expect(history).toHaveLength(1);
    expect(lines).toEqual([2]);
    expect(faults).toEqual([
      { label: "cut off (nodes 1, 2)", from: 5, to: 15 },
      { label: "killed (node 3)", from: 12, to: null },
      { label: "slow disks", from: 1, to: null },
    ]);
  });

  test("a client may call an operation at the instant its previous one returns", () => {
    const next = put.replace('"call":10,"return":20', '"call":20,"return":30');
    expect(parseHistory(`${next}\n${put}`).history).toHaveLength(2);
  });
});

describe("times beyond 2^53", () => {
  const at = (client: number, call: bigint, end: bigint): string =>
    `{"client":${client},"op":"put","key":"x","value":"1","call":${call},"return":${end},"outcome":"ok"}`;

  test("times beyond 2^53 are made relative to the earliest without losing precision", () => {
    const start = 1_795_449_600_000_000_001n;
    const { history, timesNote } = parseHistory(
      [at(1, start, start + 1n), at(2, start + 2n, start + 3n)].join("\n"),
    );
    expect(history).toMatchObject([
      { call: 0, return: 1 },
      { call: 2, return: 3 },
    ]);
    expect(timesNote).toBe("times are relative to the earliest, 1795449600000000001");
  });

  test("fault times beyond 2^53 use the same origin as operation times", () => {
    const start = 2n ** 62n;
    const fault = `{"fault":"cut","from":${start},"until":${start + 3n}}`;
    const { history, faults } = parseHistory([at(1, start + 1n, start + 2n), fault].join("\n"));
    expect(history).toMatchObject([{ call: 1, return: 2 }]);
    expect(faults).toEqual([{ label: "cut", from: 0, to: 3 }]);
  });

  test("times that span more than 2^53 are replaced by their ranks", () => {
    const { history, timesNote } = parseHistory(
      [at(1, -5n, 2n ** 70n), at(2, 2n ** 70n + 1n, 2n ** 70n + 1n)].join("\n"),
    );
    expect(history).toMatchObject([
      { call: 0, return: 1 },
      { call: 2, return: 2 },
    ]);
    expect(timesNote).toContain("replaced by their ranks");
  });
});

describe("invalid history files", () => {
  const without = (field: RegExp): string => put.replace(field, "");
  const bad: readonly [string, string, RegExp][] = [
    ["text that is not JSON", "client 1 put x", /expected one JSON object, got "client 1 put x"/],
    ["a truncated line", put.slice(0, 50), /expected one JSON object, got/],
    ["two objects on one line", `${put} ${put}`, /expected one JSON object, got/],
    ["a list", "[1]", /expected one JSON object, got a list/],
    ["a number", "7", /expected one JSON object, got 7/],
    ["null", "null", /expected one JSON object, got null/],
    ["a missing client", without(/"client":1,/), /expected a field "client", got none/],
    ["a missing op", without(/"op":"put",/), /expected a field "op", got none/],
    ["a missing key", without(/"key":"x",/), /expected a field "key", got none/],
    ["a missing value", without(/"value":"1",/), /expected a field "value", got none/],
    ["a missing call", without(/"call":10,/), /expected a field "call", got none/],
    ["a missing outcome", without(/,"outcome":"ok"/), /expected a field "outcome", got none/],
    [
      "a client that is text",
      put.replace(":1,", ':"a",'),
      /"client" to be a whole number, got "a"/,
    ],
    [
      "a fractional client id",
      put.replace(":1,", ":1.5,"),
      /"client" to be a whole number, got 1.5/,
    ],
    ["an unknown op", put.replace('"put"', '"scan"'), /"op" to be put, get, .* got "scan"/],
    ["an op that is a number", put.replace('"put"', "3"), /"op" to be a string, got 3/],
    ["a key that is a number", put.replace('"x"', "3"), /"key" to be a string, got 3/],
    ["a put of null", put.replace('"1"', "null"), /"value" to be a string, got null/],
    ["a put of a number", put.replace('"1"', "1"), /"value" to be a string, got 1/],
    ["a time that is text", put.replace(":10,", ':"10",'), /"call" to be a whole number of/],
    ["a fractional time", put.replace(":10,", ":10.5,"), /"call" to be a whole number of .* 10.5/],
    ["a return that is text", put.replace(":20,", ':"20",'), /"return" to be a whole number of/],
    ["a return before the call", put.replace(":20,", ":9,"), /"return" at or after "call", got 9/],
    ["an unknown outcome", put.replace('"ok"', '"info"'), /ok, fail or unknown, got "info"/],
    [
      "a get without a value",
      '{"client":1,"op":"get","key":"x","call":10,"return":20,"outcome":"ok"}',
      /expected a field "value", got none/,
    ],
    [
      "a cas without an expected value",
      '{"client":1,"op":"cas","key":"x","value":"1","swapped":true,"call":10,"return":20,"outcome":"ok"}',
      /expected a field "expected", got none/,
    ],
    [
      "a cas without a result",
      '{"client":1,"op":"cas","key":"x","expected":"1","value":"2","call":10,"return":20,"outcome":"ok"}',
      /expected a field "swapped", got none/,
    ],
    [
      "a cas result that is not a boolean",
      '{"client":1,"op":"cas","key":"x","expected":"1","value":"2","swapped":"yes","call":10,"return":20,"outcome":"ok"}',
      /"swapped" to be true or false, got "yes"/,
    ],
    ["a fault that is a number", '{"fault":3,"from":1}', /"fault" to be a string, got 3/],
    ["a fault without a start time", '{"fault":"cut"}', /expected a field "from", got none/],
    [
      "a fault whose start time is text",
      '{"fault":"cut","from":"1"}',
      /"from" to be a whole number of nano/,
    ],
    [
      "a fault that ends before it begins",
      '{"fault":"cut","from":5,"until":4}',
      /expected "until" at or after "from", got 4 before 5/,
    ],
    [
      "a fault whose nodes are not a list",
      '{"fault":"cut","nodes":1,"from":1}',
      /"nodes" to be a list of .*got 1/,
    ],
    [
      "a fault with a node id that is text",
      '{"fault":"cut","nodes":[1,"two"],"from":1}',
      /"nodes" to be a list of whole numbers, got "two"/,
    ],
  ];
  const fine = put.replace('"client":1', '"client":9');

  test.each(bad)(
    "parseHistory rejects %s with the line number and the reason",
    (_, line, reason) => {
      expect(() => parseHistory(`\n${fine}\n${line}\n`)).toThrow(HistoryError);
      expect(() => parseHistory(`\n${fine}\n${line}\n`)).toThrow(/^line 3: /);
      expect(() => parseHistory(`\n${fine}\n${line}\n`)).toThrow(reason);
    },
  );
});

test("overlapping operations of one client are accepted", () => {
  const early = put.replace('"call":10,"return":20', '"call":4,"return":11');
  expect(parseHistory(`${put}\n${early}\n`).history).toHaveLength(2);
});

// Round trip through formatHistory and parseHistory

const text = fc.string({ unit: "binary", maxLength: 5 });
test("parseHistory restores the operations and faults that formatHistory wrote", async () => {
  const operations = fc.array(
    fc.record({ action: arbitraryAction(text, text), call: fc.nat(), length: fc.nat() }),
  );
  await fc.assert(
    fc.property(operations, (samples) => {
      const history = samples.map(({ action, call, length }, client) =>
        okOperation(client, call, call + length, action),
      );
      const faults = samples.map(({ call, length }, at): FaultBand => {
        return { label: `${at}`, from: call, to: at % 3 === 0 ? null : call + length };
      });
      const parsed = parseHistory(formatHistory(history, faults));
      expect([parsed.history, parsed.faults]).toEqual([history, faults]);
    }),
    { numRuns: 300 },
  );
});
