/** Tests LinkGate's faults, speed changes and freezing with fake timers. */
import type { Envelope, Message } from "@raftarium/node";
import { NO_LINK_FAULT, type LinkFault } from "@raftarium/faults";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { SLOW_MOTION_DELAY_MS, type ObservationBody } from "@raftarium/observer";
import { LinkGate, type GateSettings } from "./link-gate.ts";
import { append, envelope, heartbeat, vote } from "@raftarium/node/testing";

/** A nonzero start time, so that no test passes only because the clock starts at 0. */
const START_MS = 5_000_000;

let nowMs = START_MS;
let randomValues: number[] = [];
let gate: LinkGate;
let delivered: Envelope[];
let observed: ObservationBody[];
let observing: boolean;

beforeEach(() => {
  vi.useFakeTimers();
  nowMs = START_MS;
  randomValues = [];
  delivered = [];
  observed = [];
  observing = true;
  gate = new LinkGate({
    nodeId: 2,
    nowUs: () => nowMs * 1000,
    random: () => randomValues.shift() ?? 0.999,
  });
  gate.connect({
    deliver: (arrived) => delivered.push(arrived),
    observer: () => (observing ? (body) => observed.push(body) : null),
  });
});

afterEach(() => {
  gate.close();
  vi.useRealTimers();
});

/** Advances the fake timers and the clock together, one millisecond at a time. */
function advanceTime(ms: number): void {
  for (let left = ms; left > 0; left -= 1) {
    nowMs += Math.min(left, 1);
    vi.advanceTimersByTime(Math.min(left, 1));
  }
}

function configure(fault: Partial<LinkFault> | null, settings: Partial<GateSettings> = {}): void {
  const links = fault === null ? [] : [{ source: 1, target: 2, ...NO_LINK_FAULT, ...fault }];
  gate.configure({ speed: 1, frozen: false, links, ...settings });
}

/** Passes the gate a message that was sent at the current time. */
function arrive(message: Message, overrides: Partial<Envelope> = {}): Envelope {
  const sent = envelope(message, { sentAtUs: nowMs * 1000, ...overrides });
  gate.receive(sent);
  return sent;
}

const sequences = (envelopes: readonly Envelope[]): number[] =>
  envelopes.map(({ sequence }) => sequence);
const kinds = (): string[] => observed.map(({ kind }) => kind);

describe("without a fault", () => {
  test("without faults at speed 1, the gate delivers a message immediately and emits no observation", () => {
    configure(null);
    const sent = arrive(vote());
    expect(delivered).toEqual([sent]);
    expect(observed).toEqual([]);
  });

  test("the link gate delivers nothing before the first configure() call", () => {
    arrive(vote());
    advanceTime(1000);
    expect(delivered).toEqual([]);
    configure(null);
    advanceTime(1);
    expect(delivered).toHaveLength(1);
  });

  test("slow motion adds a delay to every link, measured in cluster time from when the message was sent", () => {
    configure(null, { speed: 0.05 });
    const sentAtUs = nowMs * 1000;
    advanceTime(40);
    arrive(vote(), { sentAtUs });
    const wallMs = SLOW_MOTION_DELAY_MS / 0.05;
    expect(observed).toMatchObject([
      { kind: "message-arriving", sentAtUs, dueAtUs: sentAtUs + wallMs * 1000 },
    ]);
    advanceTime(wallMs - 40 - 1);
    expect(delivered).toEqual([]);
    advanceTime(1);
    expect(delivered).toHaveLength(1);
  });
});

