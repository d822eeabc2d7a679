/** Tests that a watch receives exactly the events from its start revision on, however it falls behind. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import { withKnobs } from "@raftarium/knobs";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { encodeCommand } from "../codec/command.ts";
import { createKv } from "../state-machine.ts";
import type { Steps } from "../steps.ts";
import { del, put, txn } from "../testing/requests.ts";
import type { Command } from "../types.ts";
import type { KvEvent } from "./events.ts";
import { WatchStream, type WatchEvents, type WatchNotice } from "./watch-stream.ts";
import { Watches } from "./watches.ts";

const KEYS = ["a", "b", "c"];
const STREAM_COUNT = 2;

interface Received {
  readonly revision: number;
  readonly key: string;
}

interface OpenWatch {
  readonly keys: readonly string[];
  readonly start: number;
  readonly events: Received[];
  /** The revision of the compaction that canceled the watch, or 0. */
  compactRevision: number;
}

class EventList implements WatchEvents {
  readonly events: Received[] = [];
  length = 0;

  add({ revision, key }: KvEvent): void {
    this.length = this.events.push({ revision, key: nameOf(key) });
  }
}

/** A follower with watch streams, and the leader whose log or snapshot it receives. */
class Rig {
  readonly leader = createKv();
  readonly follower = createKv();
  readonly tasks: Steps<void>[] = [];
  readonly watches = new Watches(this.follower.store, (steps) => void this.tasks.push(steps));
  readonly opened: OpenWatch[] = [];
  readonly streams = Array.from({ length: STREAM_COUNT }, () => this.#openStream());
  /** The callbacks of unread responses, and of events that wait for memory. */
  readonly waiting: (() => void)[] = [];
  hasMemory = true;
  readonly #written: Received[] = [];
  readonly #unapplied: Uint8Array[] = [];

  write(command: object): void {
    const bytes = encodeCommand(command as Command);
    const { changes } = this.leader.apply(bytes, 1);
    const { revision } = this.leader.stats();
    for (const { key } of changes) this.#written.push({ revision, key: nameOf(key) });
    this.#unapplied.push(bytes);
  }

  applyLog(): void {
    for (const bytes of this.#unapplied.splice(0)) this.follower.apply(bytes, 1);
    this.follower.snapshotBytes();
    this.watches.advance();
  }

  installSnapshot(): void {
    const restoring = this.follower.restore();
    for (const chunk of this.leader.snapshot()) restoring.write(chunk);
    restoring.end();
    this.#unapplied.length = 0;
    this.watches.advance();
  }

  /** @param distance how far the start is ahead of the follower's next revision */
  open(stream: number, isOneKey: boolean, distance: number): void {
    const start = Math.max(1, this.follower.stats().revision + 1 + distance);
    const id = this.opened.push({
      keys: isOneKey ? ["a"] : KEYS,
      start,
      events: [],
      compactRevision: 0,
    });
    this.streams[stream]!.create({
      key: bytesOf("a"),
      ...(!isOneKey && { rangeEnd: bytesOf("z") }),
      startRevision: distance === 0 && id % 2 === 0 ? 0 : start,
      watchId: BigInt(id),
      progressNotify: true,
    });
  }

  runTask(): void {
    const steps = this.tasks.shift();
    if (steps?.next().done === false) this.tasks.push(steps);
  }

  read(): void {
    for (const callback of this.waiting.splice(0)) callback();
  }

  expectedEvents({ keys, start }: OpenWatch, through: number): Received[] {
    return this.#written.filter(
      ({ revision, key }) => revision >= start && revision <= through && keys.includes(key),
    );
  }

  #openStream(): WatchStream<EventList> {
    const live = new Set<OpenWatch>();
    const onNotice = ({ watchId, revision, created, compactRevision }: WatchNotice): void => {
      const watch = this.opened[Number(watchId) - 1]!;
      if (created === true) return void live.add(watch);
      if (compactRevision !== undefined) {
        watch.compactRevision = Number(compactRevision);
        return void live.delete(watch);
      }
      // A client resumes after the revision of a progress response.
      for (const each of watchId < 0n ? live : [watch]) {
        expect(revision + 1).toBeGreaterThanOrEqual(each.start);
        const events = each.events.filter((event) => event.revision <= revision);
        expect(events).toEqual(this.expectedEvents(each, revision));
      }
    };
    return new WatchStream(this.watches, {
      budget: {
        admit: (_bytes, retry) => this.hasMemory || this.waiting.push(retry) < 0,
        reserve: () => null,
        release() {},
      },
      begin: () => new EventList(),
      send: (notice, onConsumed) => {
        this.waiting.push(onConsumed);
        onNotice(notice);
      },
      sendEvents: (watchId, { events }, _isFragment, onConsumed) => {
        this.waiting.push(onConsumed);
        this.opened[Number(watchId) - 1]!.events.push(...events);
      },
    });
  }
}

