/** Tests `node.commands` on real nodes. The simulator's ledger tests it under faults. */
import { join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import { defineStateMachine } from "@raftarium/state-machine";
import { CommandHistory } from "@raftarium/state-machine/replica";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  expectRaftError,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode, type CommandRecord } from "./index.ts";

type Command = { add: number; delayMs?: number; padding?: string };

const stateMachine = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply(state, { add, delayMs }: Command, context) {
    if (add < 0) throw Object.assign(new RangeError("negative"), { code: "SIGN" });
    if (delayMs === undefined) state.total += add;
    else context.schedule("later", context.timeMs + delayMs, { add });
    return state.total;
  },
  query: (state) => state.total,
});
const multiplied = (factor: number) =>
  defineStateMachine({
    ...stateMachine,
    version: 2,
    previous: stateMachine,
    migrate: ({ total }: { total: number }) => ({ total: factor * total }),
  });

const reload = {};
const settings = { stateMachine, timing: SLOW_HOST_TIMING };
const startAlone = (options = {}) =>
  startNode({ ...singleNodeOptions(), stateMachine, ...options });
const take = async (records: AsyncIterator<CommandRecord>): Promise<CommandRecord> =>
  (await records.next()).value as CommandRecord;
const codeOf = async (records: AsyncIterator<unknown>): Promise<string> =>
  (await expectRaftError(records.next())).code;

test("a feed yields results, rejections, timers and malformed commands, and resumes after each", async () => {
  await using node = await startAlone();
  const records = node.commands({ reload });
  const first = await take(records);
  const origin = { cursor: expect.any(String), index: 0, version: 1 };
  expect(first).toEqual({ kind: "reloaded", ...origin, answer: 0 });
  await Promise.allSettled([{ add: 2 }, { add: -1 }].map((command) => node.propose(command)));
  const { client, close } = connectNodes([node.address]);
  onTestFinished(close);
  await client.propose({ command: Uint8Array.of(123) });
  await node.propose({ add: 3, delayMs: 1 });
  const all: CommandRecord[] = [];
  while (all.length < 5) all.push(await take(records));

  const [cursor, index, timeMs] = [expect.any(String), expect.any(Number), expect.any(Number)];
  const fields = { cursor, index, timeMs, version: 1, timerKey: null };
  const error = { name: "RangeError", message: "negative", code: "SIGN" };
  expect(all).toEqual([
    { ...fields, kind: "applied", command: { add: 2 }, result: 2 },
    { ...fields, kind: "rejected", command: { add: -1 }, error },
    { ...fields, kind: "rejected", command: Uint8Array.of(123), error: expect.anything() },
    { ...fields, kind: "applied", command: { add: 3, delayMs: 1 }, result: 2 },
    { ...fields, kind: "applied", command: { add: 3 }, result: 5, timerKey: "later" },
  ]);
  await node.snapshot();
  for (const [at, { cursor: after }] of [first, ...all.slice(0, -1)].entries())
    expect(await take(node.commands({ after, reload }))).toEqual(all[at]);
  expect(await take(node.commands())).toEqual(all[0]);
});

test("a restart from a snapshot keeps the last cursor, and loses the earlier ones", async () => {
  const options = singleNodeOptions();
  const node = await startAlone(options);
  await node.propose({ add: 1 });
  await node.propose({ add: 2 });
  const records = node.commands();
  const [first, last] = [await take(records), await take(records)];
  await node.snapshot();
  await node.stop();

  await using restarted = await startAlone(options);
  await restarted.propose({ add: 4 });
  expect(await take(restarted.commands({ after: last.cursor }))).toMatchObject({ result: 7 });
  expect(await codeOf(restarted.commands({ after: first.cursor }))).toBe("compacted");
  expect(await take(restarted.commands({ after: first.cursor, reload }))).toMatchObject({
    answer: 7,
  });
});

test("a cursor is gone in another cluster with the same commands, and after a restore", async () => {
  const options = singleNodeOptions();
  await using node = await startAlone(options);
  await using other = await startAlone();
  for (const each of [node, other, node, other]) await each.propose({ add: 1 });
  const { cursor: after, index } = await take(node.commands({ reload }));
  expect((await take(other.commands({ reload }))).index).toBe(index);
  expect(await codeOf(other.commands({ after }))).toBe("compacted");

  const restoreFrom = join(singleNodeOptions().dataDir, "backup.db");
  await node.backup(restoreFrom);
  await using restored = await startAlone({ restoreFrom });
  expect(await codeOf(restored.commands({ after }))).toBe("compacted");
  const records = restored.commands({ after, reload });
  expect(await take(records)).toMatchObject({ answer: 2 });
  await restored.propose({ add: 1 });
  expect(await take(records)).toMatchObject({ result: 3 });
});

test("the cursor of a cluster without commands is valid at all its nodes, and nowhere else", async () => {
  await using cluster = await startCluster({ ...settings, nodes: 2 });
  await using other = await startAlone();
  const { cursor: after } = await take(cluster.node(1).commands({ reload }));
  expect(await codeOf(other.commands({ after }))).toBe("compacted");
  await Promise.all([cluster.node(1), other].map((node) => node.propose({ add: 1 })));
  expect(await take(cluster.node(2).commands({ after }))).toMatchObject({ result: 1 });
  expect(await codeOf(other.commands({ after }))).toBe("compacted");
  expect(await codeOf(other.commands({ after: "0-0" }))).toBe("compacted");
});

