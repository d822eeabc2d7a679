import { withKnobs } from "@raftarium/knobs";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { runSteps } from "@raftarium/node";
import { AnswerWriter, decodeAnswer } from "./answers.ts";
import { defineStateMachine } from "./define.ts";
import { decodeValue, encodeValue, fromUtf8 } from "../values/encoding.ts";
import { createReplica } from "./defined-replica.ts";

const SHORT_STEPS = { "answers.stepValues": 2 };
const write = (value: unknown): Uint8Array => runSteps(new AnswerWriter().write(value));

test("an answer has the bytes of encodeValue, and the value of decodeValue", async () => {
  const key = fc.constantFrom("a", "1", "é", "$map", "$set", "$object", "$date", "$x", "__proto__");
  const values = fc.anything({
    key,
    maxKeys: 3,
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
  });
  const check = (value: unknown): void => {
    const bytes = encodeValue(value);
    expect(fromUtf8(write(value))).toBe(fromUtf8(bytes));
    expect(runSteps(decodeAnswer(bytes))).toEqual(decodeValue(bytes));
  };
  const checkInShortSteps = (value: unknown): void => withKnobs(SHORT_STEPS, () => check(value));
  await fc.assert(fc.property(values, checkInShortSteps), { numRuns: 500 });
  check([Uint8Array.of(1, 2), undefined, -0]);
});

test("a circular answer is refused", () => {
  const list: unknown[] = [];
  list.push(list);
  expect(() => write(list)).toThrow("at most 200 levels");
});

test("an answer shows the query's own changes, but no command that runs between its steps", () => {
  const initial = () => ({ order: [2, 1], rows: [{ n: 0 }, { n: 0 }], at: new Date(0) });
  const machine = createReplica(
    defineStateMachine({
      name: "rows",
      initial,
      apply(state) {
        for (const row of state.rows) row.n += 1;
        state.rows.push({ n: 9 });
        state.at.setTime(9);
      },
      query(state) {
        state.order.reverse();
        return { order: state.order, state };
      },
    }),
  );
  withKnobs(SHORT_STEPS, () => {
    const steps = machine.queryInSteps!(encodeValue(undefined))!;
    expect(steps.next().done).toBe(false);
    machine.apply(encodeValue(undefined), 1);
    const order = [1, 2];
    expect(decodeValue(runSteps(steps))).toEqual({ order, state: { ...initial(), order } });
  });
});
