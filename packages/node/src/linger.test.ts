/** Tests when a leader's next batch waits for the proposals in flight. */
import { expect, test } from "vitest";
import { PendingProposals } from "./pending-proposals.ts";

const nothing = new Uint8Array(0);

/** A leader whose core accepts every proposal. */
class Leader {
  /** The number of proposals in each batch. */
  readonly batches: number[] = [];
  readonly outcomes: string[] = [];
  readonly timers = new Set<() => void>();
  readonly pending: PendingProposals<null>;
  nowUs = 0;
  isSaturated = true;
  #turn: (() => void)[] = [];
  #lastIndex = 0;
  #appliedIndex = 0;

  /** Applies a first entry after `commitUs`, and leaves `inFlight` further ones in flight. */
  constructor({ commitUs = 2000, inFlight = 8, canLinger = true } = {}) {
    const linger = (_delayUs: number, task: () => void) => {
      if (!this.isSaturated) return null;
      const timer = () => task();
      this.timers.add(timer);
      return () => void this.timers.delete(timer);
    };
    const defer = (task: () => void) => void this.#turn.push(task);
    const scheduler = { nowUs: () => this.nowUs, defer, ...(canLinger && { linger }) };
    this.pending = new PendingProposals<null>(scheduler, (input) => {
      if (input.kind !== "propose") throw new Error(`expected a proposal, got ${input.kind}`);
      this.batches.push(input.proposals.length);
      for (const { id } of input.proposals) this.pending.accepted(id, ++this.#lastIndex, 1);
    });
    this.propose(1);
    this.nowUs += commitUs;
    this.applyOne();
    this.propose(inFlight);
    this.batches.length = this.outcomes.length = 0;
  }

  propose(count: number, command = nothing): void {
    for (let at = 0; at < count; at += 1)
      this.pending.add(command, ({ kind }) => this.outcomes.push(kind), undefined);
    this.endTurn();
  }

  applyOne(): void {
    const index = ++this.#appliedIndex;
    this.pending.entryApplied({ index, term: 1, kind: "command", data: nothing }, null);
    this.endTurn();
  }

  timeOut(): void {
    for (const task of Array.from(this.timers)) task();
    this.endTurn();
  }

  endTurn(): void {
    for (const task of this.#turn.splice(0)) task();
  }
}

test("a saturated leader with near peers joins several turns' proposals until few are in flight", () => {
  const leader = new Leader({ inFlight: 9 });
  leader.propose(2);
  leader.propose(3);
  leader.applyOne();
  expect([leader.batches, leader.timers.size]).toEqual([[], 1]);
  leader.applyOne();
  expect([leader.batches, leader.timers.size]).toEqual([[5], 0]);
});

test("each waiting batch is proposed at its timeout, although nothing is applied", () => {
  const leader = new Leader();
  for (const count of [2, 3]) {
    leader.propose(count);
    expect(leader.batches).not.toContain(count);
    leader.timeOut();
  }
  expect(leader.batches).toEqual([2, 3]);
});

test("a waiting batch is proposed once it has 64 KiB", () => {
  const leader = new Leader();
  leader.propose(1, new Uint8Array(64 * 1024 - 1));
  leader.propose(1, new Uint8Array(1));
  expect([leader.batches, leader.timers.size]).toEqual([[2], 0]);
});

test.each([
  ["has fewer than eight proposals in flight", { inFlight: 7 }, {}],
  ["needs 10 ms to commit an entry", { commitUs: 10_000 }, {}],
  ["has committed nothing quickly for a second", {}, { nowUs: 1_002_000 }],
  ["has idle time", {}, { isSaturated: false }],
  ["has a scheduler without linger", { canLinger: false }, {}],
])("a leader does not wait if it %s", (_condition, options, state) => {
  const leader = Object.assign(new Leader(options), state);
  leader.propose(1);
  expect(leader.batches).toEqual([1]);
});

test.each([
  [8000, true],
  [60_000, false],
])("under sustained load with commits of %i µs, waiting is %s", (commitUs, isWaiting) => {
  // The first commit counts as near for only a second.
  const leader = Object.assign(new Leader({ inFlight: 10 }), { isSaturated: false });
  while (leader.nowUs < 2_000_000) {
    leader.nowUs += commitUs / 10;
    leader.propose(1);
    leader.applyOne();
  }
  leader.isSaturated = true;
  leader.propose(1);
  expect(leader.timers.size).toBe(isWaiting ? 1 : 0);
});

test("a batch whose wait ends during backpressure is proposed once the disk has caught up", () => {
  const leader = new Leader();
  leader.propose(1);
  leader.pending.setPaused(true);
  leader.timeOut();
  expect(leader.batches).toEqual([]);
  leader.pending.setPaused(false);
  leader.timeOut();
  expect(leader.batches).toEqual([1]);
});

test("stopping refuses the waiting proposals and cancels their timeout", () => {
  const leader = new Leader();
  leader.propose(2);
  leader.pending.stop();
  expect(leader.outcomes.filter((kind) => kind === "refused")).toHaveLength(2);
  expect([leader.batches, leader.timers.size]).toEqual([[], 0]);
});
