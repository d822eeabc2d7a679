/**
 * Tests that each feed line is accurate at its own timestamp and identifies log entries
 * unambiguously.
 */
import { createFold, type ObservationBody } from "@raftarium/observer";
import { expect, test } from "vitest";
import { formatReplicaCount } from "./index.ts";
import {
  appended,
  committed,
  configured,
  cut,
  durable,
  entries,
  entry,
  health,
  killed,
  links,
  createObservationStamper,
} from "@raftarium/observer/testing";
import { becameRole, createFeedFixture, writeRequestStarted } from "./testing/feed.ts";

const write = (index: number, term: number) => appended(entry(index, term));
const proposed = (requestId: string, index: number, term: number): ObservationBody => ({
  kind: "request-proposed",
  requestId,
  index,
  term,
});

test("the event feed adds a separate line for a node that stores an entry after the entry was committed", () => {
  const { emit, texts, lines } = createFeedFixture({ role: "leader", leaderId: 1 });
  for (const nodeId of [1, 2, 3]) {
    emit(nodeId, write(1, 1));
    emit(nodeId, durable(1));
  }
  const then = lines()[0];
  emit(1, committed(1));
  emit(4, write(1, 1));
  emit(4, durable(1));
  expect(texts()).toEqual([
    "Node 4 stored index 1",
    "Node 1 committed index 1: on 3 of 5 disks",
    "Nodes 1, 2 and 3 stored index 1",
  ]);
  expect(lines()[2]).toBe(then);
});

test("two different entries at one index get two feed lines, and the second names its term", () => {
  const { emit, texts } = createFeedFixture({ lastIndex: 6, durableIndex: 6 });
  emit(1, write(7, 1));
  emit(1, durable(7));
  for (const nodeId of [3, 4]) {
    emit(nodeId, write(7, 2));
    emit(nodeId, durable(7));
  }
  expect(texts()).toEqual(["Nodes 3 and 4 stored index 7 of term 2", "Node 1 stored index 7"]);
});

test("feed lines distinguish a truncated entry from its replacement, even after the truncation", () => {
  const { emit, texts } = createFeedFixture({ lastIndex: 3, durableIndex: 3 });
  emit(1, write(4, 1));
  emit(1, durable(4));
  emit(3, write(4, 2));
  emit(3, write(5, 2));
  emit(3, durable(5));
  emit(1, { kind: "log-truncated", fromIndex: 4 });
  for (const nodeId of [1, 2]) {
    emit(nodeId, write(4, 2));
    emit(nodeId, durable(4));
  }
  emit(2, write(5, 2));
  emit(2, write(6, 3));
  emit(2, durable(6));
  emit(2, write(7, 3));
  emit(2, durable(7));
  expect(texts()).toEqual([
    "Node 2 stored index 7",
    "Node 2 stored indexes 5 to 6",
    "Nodes 1 and 2 stored index 4 of term 2",
    "Node 1 truncated index 4 of term 1, never committed",
    "Node 3 stored indexes 4 to 5 of term 2",
    "Node 1 stored index 4",
  ]);
});

test("a feed line about entries of several terms names only the term of the last entry", () => {
  const { emit, texts } = createFeedFixture({ lastIndex: 3, durableIndex: 3 });
  emit(1, write(4, 1));
  emit(1, write(5, 1));
  emit(2, write(4, 1));
  emit(2, write(5, 2));
  emit(2, durable(5));
  expect(texts()).toEqual(["Node 2 stored indexes 4 to 5, the last of term 2"]);
});

test("the feed explains why a request is proposed again after its entry was overwritten", () => {
  const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
  emit(1, writeRequestStarted("a", "x", "1"));
  emit(1, proposed("a", 7, 1));
  emit(1, becameRole("follower", 2, { kind: "heard-leader", leaderId: 3 }, { leaderId: 3 }));
  emit(1, { kind: "request-forwarded", requestId: "a", leaderId: 3 });
  emit(3, proposed("a", 9, 2));
  expect(texts()).toEqual([
    "Node 3 proposed put x = 1 again, at index 9: the same request's entry at index 7 was " +
      "truncated, and its client still waits. So it may yet take effect, even after later writes",
    "Node 1 stepped down: node 3 leads term 2",
    "A client asked node 1 to put x = 1",
  ]);
});

test("the feed attributes a retried request to the same client", () => {
  const { emit, texts } = createFeedFixture();
  const detail = "etcdserver: request timed out";
  emit(1, writeRequestStarted("a", "x", "1"));
  emit(1, { kind: "request-finished", requestId: "a", outcome: "unknown", detail, durationUs: 1 });
  emit(0, links(cut(1, 2)));
  emit(3, writeRequestStarted("a", "x", "1"));
  expect(texts()[0]).toBe(
    "The same client asked node 3 again to put x = 1: node 1 does not know whether it took " +
      "effect (request timed out)",
  );
});

