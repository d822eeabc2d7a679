/** Tests how ObservationHub batches, samples and drops observations. */
import { BLANK_SUMMARY, type Observation, type ObservationBody } from "@raftarium/observer";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ObservationHub, type ObservationSink } from "./observation-hub.ts";

/** A node that only emits observations. */
class FakeNode {
  #observer: ((observation: Observation) => void) | null = null;
  #sequence = 0;

  setObserver(observer: ((observation: Observation) => void) | null): void {
    this.#observer = observer;
  }

  observe(body: ObservationBody): void {
    if (body.kind === "node-view") this.flushObservations();
    this.#sequence += 1;
    const stamp = { nodeId: 1, incarnation: 1, sequence: this.#sequence, timeUs: this.#sequence };
    this.#observer?.({ ...stamp, body });
  }

  batching = false;
  batched = 0;
  readonly batch: ObservationBody[] = [];

  setObservationBatching(on: boolean): void {
    this.batching = on;
  }

  flushObservations(): number {
    for (const body of this.batch.splice(0)) this.observe(body);
    const { batched } = this;
    this.batched = 0;
    return batched;
  }

  // The tests do not inspect the view's content.
  view(): never {
    return { nodeId: 1 } as never;
  }

  get observed(): boolean {
    return this.#observer !== null;
  }
}

class Reader implements ObservationSink {
  readonly received: Observation[] = [];
  accepting = true;

  write(observations: readonly Observation[]): boolean {
    this.received.push(...observations);
    return this.accepting;
  }

  get kinds(): string[] {
    return this.received.map(({ body }) => body.kind);
  }
}

const committed = (commitIndex: number): ObservationBody => ({
  kind: "commit-advanced",
  commitIndex,
});
const truncated = (fromIndex: number): ObservationBody => ({ kind: "log-truncated", fromIndex });
const sent = (sequence: number): ObservationBody => ({
  kind: "message-sent",
  id: { source: 1, incarnation: 1, sequence },
  target: 2,
  message: { ...BLANK_SUMMARY, term: 1, bytes: 8 },
});

let node: FakeNode;
let hub: ObservationHub;

beforeEach(() => {
  vi.useFakeTimers();
  node = new FakeNode();
  hub = new ObservationHub(node, { setObserver() {} });
});

afterEach(() => {
  hub.close();
  vi.useRealTimers();
});

test("the hub observes the node only while it has a subscriber", () => {
  expect(node.observed).toBe(false);
  const subscription = hub.subscribe(new Reader());
  expect(node.observed).toBe(true);
  subscription.close();
  expect(node.observed).toBe(false);
  expect(vi.getTimerCount()).toBe(0);
});

test("an idle hub runs no timer unless the poll callback asks to be called again", () => {
  const poll = vi.fn(() => false);
  hub.pollWhileObserved(poll);
  hub.subscribe(new Reader());
  node.observe(truncated(3));
  vi.advanceTimersByTime(1000);
  expect([poll.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
  poll.mockReturnValue(true);
  hub.schedulePoll();
  vi.advanceTimersByTime(1000);
  expect(poll).toHaveBeenCalledTimes(11);
});

test("a subscriber receives the node's full state and the subsequent observations in one batch", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  node.observe(truncated(3));
  expect(reader.received).toEqual([]);
  vi.advanceTimersByTime(10);
  expect(reader.kinds).toEqual(["node-view", "log-truncated"]);
});

test("the full state that a late subscriber receives is not sent to existing subscribers", () => {
  const [first, second] = [new Reader(), new Reader()];
  hub.subscribe(first);
  hub.subscribe(second);
  node.observe(truncated(3));
  hub.refresh();
  vi.advanceTimersByTime(10);
  for (const reader of [first, second]) {
    expect(reader.kinds).toEqual(["node-view", "log-truncated", "node-view"]);
  }
});

test("each commit is sent before the application of its entry, although a later commit follows at once", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  const bodies = [1, 2].flatMap((index): ObservationBody[] => [
    appended(index),
    committed(index),
    { kind: "applied", appliedIndex: index, rows: [] },
  ]);
  for (const body of bodies) node.observe(body);
  vi.advanceTimersByTime(10);
  expect(reader.received.slice(1).map(({ body }) => body)).toEqual(bodies);
});

test("a subscriber keeps its observations after others have left before and beside it", () => {
  hub.subscribe(new Reader()).close();
  const reader = new Reader();
  hub.subscribe(reader);
  hub.subscribe(new Reader()).close();
  node.observe(truncated(1));
  vi.advanceTimersByTime(10);
  expect(reader.kinds).toEqual(["node-view", "log-truncated"]);
});

test("a slow subscriber receives the number of dropped observations, followed by the node's full state", () => {
  const reader = new Reader();
  const subscription = hub.subscribe(reader);
  reader.accepting = false;
  vi.advanceTimersByTime(10);
  for (let index = 1; index <= 5000; index += 1) node.observe(truncated(index));
  vi.advanceTimersByTime(1000);
  expect(reader.kinds).toEqual(["node-view"]);
  reader.accepting = true;
  subscription.ready();
  vi.advanceTimersByTime(10);
  expect(reader.kinds).toEqual(["node-view", "gap", "node-view"]);
  expect(reader.received[1]?.body).toEqual({ kind: "gap", droppedCount: 5000 });
});

test("message observations beyond the sample are counted instead of sent", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  for (let sequence = 1; sequence <= 1000; sequence += 1) node.observe(sent(sequence));
  vi.advanceTimersByTime(250);
  const received = reader.kinds.filter((kind) => kind === "message-sent").length;
  const omitted = reader.received.find(({ body }) => body.kind === "messages-omitted");
  expect(received).toBeLessThan(1000);
  expect(omitted?.body).toEqual({
    kind: "messages-omitted",
    count: 1000 - received,
    bytes: 8 * (1000 - received),
  });
});

