/** Tests of the responses without events that a watch stream sends: creation and progress. */
import { bytesOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { createKv } from "../state-machine.ts";
import { runToCompletion } from "../steps.ts";
import { apply, del, put, txn } from "../testing/requests.ts";
import { WatchStream, type WatchNotice } from "./watch-stream.ts";
import { Watches } from "./watches.ts";

const key = bytesOf("watched");

/** Opens a stream on a store at revision 1. `write` advances the store by one revision. */
function openStream(eventBytes = 0) {
  const machine = createKv();
  const watches = new Watches(machine.store, (steps) => runToCompletion(steps));
  const notices: WatchNotice[] = [];
  const order: string[] = [];
  /** Each function reports that the client has read one response with events. */
  const unread: (() => void)[] = [];
  const stream = new WatchStream(watches, {
    begin: () => ({ length: eventBytes, add: () => undefined }),
    send: (notice) => {
      notices.push(notice);
      order.push(notice.created === true ? "created" : "progress");
    },
    sendEvents(_watchId, _events, _isFragment, onConsumed) {
      order.push("events");
      unread.push(onConsumed);
    },
  });
  const write = (): void => {
    apply(machine, put("other", "1"));
    watches.advance();
  };
  const progress = (): number[] =>
    notices
      .filter(({ created, canceled }) => !created && !canceled)
      .map(({ revision }) => revision);
  return { machine, stream, notices, order, unread, write, progress };
}

test("a progress request is answered once the store reaches the start revision of every watch", () => {
  const { stream, write, progress } = openStream();
  stream.create({ key });
  stream.create({ key, startRevision: 3 });
  stream.requestProgress();
  write();
  expect(progress()).toEqual([]);
  write();
  expect(progress()).toEqual([3]);
  write();
  expect(progress()).toEqual([3]);
});

test("a progress request is answered when the watch that delays it is canceled", () => {
  const { stream, progress } = openStream();
  stream.create({ key });
  stream.create({ key, startRevision: 3, watchId: 7n });
  stream.requestProgress();
  stream.cancel(7n);
  expect(progress()).toEqual([1]);
});

test("after the store jumps many revisions, a delayed progress response follows the events of every watch", () => {
  const { machine, stream, order, write } = openStream();
  stream.create({ key, startRevision: 2 });
  stream.create({ key, startRevision: 2 });
  stream.requestProgress();
  // With this many revisions at once, as after a snapshot, the events arrive in several rounds.
  for (let count = 0; count < 2000; count += 1) apply(machine, put("watched", "1"));
  write();
  expect(order.slice(0, 5)).toEqual(["created", "created", "events", "events", "progress"]);
});

test("a periodic progress notification skips a watch that starts in the future", () => {
  const { stream, write, progress } = openStream();
  stream.create({ key, startRevision: 2, progressNotify: true });
  stream.notifyProgress();
  expect(progress()).toEqual([]);
  write();
  stream.notifyProgress();
  expect(progress()).toEqual([2]);
});

test.each([0, 1, 2, 9])("a watch from revision %i is created at the current revision", (start) => {
  const { stream, notices, write } = openStream();
  write();
  write();
  stream.create({ key, startRevision: start });
  expect(notices).toEqual([{ created: true, watchId: 0n, revision: 3 }]);
});

test("a watch with a negative start revision is canceled as compacted", () => {
  const { stream, notices } = openStream();
  stream.create({ key, startRevision: -1 });
  const cancelReason = "etcdserver: mvcc: required revision has been compacted";
  expect(notices).toEqual([
    { created: true, canceled: true, cancelReason, watchId: -1n, revision: 1 },
  ]);
  expect(stream.size).toBe(0);
});

test("a watch of the empty key follows the smallest key", () => {
  const { machine, stream, order, write } = openStream();
  stream.create({ key: bytesOf("") });
  apply(machine, put("\0", "1"));
  write();
  expect(order).toEqual(["created", "events"]);
});

test("a watch is canceled if a restored snapshot lacks its next events", () => {
  const { machine, stream, notices, write } = openStream();
  stream.create({ key });
  const leader = createKv();
  for (const value of ["1", "2", "3"]) apply(leader, put("watched", value));
  apply(leader, { kind: "compact", revision: 4 });
  const restoring = machine.restore();
  for (const chunk of leader.snapshot()) restoring.write(chunk);
  restoring.end();
  write();
  expect(notices).toMatchObject([{ created: true }, { canceled: true }]);
});

test("a watch cannot start at a compacted revision that wrote one key twice", () => {
  const { machine, stream, notices, write } = openStream();
  const success = [txn({ success: [put("watched", "1")] }), txn({ success: [del("watched")] })];
  apply(machine, txn({ success }));
  apply(machine, { kind: "compact", revision: 2 });
  stream.create({ key, startRevision: 2 });
  write();
  expect(notices).toMatchObject([{ created: true }, { canceled: true }]);
});

test("a permission that is revoked during an earlier permission check cancels its watch", () => {
  const { stream, notices } = openStream();
  stream.create({ key });
  stream.cancelDenied(() => {
    stream.cancelDenied(() => "denied");
    return null;
  });
  expect(notices).toMatchObject([{ created: true }, { cancelReason: "denied" }]);
});

test.each([
  ["starts in the past", 2],
  ["is synced", 0],
])("a paused watch that %s keeps its events through a compaction", (_, startRevision) => {
  const { machine, stream, notices, order, write } = openStream();
  apply(machine, put("watched", "1"));
  stream.setPaused(true);
  stream.create({ key, startRevision });
  apply(machine, put("watched", "2"));
  write();
  apply(machine, put("watched", "3"));
  apply(machine, { kind: "compact", revision: 5 });
  write();
  machine.reclaim();
  expect(order).toEqual(["created"]);
  stream.sent = { count: 0, last: null };
  stream.setPaused(false);
  expect(notices).toHaveLength(1);
  expect(stream.sent.count).toBe(startRevision === 0 ? 2 : 3);
});

/** Resumes a stream whose withheld events are compacted, and need several responses that each fill it. */
function resumeWithBacklog() {
  const opened = openStream(2 ** 20);
  const { machine, stream, write } = opened;
  stream.setPaused(true);
  stream.create({ key });
  for (let count = 0; count < 10; count += 1) {
    apply(machine, put("watched", "v".repeat(100_000)));
    write();
  }
  const compact = (): void => {
    apply(machine, { kind: "compact", revision: machine.stats().revision });
    write();
  };
  compact();
  stream.sent = { count: 0, last: null };
  stream.setPaused(false);
  return { ...opened, compact };
}

test("a resumed watch receives its whole backlog, although the burst fills its client", () => {
  const { stream, notices, unread } = resumeWithBacklog();
  expect(stream.sent!.count).toBeLessThan(10);
  while (unread.length > 0) unread.shift()!();
  expect([stream.sent!.count, notices.length]).toEqual([10, 1]);
});

test("a resumed watch whose client does not read loses its backlog at the next compaction", () => {
  const { notices, unread, compact } = resumeWithBacklog();
  compact();
  unread.shift()!();
  expect(notices.at(-1)).toMatchObject({ canceled: true, compactRevision: 22n });
});

test("a paused stream sends progress notifications for a watch without withheld events", () => {
  const { stream, progress } = openStream();
  stream.setPaused(true);
  stream.create({ key, progressNotify: true });
  stream.notifyProgress();
  expect(progress()).toEqual([1]);
});
