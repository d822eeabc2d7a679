/**
 * Tests that applied entries are matched to proposals by both index and term (paper, section 8).
 */
import type { Entry, Input } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import type { ProposalOutcome } from "./api.ts";
import { PendingProposals } from "./pending-proposals.ts";

const nothing = new Uint8Array(0);

function entryOf(index: number, term: number): Entry {
  return { index, term, kind: "command", data: nothing };
}

class Harness {
  readonly inputs: Input[] = [];
  /** The outcome that each caller received. A second outcome for a caller fails the test. */
  readonly outcomes = new Map<string, ProposalOutcome<string>>();
  readonly pending: PendingProposals<string>;
  #turn: (() => void)[] = [];
  #ids = 0;

  constructor() {
    const defer = (task: () => void): void => void this.#turn.push(task);
    this.pending = new PendingProposals<string>({ nowUs: () => 0, defer }, (input) => {
      this.inputs.push(input);
    });
  }

  /** Proposes a command and returns its request id. */
  propose(caller: string): number {
    this.pending.add(nothing, (outcome) => this.#recordOutcome(caller, outcome), undefined);
    this.#ids += 1;
    return this.#ids;
  }

  endTurn(): void {
    const tasks = this.#turn;
    this.#turn = [];
    for (const task of tasks) task();
  }

  #recordOutcome(caller: string, outcome: ProposalOutcome<string>): void {
    expect(this.outcomes.has(caller), `${caller} received two outcomes`).toBe(false);
    this.outcomes.set(caller, outcome);
  }
}

describe("§8 a client receives the outcome of its own command", () => {
  test("a proposal is superseded if the entry applied at its index has a different term", () => {
    const harness = new Harness();
    harness.pending.accepted(harness.propose("mine"), 7, 2);
    harness.pending.accepted(harness.propose("next"), 8, 4);
    harness.pending.entryApplied(entryOf(7, 3), "another's result");
    harness.pending.entryApplied(entryOf(8, 4), "my result");
    expect([...harness.outcomes]).toEqual([
      ["mine", { kind: "superseded", leaderId: null }],
      ["next", { kind: "applied", index: 8, term: 4, result: "my result" }],
    ]);
  });

  test("§5.4 committing an entry of a later term supersedes all pending proposals of earlier terms", () => {
    const harness = new Harness();
    for (const index of [7, 8, 9]) harness.pending.accepted(harness.propose(`${index}`), index, 2);
    harness.pending.accepted(harness.propose("of a later term"), 10, 4);
    harness.pending.entryApplied(entryOf(6, 2), undefined);
    expect(harness.outcomes.size).toBe(0);
    harness.pending.entryApplied(entryOf(7, 3), undefined);
    const lost = { kind: "superseded", leaderId: null };
    expect(Object.fromEntries(harness.outcomes)).toEqual({ 7: lost, 8: lost, 9: lost });
  });

  test("a snapshot of a later term supersedes pending proposals after its last index", () => {
    const harness = new Harness();
    for (const index of [5, 6, 7]) harness.pending.accepted(harness.propose(`${index}`), index, 2);
    harness.pending.restored(5, 3);
    expect([...harness.outcomes.values()].map(({ kind }) => kind)).toEqual([
      "unknown",
      "superseded",
      "superseded",
    ]);
  });

  test("two proposals at the same index in different terms each receive their own outcome", () => {
    const harness = new Harness();
    harness.pending.accepted(harness.propose("first"), 7, 2);
    harness.pending.accepted(harness.propose("second"), 7, 4);
    expect([...harness.outcomes]).toEqual([["first", { kind: "unknown", leaderId: null }]]);
    harness.pending.entryApplied(entryOf(7, 4), "of the second");
    expect(harness.outcomes.get("second")).toMatchObject({ result: "of the second", term: 4 });
  });

  test("proposals at indexes that a restored snapshot covers get the outcome unknown, and later ones are still applied", () => {
    const harness = new Harness();
    for (const index of [5, 6, 7]) harness.pending.accepted(harness.propose(`${index}`), index, 2);
    harness.pending.restored(6, 2);
    harness.pending.entryApplied(entryOf(7, 2), "result");
    expect([...harness.outcomes.values()].map(({ kind }) => kind)).toEqual([
      "unknown",
      "unknown",
      "applied",
    ]);
  });

  test("a rejected proposal reports the reason and the leader, and stop() ends the remaining proposals", () => {
    const harness = new Harness();
    const [refused, taken] = [harness.propose("refused"), harness.propose("taken")];
    harness.propose("asked");
    harness.pending.refused(refused, "overloaded", 3);
    harness.pending.accepted(taken, 9, 2);
    harness.pending.stop();
    expect(Object.fromEntries(harness.outcomes)).toEqual({
      refused: { kind: "refused", reason: "overloaded", leaderId: 3 },
      taken: { kind: "unknown", leaderId: null },
      asked: { kind: "refused", reason: "not-leader", leaderId: null },
    });
  });

  test("proposals from one event loop turn reach the core in one batch", () => {
    const harness = new Harness();
    for (const caller of ["a", "b", "c"]) harness.propose(caller);
    expect(harness.inputs).toEqual([]);
    harness.endTurn();
    expect(harness.inputs).toMatchObject([
      { kind: "propose", proposals: [{ id: 1 }, { id: 2 }, { id: 3 }] },
    ]);
  });
});