test("a repair from a source ends the feeds of that node, and invalidates the last cursor on all", async () => {
  await using cluster = await startCluster({ ...settings, nodes: 2 });
  await cluster.node(1).propose({ add: 1 });
  const records = cluster.node(1).commands();
  const { cursor: after } = await take(records);
  await cluster.node(2).repair({ from: 1 });
  expect(await codeOf(records)).toBe("compacted");
  for (const node of cluster.nodes)
    expect(await codeOf(node.commands({ after }))).toBe("compacted");
});

test("a migration causes a reload, and a node whose migration differs never yields its answer", async () => {
  await using cluster = await startCluster(settings);
  await cluster.node(1).propose({ add: 1 });
  const { cursor: after } = await take(cluster.node(1).commands());
  using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await cluster.restart(3, { stateMachine: multiplied(7) });
  await cluster.restart(1, { stateMachine: multiplied(100) });
  const [right, wrong] = [1, 3].map((id) => cluster.node(id).commands({ after, reload }));
  const outcomes = Promise.all([take(right!), codeOf(wrong!)]);
  await cluster.restart(2, { stateMachine: multiplied(100) });
  expect(await outcomes).toMatchObject([{ kind: "reloaded", version: 2, answer: 100 }, "diverged"]);

  await cluster.node(1).propose({ add: 1 });
  expect(await take(cluster.node(2).commands({ after }))).toMatchObject({
    version: 2,
    result: 101,
  });
});

const LARGE_TEXT = "x".repeat(10_000);

/** While the clock is paused, the feeds never use up their time in a turn. */
const stopClock = () => vi.spyOn(performance, "now").mockReturnValue(performance.now());

/** Starts a node whose commands return themselves, and whose query counts its runs. */
async function startEcho(rowCount = 1) {
  const query = vi.fn((_state: object, _name?: string) =>
    Array.from({ length: rowCount }, (_item, id) => ({ id })),
  );
  const apply = (_state: object, command: { text: string }) => command;
  const echo = defineStateMachine({ name: "echo", initial: () => ({}), apply, query });
  const node = await startNode({ ...singleNodeOptions(), stateMachine: echo });
  onTestFinished(() => node.stop());
  return { node, query };
}

test("a consumer reads many pages in one turn of the event loop", async () => {
  const { node } = await startEcho();
  const pageCount = 20;
  for (let count = 0; count <= pageCount; count += 1) await node.propose({ text: LARGE_TEXT });
  const records = node.commands();
  await take(records);
  using _ = stopClock();
  const onNextTurn = vi.fn();
  setImmediate(() => setImmediate(onNextTurn));
  for (let count = 0; count < pageCount; count += 1) await take(records);
  expect(onNextTurn).not.toHaveBeenCalled();
});

test("consumers share a large command, and only those that read it decode it", async () => {
  const { node } = await startEcho();
  await node.propose({ text: LARGE_TEXT });
  using readAfter = vi.spyOn(CommandHistory.prototype, "readAfter");
  using parse = vi.spyOn(JSON, "parse");
  const countDecodings = () =>
    parse.mock.calls.filter(([text]) => text.includes(LARGE_TEXT)).length;
  const records = await Promise.all([1, 2, 3].map(() => take(node.commands())));
  const pages = readAfter.mock.results.map(({ value }) => value as { commands: object[] });
  expect(new Set(pages.flatMap(({ commands }) => commands)).size).toBe(1);
  expect(countDecodings()).toBe(0);
  expect(records[0]).toHaveProperty("command.text", LARGE_TEXT);
  expect(countDecodings()).toBe(1);
});

test.for(["x", LARGE_TEXT].map((text) => [text.length, text] as const))(
  "a record with %i characters can be copied and changed, unnoticed by other consumers",
  async ([, text]) => {
    const { node } = await startEcho();
    await node.propose({ text });
    type Echoed = { command: { text: string }; result: unknown };
    const read = async () => (await take(node.commands())) as object as Echoed;
    const [changed, ...others] = await Promise.all([read(), read(), read(), read()]);
    changed.command.text = "changed";
    changed.result = 7;
    expect(changed).toMatchObject({ command: { text: "changed" }, result: 7 });
    const copies = [
      { ...others[0] },
      structuredClone(others[1]),
      JSON.parse(JSON.stringify(others[2])),
    ];
    for (const copy of copies)
      expect(copy).toStrictEqual({ ...changed, command: { text }, result: { text } });
  },
);

