/** Tests ordering, faults and backpressure in the virtual network. */
import { CUT } from "@raftarium/faults";
import type { Envelope } from "@raftarium/node";
import { expect, test } from "vitest";
import { createRng } from "../base/rng.ts";
import { FaultCounts } from "../base/fault-counts.ts";
import { Network, type NetworkRules } from "./network.ts";
import { Timeline } from "../base/timeline.ts";

const CUT_LINK = { ...CUT, source: 1, target: 2 };
const RELIABLE: NetworkRules = {
  latencyUs: (rng) => 100 + rng.tail(1000),
  requestUs: () => 100,
  queues: { messagesMax: 1000, bytesMax: 1 << 20 },
  unreadMax: 1000,
  dropRate: 0,
  duplicateRate: 0,
  reorder: false,
  cutsStopFlying: true,
};

function createNetwork(rules: NetworkRules) {
  const timeline = new Timeline();
  const counts = new FaultCounts();
  const arrived: number[] = [];
  /** Callbacks of the messages that the receiver has not read yet. */
  const unread: (() => void)[] = [];
  let reads = true;
  const network = new Network(rules, {
    timeline,
    rng: createRng(1),
    counts,
    deliver(envelope, taken) {
      arrived.push(envelope.sequence);
      if (reads) taken();
      else unread.push(taken);
      return true;
    },
    observe: null,
    linksChanged: () => undefined,
  });
  const send = (sequence: number, source = 1, target = 2): void => {
    const message = { type: "timeout-now", term: 1 } as const;
    const envelope: Envelope = {
      source,
      target,
      incarnation: 1,
      sequence,
      sentAtUs: timeline.nowUs(),
      message,
    };
    network.send(envelope);
  };
  const run = (untilUs: number): void => {
    while (timeline.step(untilUs));
  };
  /** Pauses or resumes reading by the receiver. */
  const setReading = (isReading: boolean): void => {
    reads = isReading;
    for (const taken of unread.splice(0)) taken();
  };
  return { network, send, run, arrived, counts, setReading };
}

const SEQUENCES = Array.from({ length: 200 }, (_, at) => at + 1);

test("a link delivers messages in order unless reordering is enabled", () => {
  const ordered = createNetwork(RELIABLE);
  for (const sequence of SEQUENCES) ordered.send(sequence);
  ordered.run(1_000_000);
  expect(ordered.arrived).toEqual(SEQUENCES);
  const reordering = createNetwork({ ...RELIABLE, reorder: true });
  for (const sequence of SEQUENCES) reordering.send(sequence);
  reordering.run(1_000_000);
  expect(reordering.arrived).not.toEqual(SEQUENCES);
  expect(reordering.arrived.toSorted((left, right) => left - right)).toEqual(SEQUENCES);
});

test("cutting a link blocks one direction and drops the messages in flight", () => {
  const { network, send, run, arrived } = createNetwork(RELIABLE);
  send(1);
  network.addFaults([CUT_LINK]);
  send(2);
  send(3, 2, 1);
  run(1_000_000);
  expect(arrived).toEqual([3]);
  network.endFaults([CUT_LINK]);
  send(4);
  run(2_000_000);
  expect(arrived).toEqual([3, 4]);
});

test("a cut lets in-flight messages arrive if cutsStopFlying is false", () => {
  const { network, send, run, arrived } = createNetwork({ ...RELIABLE, cutsStopFlying: false });
  send(1);
  network.addFaults([CUT_LINK]);
  send(2);
  run(1_000_000);
  expect(arrived).toEqual([1]);
});

test("overlapping link cuts must each be ended separately, but heal() removes all faults and message loss", () => {
  const { network, send, run, arrived } = createNetwork({ ...RELIABLE, dropRate: 1 });
  const other = { ...CUT_LINK };
  network.addFaults([CUT_LINK]);
  network.addFaults([other]);
  network.endFaults([other]);
  send(1);
  network.heal([1, 2]);
  send(2);
  send(3, 1, 3);
  run(1_000_000);
  expect(arrived).toEqual([2]);
});

test("messages are dropped and duplicated at the configured rates, and counted", () => {
  const { send, run, arrived, counts } = createNetwork({
    ...RELIABLE,
    dropRate: 0.25,
    duplicateRate: 0.5,
  });
  for (const sequence of SEQUENCES) send(sequence);
  run(1_000_000);
  const kinds = Object.fromEntries(counts.entries());
  expect(kinds["message dropped"]).toBeGreaterThan(25);
  expect(kinds["message dropped"]).toBeLessThan(75);
  expect(new Set(arrived).size).toBe(200 - kinds["message dropped"]!);
  expect(arrived.length).toBe(new Set(arrived).size + kinds["message duplicated"]!);
});

test("a stalled reader causes backpressure, and a reconnection starts an empty stream", () => {
  const { network, send, run, arrived, setReading } = createNetwork({ ...RELIABLE, unreadMax: 2 });
  setReading(false);
  for (const sequence of [1, 2, 3]) send(sequence);
  run(1_000_000);
  expect(arrived).toEqual([1, 2]);
  // The receiver restarts, and the messages queued for the old stream are lost.
  network.reconnect(1, 2);
  for (const sequence of [4, 5, 6]) send(sequence);
  run(2_000_000);
  expect(arrived).toEqual([1, 2, 4, 5]);
  setReading(true);
  run(3_000_000);
  expect(arrived).toEqual([1, 2, 4, 5, 6]);
});