test("omitted observations leave no gap in a subscriber's sequence numbers", () => {
  for (let index = 1; index <= 10; index += 1) node.observe(committed(index));
  const reader = new Reader();
  hub.subscribe(reader);
  for (let index = 1; index <= 1000; index += 1) {
    node.observe(committed(index));
    node.observe(sent(index));
  }
  vi.advanceTimersByTime(110);
  const [first = 0, ...rest] = reader.received.map(({ sequence }) => sequence);
  expect(first).toBeGreaterThan(10);
  expect(rest).toEqual(rest.map((_, at) => first + 1 + at));
});

const appended = (index: number): ObservationBody => ({
  kind: "log-appended",
  entries: [{ index, term: 1, kind: "command", description: "" }],
});

test("the hub enables batching on a busy node and disables it when the load drops", () => {
  hub.subscribe(new Reader());
  for (let index = 1; index <= 30; index += 1) node.observe(appended(index));
  expect(node.batching).toBe(false);
  for (let index = 31; index <= 60; index += 1) node.observe(appended(index));
  expect(node.batching).toBe(true);
  node.batched = 1000;
  vi.advanceTimersByTime(250);
  expect(node.batching).toBe(true);
  // The first measurement window had 1,000 observations. The next one has none, so the node is no
  // longer busy.
  vi.advanceTimersByTime(250);
  expect(node.batching).toBe(false);
});

test("no observation is omitted below the busy threshold", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  for (let sequence = 1; sequence <= 2000; sequence += 1) {
    node.observe(sent(sequence));
    expect(hub.showsRequest(false)).toBe(true);
    vi.advanceTimersByTime(2);
  }
  vi.advanceTimersByTime(200);
  expect(reader.kinds.filter((kind) => kind === "message-sent")).toHaveLength(2000);
  expect(reader.kinds.filter((kind) => kind.endsWith("omitted"))).toEqual([]);
});

test("a busy node reports a sample of its requests and counts the rest", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  let received = 0;
  for (let count = 0; count < 5000; count += 1) {
    if (count % 100 === 0) vi.advanceTimersByTime(10);
    if (hub.showsRequest(false)) {
      received += 1;
      node.observe({ kind: "request-proposed", requestId: `1.1.${count}`, index: count, term: 1 });
    }
  }
  vi.advanceTimersByTime(250);
  expect(received).toBeGreaterThan(5);
  expect(received).toBeLessThan(300);
  let omitted = 0;
  for (const { body } of reader.received) {
    if (body.kind === "requests-omitted") omitted += body.count;
  }
  expect(received + omitted).toBe(5000);
  expect(hub.showsRequest(true)).toBe(true);
});

test("every batch of observations from a busy node reports how many messages were omitted", () => {
  const reader = new Reader();
  hub.subscribe(reader);
  for (let sequence = 1; sequence <= 1000; sequence += 1) node.observe(sent(sequence));
  for (let batch = 0; batch < 4; batch += 1) {
    const before = reader.received.length;
    for (let sequence = 1; sequence < 8; sequence += 1) node.observe(sent(2048 + sequence));
    vi.advanceTimersByTime(80);
    const kinds = reader.received.slice(before).map(({ body }) => body.kind);
    expect(kinds).toContain("messages-omitted");
  }
});

test("requests are neither reported nor counted while the hub has no subscriber", () => {
  expect(hub.showsRequest(false)).toBe(false);
  const reader = new Reader();
  hub.subscribe(reader);
  vi.advanceTimersByTime(500);
  expect(reader.kinds).toEqual(["node-view"]);
});

test("a subscriber that begins or resumes does not take the pending batch from the others", () => {
  const [first, second] = [new Reader(), new Reader()];
  hub.subscribe(first);
  node.batch.push(committed(1));
  second.accepting = false;
  const subscription = hub.subscribe(second);
  vi.advanceTimersByTime(100);
  expect([first.kinds, second.kinds]).toEqual([["node-view", "commit-advanced"], ["node-view"]]);

  for (let count = 1; count <= 5000; count += 1) {
    node.observe(truncated(count));
    if (count % 1000 === 0) vi.advanceTimersByTime(100);
  }
  node.batch.push(committed(2));
  subscription.ready();
  vi.advanceTimersByTime(100);
  expect(first.received.at(-1)?.body).toEqual(committed(2));
  expect(second.kinds).toEqual(["node-view", "gap", "node-view"]);
});