test("the feed marks a stale read and shows the committed value", () => {
  const { emit, texts } = createFeedFixture();
  const applied = (nodeId: number, appliedIndex: number, value: string | null) =>
    emit(nodeId, { kind: "applied", appliedIndex, rows: [{ key: "x", value }] });
  const read = (requestId: string, serializable: boolean) => {
    const facts = { description: "get x", write: false, serializable, key: "x" };
    emit(5, { kind: "request-started", requestId, ...facts });
    const durationUs = 1000;
    emit(5, { kind: "request-finished", requestId, outcome: "ok", detail: "", durationUs });
    return texts()[0];
  };
  applied(5, 6, "9");
  applied(1, 6, "9");
  expect(read("a", true)).toBe("Node 5 responded to its client after 0.1 ms (1 ms at 0.05×)");
  applied(1, 7, "10");
  expect(read("b", true)).toBe(
    "Node 5 answered get x after 0.1 ms (1 ms at 0.05×): 9, stale: 10 is committed",
  );
  expect(read("c", false)).toBe("Node 5 responded to its client after 0.1 ms (1 ms at 0.05×)");
  applied(1, 8, null);
  expect(read("d", true)).toBe(
    "Node 5 answered get x after 0.1 ms (1 ms at 0.05×): 9, stale: its deletion is committed",
  );
});

test("nodes share one 'is up' feed line only if no restart is reported between their startups", () => {
  const { emit, texts } = createFeedFixture();
  for (const nodeId of [3, 4]) emit(nodeId, killed);
  emit(3, health("starting", { pid: 903 }));
  emit(3, health("running", { pid: 903 }));
  emit(4, health("starting", { pid: 904 }));
  emit(4, health("running", { pid: 904 }));
  expect(texts().slice(0, 4)).toEqual([
    "Node 4 is up",
    "Node 4 was restarted, as process 904",
    "Node 3 is up",
    "Node 3 was restarted, as process 903",
  ]);
  for (const nodeId of [3, 4]) emit(nodeId, health("starting", { pid: 910 + nodeId }));
  for (const nodeId of [3, 4]) emit(nodeId, health("running", { pid: 910 + nodeId }));
  expect(texts()[0]).toBe("Nodes 3 and 4 are up");
});

test("a message whose send was not observed adds no feed line and does not count as lost", () => {
  const { feed } = createFeedFixture();
  const before = feed.lines();
  const gap: ObservationBody = { kind: "gap", droppedCount: 1 };
  const unseen = { nodeId: 1, incarnation: 1, sequence: 0, timeUs: 9_000_000, body: gap };
  feed.take(unseen);
  expect(feed.lines()).toBe(before);
  const folding = createFold();
  folding.apply(unseen);
  expect(folding.snapshot().lostCount).toBe(0);
});

test("replicas of an entry are counted among the voters of the configuration at its index", () => {
  const folding = createFold();
  const emit = createObservationStamper();
  const apply = (nodeId: number, body: ObservationBody) => folding.apply(emit(nodeId, body));
  const change = (index: number, voters: number[], more: Parameters<typeof configured>[1] = {}) =>
    apply(1, configured(voters, more, index));
  const copies = (index: number) => formatReplicaCount(folding.snapshot(), index, 1);
  for (const nodeId of [1, 2, 3, 4]) {
    apply(nodeId, health("running"));
    apply(nodeId, appended(...entries(1, 4)));
    apply(nodeId, durable(4));
  }
  apply(1, becameRole("leader", 1, { kind: "won", votes: [1, 2] }, { leaderId: 1 }));
  change(1, [1, 2, 3], { learners: [4] });
  expect(copies(1)).toBe("3 of 3");
  apply(1, committed(1));
  change(2, [1, 2, 4, 5], { votersOutgoing: [1, 2, 3] });
  expect(copies(2)).toBe("3 of 4, and 3 of 3");
  apply(1, committed(2));
  change(3, [1, 2, 4, 5]);
  apply(1, committed(4));
  expect([1, 2, 3, 4].map(copies)).toEqual(["3 of 3", "3 of 4, and 3 of 3", "3 of 4", "3 of 4"]);
  // The last configuration change is rolled back, so the previous configuration applies again.
  change(2, [1, 2, 4, 5], { votersOutgoing: [1, 2, 3] });
  expect(copies(4)).toBe("3 of 4, and 3 of 3");
});

test("a follower that installs a snapshot is not said to store the entries that it covers", () => {
  const { emit, texts } = createFeedFixture();
  const transfer = { direction: "receiving", peerId: 1, snapshotIndex: 9, offset: 20 } as const;
  emit(5, { kind: "snapshot-transfer", ...transfer, done: true });
  emit(5, durable(9));
  emit(5, write(10, 1));
  emit(5, durable(10));
  expect(texts()).toEqual(["Node 5 stored index 10"]);
});