describe("faults", () => {
  test("a cut link drops its messages and does not affect other senders", () => {
    configure({ cut: true });
    const sent = arrive(vote());
    const other = arrive(vote(), { source: 3 });
    expect(delivered).toEqual([other]);
    expect(observed).toMatchObject([
      {
        kind: "message-dropped",
        reason: "cut",
        id: { source: 1, incarnation: 1, sequence: sent.sequence },
        target: 2,
      },
    ]);
  });

  test("the gate ignores a fault on a link to another node", () => {
    const links = [{ source: 1, target: 3, ...NO_LINK_FAULT, cut: true }];
    configure(null, { links });
    arrive(vote());
    expect(delivered).toHaveLength(1);
  });

  test("a link's wall-clock delay is its configured delay divided by the speed", () => {
    configure({ delayMs: 10 }, { speed: 0.5 });
    arrive(vote());
    advanceTime(2 * (10 + SLOW_MOTION_DELAY_MS) - 1);
    expect(delivered).toEqual([]);
    advanceTime(1);
    expect(delivered).toHaveLength(1);
  });

  test("a message that was in flight longer than the link delay is delivered immediately", () => {
    configure({ delayMs: 10 });
    arrive(vote(), { sentAtUs: (nowMs - 11) * 1000 });
    expect(delivered).toHaveLength(1);
  });

  test("without jitter, messages stay in order even if the delay is reduced", () => {
    configure({ delayMs: 50 });
    const first = arrive(append([1]));
    configure({ delayMs: 5 });
    const second = arrive(vote());
    advanceTime(49);
    expect(delivered).toEqual([]);
    advanceTime(1);
    expect(delivered).toEqual([first, second]);
  });

  test("a message dropped by a cut does not delay later messages", () => {
    configure({ delayMs: 5000 });
    arrive(vote());
    configure({ cut: true });
    configure(null);
    arrive(vote());
    expect(delivered).toHaveLength(1);
  });

  test("with jitter, a message can overtake an earlier one", () => {
    randomValues = [0.9, 0.1];
    configure({ delayMs: 10, jitterMs: 100 });
    const first = arrive(append([1]));
    const second = arrive(append([1]));
    advanceTime(20);
    expect(delivered).toEqual([second]);
    advanceTime(80);
    expect(delivered).toEqual([second, first]);
  });

  test("the gate drops messages at the configured drop rate", () => {
    configure({ dropRate: 0.5 });
    randomValues = [0.49, 0.5];
    arrive(vote());
    expect(observed).toMatchObject([{ kind: "message-dropped", reason: "loss" }]);
    arrive(vote());
    expect(delivered).toHaveLength(1);
  });

  test("the gate duplicates messages at the configured duplicate rate", () => {
    configure({ duplicateRate: 0.5 });
    randomValues = [0.49, 0.5];
    const twice = arrive(vote());
    const once = arrive(vote());
    expect(delivered).toEqual([twice, twice, once]);
  });

  test("a fault limited to certain message kinds lets other kinds overtake unaffected", () => {
    configure({ delayMs: 50, messageKinds: ["append"] });
    const slow = arrive(append([1]));
    const fast = arrive(heartbeat());
    expect(delivered).toEqual([fast]);
    advanceTime(50);
    expect(delivered).toEqual([fast, slow]);
    configure({ cut: true, messageKinds: ["vote"] });
    arrive(heartbeat());
    arrive(vote());
    expect(delivered).toHaveLength(3);
    expect(kinds().at(-1)).toBe("message-dropped");
  });

  test("a message in flight is lost when its link is cut, even if the link heals before the message is due", () => {
    configure({ delayMs: 50 });
    arrive(vote());
    advanceTime(10);
    configure({ cut: true });
    expect(kinds()).toEqual(["message-arriving", "message-dropped"]);
    configure(null);
    advanceTime(100);
    expect(delivered).toEqual([]);
  });

  test("a thousand delayed messages arrive in the order of their due times", () => {
    configure({ delayMs: 10, jitterMs: 200 });
    randomValues = Array.from({ length: 1000 }, (_, at) => ((at * 7919) % 1000) / 1000);
    for (let count = 0; count < 1000; count += 1) arrive(vote());
    const due = observed.map((body) => (body.kind === "message-arriving" ? body.dueAtUs : 0));
    const first = delivered.length === 0 ? observed.length : 0;
    expect(first).toBe(1000);
    advanceTime(210);
    const ids = observed.map((body) => (body.kind === "message-arriving" ? body.id.sequence : 0));
    const byDue = ids
      .map((sequence, at) => ({ sequence, due: due[at] ?? 0 }))
      .toSorted((a, b) => a.due - b.due);
    expect(sequences(delivered)).toEqual(byDue.map(({ sequence }) => sequence));
  });
});

