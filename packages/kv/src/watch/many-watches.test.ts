/** Tests that streams with many watches work in bounded steps and keep their guarantees. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createKv } from "../state-machine.ts";
import { runToCompletion, type Steps } from "../steps.ts";
import { WHOLE_STORE_RANGE, apply, del, put, txn } from "../testing/requests.ts";
import type { KvEvent } from "./events.ts";
import { WatchStream, type WatchBudget, type WatchNotice } from "./watch-stream.ts";
import { Watches } from "./watches.ts";

type Response = WatchNotice | { watchId: bigint; events: KvEvent[]; isFragment: boolean };

/** A store with watches, whose incremental tasks run only when the test steps them. */
function createNode() {
  const kv = createKv();
  const tasks: Steps<void>[] = [];
  const watches = new Watches(kv.store, (steps) => void tasks.push(steps));
  const step = (): void => {
    const steps = tasks.shift();
    if (steps?.next().done === false) tasks.push(steps);
  };
  const write = (command: Parameters<typeof apply>[1]): void => {
    apply(kv, command);
    watches.advance();
  };
  const finish = (): void => {
    while (tasks.length > 0) step();
  };
  return { kv, watches, tasks, step, write, finish };
}

type TestNode = ReturnType<typeof createNode>;

class Batch {
  readonly events: KvEvent[] = [];
  length = 0;

  add(event: KvEvent): void {
    this.events.push(event);
    this.length += 32 + ((event.kv ?? event.prevKv)?.value.length ?? 0);
  }
}

/** Opens a stream whose client reads only when the test calls `read`. */
function connect({ watches, finish }: TestNode, budget?: WatchBudget) {
  const responses: Response[] = [];
  const unread: (() => void)[] = [];
  const receive = (response: Response, onConsumed: () => void): void => {
    responses.push(response);
    unread.push(onConsumed);
  };
  const stream = new WatchStream(watches, {
    ...(budget === undefined ? {} : { budget }),
    begin: () => new Batch(),
    send: receive,
    sendEvents: (watchId, { events }, isFragment, onConsumed) =>
      receive({ watchId, events, isFragment }, onConsumed),
  });
  const read = (): void => {
    for (const onConsumed of unread.splice(0)) onConsumed();
  };
  /** Reads until the node has nothing more to send, and returns the responses since the last call. */
  const drain = (): Response[] => {
    do {
      read();
      finish();
    } while (unread.length > 0);
    return responses.splice(0);
  };
  return { stream, responses, read, drain };
}

const prefix = (text: string) => ({ key: bytesOf(`${text}/`), rangeEnd: bytesOf(`${text}0`) });
const times = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const keysOf = (responses: readonly Response[]): string[] =>
  responses.flatMap((each) => ("events" in each ? each.events.map(({ key }) => nameOf(key)) : []));

test("a large put to many watches of one stream is sent one response at a time", () => {
  const node = createNode();
  const { stream, responses, drain } = connect(node);
  for (const _ of times(1000)) stream.create({ key: bytesOf("k") });
  drain();
  node.write(put("k", "v".repeat(1 << 20)));
  stream.requestProgress();
  node.finish();
  expect(responses).toHaveLength(1);
  const all = drain();
  expect(all.pop()).toEqual({ watchId: -1n, revision: 2 });
  expect(new Set(all.map(({ watchId }) => watchId)).size).toBe(1000);
  expect(all).toHaveLength(1000);
});

test("a large delete costs no steps for the watches that it does not match", () => {
  const stepsBeside = (watchCount: number): number => {
    const node = createNode();
    for (const at of times(2000)) node.write(put(`other/${at}`, "v"));
    const { stream, drain } = connect(node);
    for (const at of times(watchCount)) stream.create(prefix(`svc/${at}`));
    drain();
    node.write(del("other/", "other0"));
    let count = 0;
    for (; node.tasks.length > 0; count += 1) node.step();
    expect(drain()).toEqual([]);
    return count;
  };
  expect(stepsBeside(1000)).toBe(stepsBeside(1));
});

