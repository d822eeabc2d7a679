/** Tests the linearizability checker on handwritten histories and against brute force. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Action, Operation, Outcome, Value } from "./history.ts";
import { isLinearizableByBruteForce } from "./testing/brute-force.ts";
import {
  arbitraryAction,
  get,
  okOperation,
  unansweredOperation,
  put,
} from "./testing/operations.ts";
import { checkLinearizable } from "./check.ts";

const del = (key = "x"): Action => ({ kind: "delete", key });
const cas = (expected: Value, value: string, swapped: boolean | null, key = "x"): Action => ({
  kind: "cas",
  key,
  expected,
  value,
  swapped,
});

describe("linearizable histories", () => {
  test("an empty history and a read of an absent key are linearizable", () => {
    expect(checkLinearizable([]).verdict).toBe("ok");
    expect(checkLinearizable([okOperation(1, 0, 1, get(null))]).verdict).toBe("ok");
  });

  test("a read concurrent with a write may see either value", () => {
    for (const seen of [null, "1"]) {
      const history = [okOperation(1, 0, 10, put("1")), okOperation(2, 5, 6, get(seen))];
      expect(checkLinearizable(history).verdict).toBe("ok");
    }
  });

  test("an operation that returns when another is called is concurrent with it", () => {
    const history = [okOperation(1, 0, 10, put("1")), okOperation(2, 10, 20, get(null))];
    expect(checkLinearizable(history).verdict).toBe("ok");
  });

  test("a write without a response may take effect much later, or never", () => {
    const late = [
      unansweredOperation(1, 0, put("1")),
      okOperation(2, 10, 11, get(null)),
      okOperation(2, 100, 101, get("1")),
    ];
    expect(checkLinearizable(late).verdict).toBe("ok");
    const never = [
      unansweredOperation(1, 0, put("1")),
      okOperation(2, 10, 11, get(null)),
      okOperation(2, 100, 101, get(null)),
    ];
    expect(checkLinearizable(never).verdict).toBe("ok");
  });

  test("a cas of unknown outcome can explain the failed compare of a later cas", () => {
    const history = [
      okOperation(1, 0, 1, put("1")),
      unansweredOperation(2, 2, cas("1", "2", null)),
      okOperation(3, 10, 11, cas("1", "3", false)),
      okOperation(3, 12, 13, get("2")),
    ];
    expect(checkLinearizable(history).verdict).toBe("ok");
  });

  test("a failed compare can be explained by an unobserved write, but not by a later one", () => {
    const refused = [okOperation(1, 0, 1, put("1")), okOperation(2, 10, 12, cas("1", "2", false))];
    const later = [okOperation(3, 15, 16, put("3")), okOperation(4, 11, 20, get("3"))];
    expect(checkLinearizable([...refused, ...later]).verdict).toBe("illegal");
    expect(
      checkLinearizable([unansweredOperation(5, 5, put("4")), ...refused, ...later]).verdict,
    ).toBe("ok");
  });

  test("a transaction's compare may fail because of either of its keys", () => {
    const compare = ["x", "y"].map((key) => ({ key, value: "1" }));
    const history = [
      ...["x", "y"].map((key, at) => okOperation(at, 0, 1, put("1", key))),
      ...["x", "y"].map((key, at) => unansweredOperation(at + 2, 2, put("2", key))),
      okOperation(4, 10, 11, { kind: "txn", compare, writes: [], reads: [], succeeded: false }),
    ];
    for (const key of ["x", "y"]) {
      expect(checkLinearizable([...history, okOperation(5, 12, 13, get("1", key))]).verdict).toBe(
        "ok",
      );
    }
    const both = ["x", "y"].map((key, at) => okOperation(at + 5, 12, 13, get("1", key)));
    expect(checkLinearizable([...history, ...both]).verdict).toBe("illegal");
  });

  test("only the last of a transaction's writes to a key takes effect", () => {
    const check = (...values: Value[]): string => {
      const writes = values.map((value) => ({ key: "x", value }));
      const txn = { kind: "txn", compare: [], writes, reads: [], succeeded: true } as const;
      return checkLinearizable([okOperation(1, 0, 1, txn), okOperation(2, 2, 3, get(null))])
        .verdict;
    };
    expect(check("1", null)).toBe("ok");
    expect(check(null, "1")).toBe("illegal");
  });

  test("a failed write has no effect", () => {
    const failed: Operation = { ...okOperation(1, 0, 1, put("1")), outcome: "fail" };
    expect(checkLinearizable([failed, okOperation(2, 2, 3, get(null))]).verdict).toBe("ok");
    expect(checkLinearizable([failed, okOperation(2, 2, 3, get("1"))])).toMatchObject({
      verdict: "illegal",
      explanation: expect.stringContaining('recorded as failed: client 1 put x = "1"'),
      failedWrite: failed,
    });
    const { sentence } = checkLinearizable([failed, okOperation(2, 2, 3, get("2"))]);
    expect(sentence).toBe('x = "2" was read, but no client wrote it');
  });
});

describe("non-linearizable histories", () => {
  const illegal: readonly [string, readonly Operation[], RegExp, number][] = [
    [
      "a read of a value that was never written",
      [okOperation(1, 0, 1, put("1")), okOperation(2, 2, 3, get("2"))],
      /x = "2" was read, but no client wrote it: client 2 read x = "2" \(from 2 to 3\)/,
      1,
    ],
    [
      "a read of a value that is written only later",
      [okOperation(2, 0, 1, get("1")), okOperation(1, 2, 3, put("1"))],
      /was read before its write was called/,
      2,
    ],
    [
      "a stale read",
      [
        okOperation(1, 0, 1, put("1")),
        okOperation(1, 2, 3, put("2")),
        okOperation(2, 4, 5, get("1")),
      ],
      /x = "1" was read after it had been overwritten/,
      3,
    ],
    [
      "a stale read of a value from a cas, which depends on an earlier write",
      [
        okOperation(1, 0, 1, put("1")),
        okOperation(2, 2, 3, cas("1", "2", true)),
        okOperation(1, 4, 5, put("3")),
        okOperation(3, 6, 7, get("2")),
      ],
      /x = "2" was read after it had been overwritten/,
      4,
    ],
    [
      "two readers that disagree about the order",
      [
        okOperation(1, 0, 10, put("1")),
        okOperation(2, 0, 10, put("2")),
        okOperation(3, 11, 12, get("1")),
        okOperation(4, 13, 14, get("2")),
        okOperation(3, 15, 16, get("1")),
      ],
      /these operations are not linearizable/,
      4,
    ],
    [
      "a lost write of a key that is never deleted",
      [okOperation(1, 0, 1, put("1")), okOperation(2, 2, 3, get(null))],
      /x was read as absent after it had been written: client 1 put/,
      2,
    ],
    [
      "a lost delete",
      [okOperation(1, 0, 1, put("1")), okOperation(1, 2, 3, del()), okOperation(2, 4, 5, get("1"))],
      /x = "1" was read after it had been overwritten|these operations are not linearizable/,
      3,
    ],
    [
      "two successful cas operations from one value",
      [
        okOperation(1, 0, 1, put("1")),
        okOperation(2, 2, 9, cas("1", "2", true)),
        okOperation(3, 2, 9, cas("1", "3", true)),
      ],
      /these operations are not linearizable/,
      3,
    ],
  ];
  test.each(illegal)(
    "%s is illegal and has a minimal window",
    (_title, history, explanation, windowSize) => {
      const noise = [1, 2, 3].flatMap((at) => [
        okOperation(9, at * 10, at * 10 + 1, put(`n${at}`, "y")),
        okOperation(9, at * 10 + 2, at * 10 + 3, get(`n${at}`, "y")),
      ]);
      const result = checkLinearizable([...noise, ...history]);
      expect(result.verdict).toBe("illegal");
      expect(result.explanation).toMatch(explanation);
      expect(result.window).toHaveLength(windowSize);
    },
  );

  test("a transaction that sees half of another transaction's writes is illegal", () => {
    const txn = { kind: "txn", compare: [], writes: [], reads: [], succeeded: true } as const;
    const ones = ["x", "y"].map((key) => ({ key, value: "1" }));
    const both = { ...txn, writes: ones };
    const read = { ...txn, reads: [ones[0]!, { key: "y", value: null }] };
    expect(
      checkLinearizable([okOperation(1, 0, 10, both), okOperation(2, 0, 10, read)]).verdict,
    ).toBe("illegal");
  });

  test("long values are shortened in explanations but keep their distinguishing suffix", () => {
    const [one, other] = [`${"v".repeat(100_000)}1`, `${"v".repeat(100_000)}2`];
    const { sentence } = checkLinearizable([
      okOperation(1, 0, 1, put(one)),
      okOperation(1, 2, 3, put(other)),
      okOperation(2, 4, 5, get(one)),
    ]);
    expect(sentence).toMatch(/^x = "v{32}…v{7}1" was read after/);
  });

  test("a search that exhausts its budget returns the verdict unknown, never ok", () => {
    const history: Operation[] = [];
    for (let at = 0; at < 20; at += 1) {
      history.push(
        okOperation(at, at, 100, put(`${at}`)),
        okOperation(100 + at, 0, 100, get(`${at}`)),
      );
    }
    expect(checkLinearizable(history).verdict).toBe("ok");
    const result = checkLinearizable(history, { budget: 5 });
    expect(result.verdict).toBe("unknown");
    expect(result.explanation).toContain("search stopped");
  });
});

// Comparison with brute force

const anyOutcome = fc.constantFrom<Outcome>("ok", "ok", "ok", "ok", "unknown", "fail");
const anyHistory: fc.Arbitrary<readonly Operation[]> = fc
  .array(
    fc.record({
      action: arbitraryAction(fc.constantFrom("x", "y"), fc.constantFrom("1", "2", "3", "4")),
      outcome: anyOutcome,
      call: fc.integer({ min: 0, max: 12 }),
      length: fc.integer({ min: 0, max: 8 }),
    }),
    { minLength: 1, maxLength: 7 },
  )
  .map((samples) =>
    samples.map(({ action, outcome, call, length }, client) => ({
      client,
      action,
      outcome,
      call,
      return: outcome === "unknown" ? null : call + length,
    })),
  );

test("the checker agrees with brute force on small random histories", async () => {
  let legal = 0;
  let total = 0;
  await fc.assert(
    fc.property(anyHistory, (history) => {
      const expected = isLinearizableByBruteForce(history) ? "ok" : "illegal";
      const result = checkLinearizable(history);
      total += 1;
      if (expected === "ok") legal += 1;
      expect(result.verdict).toBe(expected);
      if (expected === "ok") return;
      // The reported counterexample must be non-linearizable on its own.
      expect(isLinearizableByBruteForce(result.window)).toBe(false);
    }),
    { numRuns: 5000 },
  );
  expect(legal).toBeGreaterThan(total / 10);
  expect(legal).toBeLessThan((total * 9) / 10);
});