describe("speed changes with messages in flight", () => {
  test("after a speed change, the remaining delay elapses at the new speed and the new due time is reported", () => {
    configure({ delayMs: 85 }, { speed: 0.5 });
    arrive(vote());
    advanceTime(100);
    configure({ delayMs: 85 }, { speed: 0.25 });
    expect(observed.at(-1)).toMatchObject({
      kind: "message-arriving",
      dueAtUs: (nowMs + 200) * 1000,
    });
    advanceTime(199);
    expect(delivered).toEqual([]);
    advanceTime(1);
    expect(delivered).toHaveLength(1);
  });
});

test("a message in flight arrives sooner when the speed increases", () => {
  configure({ delayMs: 85 }, { speed: 0.01 });
  arrive(vote());
  advanceTime(5000);
  configure({ delayMs: 85 });
  advanceTime(49);
  expect(delivered).toEqual([]);
  advanceTime(1);
  expect(delivered).toHaveLength(1);
});

describe("freeze", () => {
  const freeze = (fault: Partial<LinkFault> | null = null): void =>
    configure(fault, { frozen: true });

  test("a frozen link gate holds messages, and their remaining delays resume when it is unfrozen", () => {
    configure({ delayMs: 50 });
    const before = arrive(vote());
    advanceTime(20);
    freeze({ delayMs: 50 });
    const during = arrive(vote());
    advanceTime(10_000);
    expect(delivered).toEqual([]);
    expect(gate.heldCount).toBe(2);
    expect(observed).toMatchObject([
      { kind: "message-arriving", dueAtUs: (START_MS + 50) * 1000 },
      { kind: "message-arriving", dueAtUs: 0, id: { sequence: before.sequence } },
      { kind: "message-arriving", dueAtUs: 0, id: { sequence: during.sequence } },
    ]);
    configure({ delayMs: 50 });
    expect(observed.slice(3)).toMatchObject([
      { kind: "message-arriving", dueAtUs: (nowMs + 30) * 1000 },
      { kind: "message-arriving", dueAtUs: (nowMs + 50) * 1000 },
    ]);
    advanceTime(30);
    expect(delivered).toEqual([before]);
    advanceTime(20);
    expect(delivered).toEqual([before, during]);
  });

  test("on a link without delay, messages held while the link gate is frozen are delivered in arrival order", () => {
    freeze();
    const sent = [arrive(vote()), arrive(append([1])), arrive(heartbeat())];
    configure(null);
    const later = arrive(vote());
    advanceTime(1);
    expect(delivered).toEqual([...sent, later]);
  });

  test("a frozen link gate reports each message's remaining delay, which shrinks when cluster time is advanced", () => {
    freeze({ delayMs: 50 });
    arrive(vote());
    advanceTime(10_000);
    gate.pass(20_000);
    expect(observed).toMatchObject([
      { kind: "message-arriving", dueAtUs: 0, leftUs: 50_000 },
      { kind: "message-arriving", dueAtUs: 0, leftUs: 30_000 },
    ]);
    gate.pass(40_000);
    expect(observed.at(-1)).toMatchObject({ leftUs: 0 });
    expect(delivered).toEqual([]);
  });

  test("a message put on hold waits for the next step() call without blocking later messages", () => {
    freeze();
    const [first, second] = [arrive(vote()), arrive(vote())];
    const { source, incarnation, sequence } = first;
    expect(gate.step({ source, incarnation, sequence }, "hold")).toBe(true);
    expect(observed.at(-1)).toMatchObject({ id: { sequence }, dueAtUs: 0 });
    expect(observed.at(-1)).not.toHaveProperty("leftUs");
    configure(null);
    advanceTime(10_000);
    expect(delivered).toEqual([second]);
    expect(gate.step({ source, incarnation, sequence }, "deliver")).toBe(true);
    expect(delivered).toEqual([second, first]);
  });

  test("step() delivers, drops or duplicates a single message held by the link gate", () => {
    freeze();
    const [first, second, third] = [arrive(vote()), arrive(vote()), arrive(vote())];
    const id = ({ source, incarnation, sequence }: Envelope) => ({ source, incarnation, sequence });
    observed = [];
    expect(gate.step(id(second), "deliver")).toBe(true);
    expect(delivered).toEqual([second]);
    expect(gate.step(id(second), "deliver")).toBe(false);
    expect(gate.step(id(first), "drop")).toBe(true);
    expect(observed).toMatchObject([{ kind: "message-dropped", reason: "stepped" }]);
    expect(gate.step(id(third), "duplicate")).toBe(true);
    expect(delivered).toEqual([second, third]);
    expect(gate.heldCount).toBe(1);
    configure(null);
    advanceTime(1);
    expect(delivered).toEqual([second, third, third]);
  });

  test("a copy of a held message stays pending, and outlasts the original", () => {
    freeze();
    const original = arrive(vote());
    gate.step(original, "copy");
    expect([gate.heldCount, delivered]).toEqual([2, []]);
    expect([gate.step(original, "drop"), gate.step(original, "drop")]).toEqual([true, false]);
    configure(null);
    advanceTime(1);
    expect(delivered).toMatchObject([{ message: original.message }]);
  });

  test("cutting a link drops the messages held by a frozen gate", () => {
    freeze();
    arrive(vote());
    freeze({ cut: true });
    expect(gate.heldCount).toBe(0);
    expect(kinds().at(-1)).toBe("message-dropped");
  });
});