test("a put to many streams is sent in steps, and a watch created meanwhile starts after it", () => {
  const node = createNode();
  const clients = times(1000).map(() => connect(node));
  for (const { stream } of clients) stream.create({ key: bytesOf("k") });
  node.write(put("k", "1"));
  const served = clients.filter(({ responses }) => keysOf(responses).length > 0);
  expect(served.length).toBeGreaterThan(0);
  expect(served.length).toBeLessThan(100);
  const [last, late] = [clients.at(-1)!, connect(node)];
  late.stream.create({ key: bytesOf("k") });
  last.stream.requestProgress();
  expect(last.drain().slice(1)).toMatchObject([{ events: [{ revision: 2 }] }, { revision: 2 }]);
  expect(late.drain()).toEqual([{ created: true, watchId: 0n, revision: 2 }]);
});

test("closing a stream sends nothing more, and releases its watches in steps", () => {
  const node = createNode();
  let reserved = 0;
  const { stream, drain } = connect(node, {
    admit: () => true,
    reserve: (bytes) => ((reserved += bytes), null),
    release: (bytes) => void (reserved -= bytes),
  });
  for (const at of times(1000)) stream.create(prefix(`svc/${at}`));
  drain();
  stream.close();
  node.step();
  expect(stream.size).toBeGreaterThan(900);
  node.write(put("svc/999/a", "1"));
  expect([drain(), stream.size, reserved]).toEqual([[], 0, 0]);
});

test("a watch that has lost its permission sends no events, even before its check is due", () => {
  const node = createNode();
  const { stream, responses, drain } = connect(node);
  for (const at of times(1000)) stream.create({ key: bytesOf(`k${at}`) });
  drain();
  stream.cancelDenied(({ key }) => (nameOf(key).endsWith("999") ? "denied" : null));
  node.write(txn({ success: [put("k998", "1"), put("k999", "1")] }));
  expect(keysOf(responses)).toEqual(["k998"]);
  expect(drain().filter((each) => "canceled" in each)).toMatchObject([
    { watchId: 999n, cancelReason: "denied" },
  ]);
});

test("progress notifications wait for a slow client, and then reach every watch", () => {
  const node = createNode();
  const { stream, responses, drain } = connect(node);
  for (const _ of times(500)) stream.create({ key: bytesOf("k"), progressNotify: true });
  drain();
  for (const _ of times(3)) {
    stream.notifyProgress();
    node.finish();
  }
  expect(responses.length).toBeLessThan(100);
  expect(drain().map(({ watchId }) => Number(watchId))).toEqual(times(500));
});

test("no other response separates the fragments of a revision", () => {
  const node = createNode();
  const value = "v".repeat(10_000);
  for (const at of times(4)) {
    node.write(txn({ success: times(100).map((each) => put(`a/${at}/${each}`, value)) }));
  }
  const { stream, responses, read } = connect(node);
  stream.create({ ...prefix("a"), fragment: true, prevKv: true });
  stream.create({ key: bytesOf("b") });
  node.write(del("a/", "a0"));
  while (node.tasks.length > 0) {
    node.step();
    read();
    node.write(put("b", "2"));
  }
  const first = responses.findIndex((each) => "events" in each && each.isFragment);
  expect(responses.slice(first, first + 3)).toMatchObject([
    { watchId: 0n, isFragment: true },
    { watchId: 0n, isFragment: true },
    { watchId: 0n, isFragment: false },
  ]);
});

test("a watch can be canceled while it reads a large revision that has been compacted", () => {
  const node = createNode();
  const keyOf = (at: number): string => `a/${at}`.padEnd(100);
  for (const at of times(3000)) node.write(put(keyOf(at), "v"));
  const { stream, drain } = connect(node);
  stream.create(prefix("a"));
  apply(node.kv, del("a/", "a0"));
  for (const at of times(2000)) apply(node.kv, put("z".repeat(100), `${at}`));
  node.write({ kind: "compact", revision: node.kv.stats().revision });
  // Delivery hands the watch over to the catch-up task, which is left in the middle of the delete.
  runToCompletion(node.tasks.shift()!);
  const catchUp = node.tasks.shift();
  expect(catchUp!.next().done).toBe(false);
  stream.cancel(0n);
  for (const _ of times(100)) node.kv.snapshotBytes();
  runToCompletion(catchUp!);
  expect(drain()).toMatchObject([{ created: true }, { canceled: true }]);
});

