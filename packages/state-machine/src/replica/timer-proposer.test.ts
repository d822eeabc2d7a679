/** Tests when a leader appends timers at cluster version 4, with a fake node whose entries commit after a delay. */
import { expect, test } from "vitest";
import { CLUSTER_VERSION, type ProposalOutcome } from "@raftarium/node";
import { decodeValue, defineStateMachine, encodeValue } from "../index.ts";
import { readReplicaEntry, timestampedEntry, versionSwitchEntry } from "./entries.ts";
import { INTERVAL_MS } from "./polls.ts";
import { Replica } from "./replica.ts";
import { TimerProposer, type TimerHost } from "./timer-proposer.ts";

type Command =
  | { readonly set: readonly (readonly [key: string, atMs: number, command: Command])[] }
  | { readonly fire: string };

const alarms = defineStateMachine({
  name: "alarms",
  initial: () => [] as string[],
  apply(fired, command: Command, { schedule, timeMs }) {
    if ("fire" in command) fired.push(`${command.fire} at ${timeMs}`);
    else for (const timer of command.set) schedule(...timer);
  },
});

class Rig {
  readonly #machine = alarms.create();
  readonly replica = new Replica(this.#machine, {
    nodeId: 1,
    isDefined: true,
    monotonicMs: () => 0,
  });
  readonly proposer: TimerProposer;
  nowMs = 1000;
  isRefusing = false;
  /** The number of timer entries that were proposed, and the most that were in flight. */
  readonly counts = { proposed: 0, inFlight: 0, inFlightMax: 0 };
  readonly #commitMs: number;
  readonly #tasks = new Set<{ readonly atMs: number; readonly run: () => void }>();
  #index = 1;

  constructor(commitMs = 1) {
    this.#commitMs = commitMs;
    const versions = { clusterVersion: CLUSTER_VERSION.deterministicGlobals, version: 1 };
    this.replica.replicated.apply(versionSwitchEntry(versions, 1, 0), 1);
    const host = {
      replica: this.replica,
      node: { propose: this.#append },
      ports: { clusterMs: () => this.nowMs, after: this.#after },
      wake: () => this.#after(0, this.#step),
    };
    this.proposer = new TimerProposer(host as TimerHost);
  }

  get fired(): string[] {
    return decodeValue(this.#machine.query(new Uint8Array())) as string[];
  }

  propose(command: Command, timeMs = this.nowMs): void {
    this.#append(timestampedEntry(timeMs, encodeValue(command)), () => {
      if (this.proposer.needsStep) this.#after(0, this.#step);
    });
  }

  /** Advances the time. Ticks are rare, so only an alarm can be punctual. */
  run(durationMs: number, everyMs = (): void => {}): void {
    for (let left = durationMs; left > 0; left -= 1) {
      this.nowMs += 1;
      if (this.nowMs % INTERVAL_MS === 0) this.#step();
      for (const task of this.#tasks)
        if (task.atMs <= this.nowMs && this.#tasks.delete(task)) task.run();
      everyMs();
    }
  }

  readonly #step = (): void => this.proposer.step(this.nowMs);

  readonly #after = (delayMs: number, run: () => void): (() => void) => {
    const task = { atMs: this.nowMs + delayMs, run };
    this.#tasks.add(task);
    return () => this.#tasks.delete(task);
  };

  readonly #append = (
    entry: Uint8Array,
    done: (outcome: ProposalOutcome<unknown>) => void,
  ): void => {
    const { counts } = this;
    const count = Number(readReplicaEntry(entry).kind === "timer");
    counts.proposed += count;
    if (this.isRefusing) return done({ kind: "refused", reason: "transferring", leaderId: null });
    counts.inFlightMax = Math.max(counts.inFlightMax, (counts.inFlight += count));
    this.#after(this.#commitMs, () => {
      this.#index += 1;
      const index = this.#index;
      counts.inFlight -= count;
      done({ kind: "applied", index, term: 1, ...this.replica.replicated.apply(entry, index) });
    });
  };
}

const timer = (key: string, atMs: number, fire = key) => [key, atMs, { fire }] as const;

test("each timer is appended at its time, even while earlier ones wait for a distant majority", () => {
  const rig = new Rig(200);
  rig.propose({ set: [timer("never", 1e15), timer("b", 1420), timer("a", 1410)] });
  rig.run(205);
  rig.propose({ set: [timer("first", 1407)] });
  rig.run(5000);
  expect([rig.fired, rig.counts.proposed]).toEqual([
    ["first at 1407", "a at 1410", "b at 1420"],
    3,
  ]);
});

test("a log whose time is ahead of the clock fires the timers that it has passed, and no others", () => {
  const rig = new Rig();
  rig.propose({ set: [timer("passed", 11_000), timer("later", 11_001)] }, 11_000);
  rig.run(5000);
  expect([rig.fired, rig.counts.proposed]).toEqual([["passed at 11000"], 1]);
});

test("a backlog is appended in bounded portions, and few entries miss if timers set earlier ones", () => {
  const rig = new Rig();
  const keys = Array.from({ length: 1000 }, (_, at) => at);
  rig.propose({ set: keys.map((at) => [`${at}`, at, { set: [timer(`${at}`, at + 0.5)] }]) });
  rig.run(4000);
  expect(rig.fired.map((each) => Number.parseInt(each, 10))).toEqual(keys);
  expect(rig.counts.inFlightMax).toBe(256);
  expect(rig.counts.proposed).toBeLessThan(2 * 2000 + 256);
});

test("a timer fires although every proposal replaces its command", () => {
  const rig = new Rig(5);
  rig.run(100, () => {
    if (!rig.proposer.holdsProposals) rig.propose({ set: [timer("flush", 0, `${rig.nowMs}`)] });
  });
  expect(rig.fired.length).toBeGreaterThan(2);
});

test("a refused timer is proposed again after a pause", () => {
  const rig = new Rig();
  rig.propose({ set: [timer("a", 0)] });
  rig.isRefusing = true;
  rig.run(4 * INTERVAL_MS);
  expect(rig.counts.proposed).toBeLessThanOrEqual(4);
  rig.isRefusing = false;
  rig.run(2 * INTERVAL_MS);
  expect(rig.fired).toHaveLength(1);
});