test("repeating the same gate configuration has no effect", () => {
  configure({ delayMs: 50 });
  arrive(vote());
  const before = observed.length;
  configure({ delayMs: 50 });
  expect(observed).toHaveLength(before);
  advanceTime(50);
  expect(delivered).toHaveLength(1);
});

test("without an observer, the link gate applies faults but emits no observations", () => {
  observing = false;
  configure({ delayMs: 5 });
  arrive(vote());
  advanceTime(5);
  configure({ cut: true });
  arrive(vote());
  expect(delivered).toHaveLength(1);
  expect(observed).toEqual([]);
});

test("configure rejects a speed of 0", () => {
  expect(() => configure(null, { speed: 0 })).toThrow(
    "cannot set the speed: expected a number above 0, got 0",
  );
});

describe("sites and relayed requests", () => {
  const sites = { groups: [{ nodeIds: [1] }, { nodeIds: [2, 3] }], roundTripMs: 80 };

  test("sites replace the delays of slow motion, and a fault adds to them", () => {
    configure({ delayMs: 10 }, { sites, speed: 0.5, extraDelayMs: 20 });
    arrive(vote());
    arrive(vote(), { source: 3 });
    expect(gate.waiting().map(({ leftUs }) => leftUs)).toEqual([1000, 50_000]);
  });

  test("only Raft's messages pay the delays of slow motion", () => {
    const deliver = vi.fn<() => void>();
    configure(null, { speed: 0.5, extraDelayMs: 20, frozen: true });
    arrive(vote());
    gate.relay("request", 1, deliver);
    expect(gate.waiting()).toMatchObject([{ leftUs: 35_000 }]);
    expect(deliver).toHaveBeenCalledOnce();
  });

  test("a relayed request pays the distance, the delay and the jitter, and waits while time is frozen", () => {
    const [deliver, fault] = [vi.fn<() => void>(), { delayMs: 10, jitterMs: 20 }];
    randomValues = [0.5];
    configure(fault, { sites });
    gate.relay("request", 1, deliver);
    advanceTime(20);
    configure(fault, { sites, frozen: true });
    advanceTime(500);
    expect(gate.delayedEvents(1)).toEqual([{ id: 1, kind: "request", source: 1, leftUs: 40_000 }]);
    configure(fault, { sites, speed: 0.5 });
    advanceTime(79);
    expect(deliver).not.toHaveBeenCalled();
    advanceTime(1);
    expect(deliver).toHaveBeenCalledOnce();
  });
});