test("concurrent reloads run their query once, beside another large query, and get their own copies", async () => {
  const { node, query } = await startEcho(20_000);
  await node.propose({ text: "" });
  using clock = stopClock();
  const answerRows = query.getMockImplementation()!;
  const started = new Promise<void>((resolve) =>
    query.mockImplementationOnce((state) => (clock.mockRestore(), resolve(), answerRows(state))),
  );
  const [other, ...records] = await Promise.all([
    started.then(() => node.query("other")),
    ...[1, 2, 3].map(() => take(node.commands({ reload: { query: "rows" } }))),
  ]);
  // A query that has to wait for a large answer is discarded, and runs again.
  expect(query.mock.calls.map(([, name]) => name)).toEqual(["rows", "other"]);
  const answers = records.map((record) => (record as { answer: object[] }).answer);
  expect(answers.map(({ length }) => length)).toEqual([other.length, other.length, other.length]);
  expect(new Set(answers.map(([row]) => row)).size).toBe(3);
});

const SMALL_HISTORY = { limits: { historyBytesMax: 8000 } };

/** Adds 3 to the total, with more bytes than `SMALL_HISTORY` retains. */
async function overflow(node: Awaited<ReturnType<typeof startAlone>>): Promise<void> {
  for (let count = 0; count < 3; count += 1)
    await node.propose({ add: 1, padding: "x".repeat(1500) });
}

test("a slow consumer loses its position, and one that never catches up gets an error", async () => {
  await using node = await startAlone(SMALL_HISTORY);
  await node.propose({ add: 0 });
  const [plain, reloading] = [node.commands(), node.commands({ reload })];
  await take(plain);
  for (const answer of [0, 3, 6]) {
    expect(await take(reloading)).toMatchObject({ kind: "reloaded", answer });
    await overflow(node);
  }
  expect(await codeOf(plain)).toBe("compacted");
  await expect(reloading.next()).rejects.toThrow("expected to catch up after a reload");
});

test("a consumer that catches up after each reload may fall behind any number of times", async () => {
  await using node = await startAlone(SMALL_HISTORY);
  await node.propose({ add: 0 });
  const records = node.commands({ reload });
  for (const answer of [0, 4, 8, 12, 16]) {
    expect(await take(records)).toMatchObject({ kind: "reloaded", answer });
    await node.propose({ add: 1 });
    expect(await take(records)).toMatchObject({ kind: "applied", result: answer + 1 });
    await overflow(node);
  }
});

test("a feed fails at a node that is cut off or removed, and its cursor resumes elsewhere", async () => {
  const timing = { requestTimeoutMs: 500, electionTimeoutMinMs: 4000, electionTimeoutMaxMs: 4500 };
  await using cluster = await startCluster({ stateMachine, timing });
  const patient = { timeoutMs: 60_000 };
  const leader = await cluster.leader(patient);
  const [cut, other] = cluster.nodes.filter((node) => node !== leader);
  await leader.propose({ add: 1 }, patient);
  const [records, idle] = [cut!.commands(), other!.commands()];
  const { cursor: after } = await take(records);
  await take(idle);
  const waiting = take(idle);
  cluster.partition([cut!]);
  expect(await codeOf(records)).toBe("no-leader");

  await leader.propose({ add: 1 }, patient);
  expect(await waiting).toMatchObject({ result: 2 });
  expect(await take(leader.commands({ after }))).toEqual(await waiting);
  cluster.heal();
  // The leader refuses the removal until it has heard from the other remaining voter.
  const isReachable = () => leader.status().followers.find(({ id }) => id === cut!.id)?.isReachable;
  await expect.poll(isReachable, EXPECT_POLL_OPTIONS).toBe(true);
  await leader.removeMember(other!.id, patient);
  await expect.poll(() => other!.status().exclusion, EXPECT_POLL_OPTIONS).not.toBeNull();
  expect(await codeOf(idle)).toBe("refused");
});

test("a waiting feed ends with its signal, its loop and its node", async () => {
  await using node = await startAlone();
  const controller = new AbortController();
  const feeds = [controller.signal, undefined, undefined].map((signal) =>
    node.commands({ reload, signal }),
  );
  await Promise.all(feeds.map(take));
  const [aborted, returned, stopped] = [codeOf(feeds[0]!), feeds[1]!.next(), codeOf(feeds[2]!)];
  await node.query();
  controller.abort();
  await feeds[1]!.return!();
  expect([await aborted, await returned]).toEqual(["aborted", { done: true, value: undefined }]);
  await node.stop();
  expect([await stopped, await codeOf(node.commands())]).toEqual(["stopped", "stopped"]);
});

test("invalid options are refused, but a malformed cursor only causes a reload", async () => {
  await using node = await startAlone();
  for (const after of [7, "7", ""])
    expect(() => node.commands({ after } as never)).toThrow(
      "expected after to be a record's cursor",
    );
  for (const given of [true, "rows", null, { type: "rows" }])
    expect(() => node.commands({ reload: given } as never)).toThrow(
      "expected reload to be { query }",
    );
  expect(() => node.commands({ cursor: "1-1" } as never)).toThrow(
    'expected only the options { after, reload, signal }, got "cursor"',
  );
  expect(await take(node.commands({ after: "7", reload }))).toMatchObject({ kind: "reloaded" });
  await using store = await startAlone({ stateMachine: "kv" });
  expect(() => store.commands()).toThrow("expected the result of defineStateMachine");
});
