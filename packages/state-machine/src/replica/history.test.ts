/** Tests the retention of `CommandHistory`, and which positions it accepts. */
import { loggedCommand } from "@raftarium/node";
import { expect, test } from "vitest";
import { BatchWriter, readBatchPart, toCommandNumber } from "./base/batch-format.ts";
import { CommandHistory, formatCursor, parseCursor } from "./history.ts";
import type { PageCache, PastCommand } from "./history.ts";
import { INITIAL_REPLICA_STATE } from "./base/snapshot-header.ts";

function createHistory(bytesMax: number, seed = 7, commandBytes = 1) {
  const state = { ...INITIAL_REPLICA_STATE, version: 1, seed, timeMs: 1000 };
  const history = new CommandHistory(state);
  history.bytesMax = bytesMax;
  const command = new Uint8Array(commandBytes);
  /** Adds a batch with a result of each size. Null stands for a discarded retry. */
  const add = (...sizes: (number | null)[]): void => {
    const writer = new BatchWriter();
    for (const size of sizes) {
      const result = size === null ? null : new Uint8Array(size);
      writer.add({ bytes: loggedCommand(command, null), result, timerKey: null });
    }
    const header = { term: 1, serial: 1, firstNumber: state.commandNumber, freesSpace: false };
    state.commandNumber = toCommandNumber(state.commandNumber + sizes.length);
    state.commandIndex += 1;
    history.addBatch(state.commandIndex, readBatchPart(writer.finish(header, 1000)[0]!).data);
  };
  const numbersAfter = (after: number): number[] => {
    if (after === history.head.number) return [];
    const { commands, last } = history.readAfter(after);
    return [...commands.map(({ position }) => position.number), ...numbersAfter(last.number)];
  };
  return { history, state, command, add, numbersAfter };
}

test("a reader continues in the middle of a batch, and gets no discarded retry", () => {
  const { history, add, numbersAfter } = createHistory(2 ** 20);
  add(1, 1, null, 1);
  add(20_000);
  add(1);
  const { position } = history.readAfter(0).commands[0]!;
  expect(history.has(parseCursor(formatCursor(position))!)).toBe(true);
  expect(numbersAfter(position.number)).toEqual([2, 4, 5, 6]);
  expect(history.has({ ...history.head, number: 7 })).toBe(false);
});

test.each([0, 4000, 100_000])(
  "a limit of %i bytes keeps exactly the commands after the floor",
  (bytesMax) => {
    const { history, add, numbersAfter } = createHistory(bytesMax);
    const positions = Array.from({ length: 2000 }, () => (add(100), history.head));
    const retained = numbersAfter(history.floor.number);
    expect(retained.length * 100).toBeLessThanOrEqual(bytesMax);
    expect(retained.length * 100).toBeGreaterThanOrEqual(bytesMax / 4);
    expect(
      positions.filter((position) => history.has(position)).map(({ number }) => number),
    ).toEqual([2000 - retained.length, ...retained]);
  },
);

test("a reader gets small pages of a large buffer, from any position", () => {
  const { history, add, numbersAfter } = createHistory(2 ** 25);
  const numbers = Array.from({ length: 400 }, () => (add(100), history.head.number));
  for (const after of [0, ...numbers]) {
    expect(history.readAfter(after).commands.length).toBeLessThan(100);
    expect(numbersAfter(after)).toEqual(numbers.slice(after));
  }
});

test("readers share a complete page, and each gets the commands after its own position", () => {
  const { history, add } = createHistory(2 ** 20);
  add(1);
  add(1, 20_000);
  add(1);
  const pages = new Map<object, readonly PastCommand[]>();
  const cache: PageCache = (page, parse) => pages.get(page) ?? pages.set(page, parse()).get(page)!;
  const [late, early, open] = [2, 0, 3].map((after) => history.readAfter(after, cache).commands);
  const numbers = [early!, late!, open!].map((each) => each.map(({ position }) => position.number));
  expect(numbers).toEqual([[1, 2, 3], [3], [4]]);
  expect(early![2]).toBe(late![0]);
  expect(pages.size).toBe(1);
});

test("a command that a reader holds stays unchanged while later ones replace it", () => {
  const { history, command, add } = createHistory(80_000, 7, 2000);
  add(1);
  const [held] = history.readAfter(0).commands;
  command.fill(1);
  for (let count = 0; count < 200; count += 1) add(1);
  expect(history.floor.number).toBeGreaterThan(1);
  expect(held!.command).toEqual(new Uint8Array(2000));
});

test("a batch above the limit empties the history, and later batches are retained again", () => {
  const { history, add, numbersAfter } = createHistory(8000);
  add(100);
  add(9000);
  expect(history.floor).toEqual(history.head);
  add(100);
  expect([history.floor.number, numbersAfter(2)]).toEqual([2, [3]]);
});

test.for<[string, (history: CommandHistory, index: number) => void]>([
  ["a snapshot", (history, index) => history.reset(index)],
  ["a switch from cluster version 4", (history, index) => history.addSwitch(index, false, true)],
])("after %s, a full history retains as many commands as an unused one", ([, discard]) => {
  const [full, unused] = [200, 0].map((earlierCount) => {
    const { history, state, add, numbersAfter } = createHistory(8000);
    for (let count = 0; count < earlierCount; count += 1) add(100);
    Object.assign(state, { commandNumber: 1000, commandIndex: 1000 });
    discard(history, state.commandIndex);
    return Array.from({ length: 100 }, () => (add(100), numbersAfter(history.floor.number)));
  });
  expect(unused![1]).toEqual([1001, 1002]);
  expect(full).toEqual(unused);
});

test("the last position survives a snapshot of the same state, but neither a repair nor another cluster", () => {
  const { history, state, add } = createHistory(2 ** 20);
  const other = createHistory(2 ** 20, 8);
  add(1);
  other.add(1);
  const { head } = history;
  expect(other.history.has(head)).toBe(false);
  history.reset(state.commandIndex);
  expect(history.has(head)).toBe(true);
  history.reset(state.commandIndex + 1);
  expect(history.has(head)).toBe(false);
});

test("a position before the floor is not retained, even with the floor's stamp", () => {
  const { history, add } = createHistory(0);
  add(1);
  add(1);
  expect(history.has({ ...history.floor, number: history.floor.number - 1 })).toBe(false);
});