const RANGES = [WHOLE_STORE_RANGE, prefix("a"), prefix("b"), { key: bytesOf("a/1") }];
/** A few responses with this value fill a stream. */
const LARGE = "v".repeat(40_000);
const action = fc.oneof(
  fc.record({ do: fc.constant("put"), key: fc.constantFrom("a/1", "a/2", "b/1") }),
  fc.record({ do: fc.constant("fill"), key: fc.constantFrom("a", "b") }),
  fc.record({ do: fc.constant("delete"), key: fc.constantFrom("a", "b") }),
  fc.record({ do: fc.constant("create"), range: fc.nat(3), back: fc.nat(4), count: fc.nat(4) }),
  fc.record({ do: fc.constant("step"), count: fc.nat(20) }),
  fc.record({ do: fc.constantFrom("read", "refuse", "admit", "progress") }),
);

test("under backpressure, every watch gets each event once and in order, before any progress beyond it", async () => {
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 30, size: "max" }), (actions) => {
      const node = createNode();
      const budget = { isRefusing: false, retry: (): void => undefined };
      const { stream, read, drain } = connect(node, {
        admit: (_bytes, retry) => ((budget.retry = retry), !budget.isRefusing),
        reserve: () => null,
        release: () => undefined,
      });
      const admit = (): void => {
        budget.isRefusing = false;
        budget.retry();
      };
      const created: { range: number; from: number }[] = [];
      for (const each of actions) {
        if (each.do === "put") node.write(put(each.key, LARGE));
        else if (each.do === "fill") {
          const puts = (from: number) =>
            times(100).map((at) => put(`${each.key}/${from + at}`, ""));
          for (const from of [0, 100, 200]) node.write(txn({ success: puts(from) }));
        } else if (each.do === "delete") node.write(del(`${each.key}/`, `${each.key}0`));
        else if (each.do === "create") {
          const from = Math.max(1, node.watches.revision + 1 - each.back);
          for (const _ of times(each.count)) {
            stream.create({ ...RANGES[each.range]!, startRevision: from });
            created.push({ range: each.range, from });
          }
        } else if (each.do === "step") for (const _ of times(each.count)) node.step();
        else if (each.do === "read") read();
        else if (each.do === "refuse") budget.isRefusing = true;
        else if (each.do === "admit") admit();
        else stream.requestProgress();
      }
      admit();
      const received = linesByWatch(drain());
      // A watch that reads the whole history on its own is the reference.
      const reference = connect(node);
      for (const range of RANGES) reference.stream.create({ ...range, startRevision: 1 });
      const expected = linesByWatch(reference.drain());
      for (const [id, { range, from }] of created.entries()) {
        const lines = expected[range]!.filter((line) => parseInt(line) >= from);
        expect(received[id]!.join()).toBe(lines.join());
      }
    }),
    { numRuns: 20 },
  );
});

/** Returns the events of each watch as text, and checks them against the progress responses. */
function linesByWatch(responses: readonly Response[]): string[][] {
  const lines: string[][] = [];
  const progress: number[] = [];
  let highest = 0;
  for (const response of responses) {
    const id = Number(response.watchId);
    if ("events" in response) {
      expect(response.events[0]!.revision).toBeGreaterThan(progress[id] ?? 0);
      highest = Math.max(highest, response.events.at(-1)!.revision);
      lines[id]!.push(...response.events.map(({ revision, key }) => `${revision} ${nameOf(key)}`));
    } else if (response.created === true) lines[id] = [];
    else {
      expect(response.revision).toBeGreaterThanOrEqual(highest);
      for (const at of lines.keys()) progress[at] = response.revision;
    }
  }
  return lines;
}