/** The actions by name. Each gets a number from 0 to 11. */
const ACTIONS: Record<string, (rig: Rig, n: number) => void> = {
  put: (rig, n) => rig.write(put(KEYS[n % KEYS.length]!, "")),
  burst(rig, n) {
    for (let count = 0; count <= n % 4; count += 1)
      rig.write(txn({ success: KEYS.map((key) => put(key, "")) }));
  },
  delete: (rig) => rig.write(del("a")),
  compact: (rig, n) =>
    rig.write({ kind: "compact", revision: rig.leader.stats().revision - (n % 4) }),
  apply: (rig) => rig.applyLog(),
  restore: (rig) => rig.installSnapshot(),
  open: (rig, n) => rig.open(n % STREAM_COUNT, n % 3 === 0, (n % 7) - 1),
  "open far": (rig, n) => rig.open(n % STREAM_COUNT, n % 3 === 0, 2 * n - 6),
  step(rig, n) {
    for (let count = 0; count <= n; count += 1) rig.runTask();
  },
  read: (rig) => rig.read(),
  pause: (rig, n) => rig.streams[n % STREAM_COUNT]!.setPaused(n < 4),
  memory: (rig, n) => void (rig.hasMemory = n >= 4),
  progress: (rig, n) =>
    rig.streams[n % STREAM_COUNT]![n < 6 ? "requestProgress" : "notifyProgress"](),
};
const FREQUENT_ACTIONS = ["put", "burst", "apply", "apply", "open", "step", "step", "read"];

/** The low values let a few writes reach each path on which a watch falls behind. */
const knobsArbitrary = fc.record({
  "steps.workUnitsPerStep": fc.constantFrom(10, 400, 8192),
  "watch.roundEvents": fc.constantFrom(1, 4, 128, 128),
  "watch.rangeEventsMax": fc.constantFrom(1, 4, 256),
  "watch.roundMatchesMax": fc.constantFrom(1, 1024),
  "watch.catchUpBatchBytes": fc.constantFrom(40, 4096),
  "watch.batchRevisionsMax": fc.constantFrom(1, 4096),
  "watch.sortedAtOnceMax": fc.constantFrom(1, 256),
  "watch.unreadBytesMax": fc.constantFrom(6000, 100_000),
});

function check(actions: readonly (readonly [string, number])[]): void {
  const rig = new Rig();
  for (const [name, n] of actions) ACTIONS[name]!(rig, n);
  rig.hasMemory = true;
  for (const stream of rig.streams) stream.setPaused(false);
  rig.applyLog();
  while (rig.tasks.length + rig.waiting.length > 0) {
    rig.runTask();
    rig.read();
  }
  for (const watch of rig.opened) {
    const { events, compactRevision, start } = watch;
    const last = events.at(-1)?.revision ?? start - 1;
    expect(events).toEqual(rig.expectedEvents(watch, compactRevision === 0 ? Infinity : last));
    // A client resumes at the compacted revision, which must not take it back.
    if (compactRevision > 0) expect(compactRevision).toBeGreaterThan(last + 1);
  }
}

test("a watch of a past or future revision receives all events from its start on, and no others", async () => {
  const action = fc.tuple(
    fc.constantFrom(...Object.keys(ACTIONS), ...FREQUENT_ACTIONS),
    fc.noBias(fc.nat(11)),
  );
  await fc.assert(
    fc.property(
      knobsArbitrary,
      fc.array(fc.noBias(action), { minLength: 30, maxLength: 80 }),
      (knobs, actions) => withKnobs(knobs, () => check(actions)),
    ),
    { numRuns: 500 },
  );
});
