/**
 * A second oracle: a tiny key-value model of its own, run over the committed log. Every answer
 * that a client got is compared with the model's, and with real time: what was answered before an
 * operation began must be in the log before it. Together with the invariants this is
 * linearizability, decided in constant time an operation because the order of the log is known.
 */
import type { Command } from "@raftarium/kv";
import type { Action, KeyValue, Value } from "@raftarium/linearizability";
import { asciiOf } from "../base/text.ts";

/** The machine's answer to a command or a question, reduced to what can be compared. */
export interface Answer {
  readonly revision: number;
  readonly succeeded: boolean;
  readonly values: readonly Value[];
}

export type Write = KeyValue;

interface Leased {
  readonly lease: bigint;
  /** Revisions. */
  readonly create: number;
  readonly mod: number;
}

interface Version {
  readonly index: number;
  readonly value: Value;
}

export class Model {
  appliedIndex = 0;
  readonly #answers: (Answer | null)[] = [null];
  readonly #revisions: number[] = [1];
  readonly #histories = new Map<string, Version[]>();
  #revision = 1;
  /** What each revision wrote. */
  readonly #writes: (readonly Write[])[] = [[], []];
  /** What belongs to a lease. */
  readonly #leased = new Map<string, Leased>();
  readonly #leases = new Set<bigint>();

  /** Carries out the next committed entry; null: a no-op, or no command of a client. */
  apply(action: Action | null): Answer | null {
    this.appliedIndex += 1;
    const answer = action === null ? null : this.#carryOut(action);
    this.#answers.push(answer);
    this.#revisions.push(this.#revision);
    return answer;
  }

  /** The same of a command of those who hold leases. Nobody asks for its answer. */
  applyLeased(command: Command): void {
    this.appliedIndex += 1;
    this.#answers.push(null);
    this.#carryOutLeased(command);
    this.#revisions.push(this.#revision);
  }

  #carryOutLeased(command: Command): void {
    if (command.kind === "lease-grant") this.#leases.add(command.id);
    else if (command.kind === "lease-revoke") this.#endLease(command.id);
    else if (command.kind === "delete-range") this.#changed([deletion(asciiOf(command.key))]);
    else if (command.kind === "put") this.#putLeased(command);
    else if (command.kind === "txn") this.#carryOutLine(command);
  }

  #endLease(id: bigint): void {
    if (!this.#leases.delete(id)) return;
    const keys = [...this.#leased].filter(([, { lease }]) => lease === id).map(([key]) => key);
    this.#changed(keys.toSorted().map(deletion));
  }

  #putLeased({ key, value, lease = 0n }: Extract<Command, { kind: "put" }>): void {
    if (!this.#leases.has(lease)) return;
    const name = asciiOf(key);
    const { create = this.#revision + 1 } = this.#leased.get(name) ?? {};
    this.#changed([{ key: name, value: asciiOf(value) }]);
    this.#leased.set(name, { lease, create, mod: this.#revision });
  }

  /** Of somebody in line: one change at most, by when a key was written. */
  #carryOutLine({ compare, success, failure }: Extract<Command, { kind: "txn" }>): void {
    const [wanted] = compare;
    if (wanted?.target !== "create" && wanted?.target !== "mod") return;
    const found = this.#leased.get(asciiOf(wanted.key))?.[wanted.target] ?? 0;
    const [change] = found === wanted.operand ? success : failure;
    if (change !== undefined && change.kind !== "range") this.#carryOutLeased(change);
  }

  /** What a revision wrote, in order. */
  writtenAt(revision: number): readonly Write[] {
    return this.#writes[revision] ?? [];
  }

  /** What the command at `index` answered; null for what is no client's command. */
  answerAt(index: number): Answer | null {
    return this.#answers[index] ?? null;
  }

  /** The value of `key` once everything up to `index` is carried out. */
  valueAt(key: string, index: number): Value {
    // Most reads are of recent revisions: searches from the end.
    return this.#histories.get(key)?.findLast((version) => version.index <= index)?.value ?? null;
  }

  revisionAt(index: number): number {
    return this.#revisions[index] ?? 0;
  }

  /** The last index at which the store had this revision; if there is none, an earlier one. */
  indexOf(revision: number): number {
    return this.#revisions.findLastIndex((one) => one <= revision);
  }

  /** All keys and values, sorted by key. */
  stateText(): string {
    const keys = [...this.#histories.keys()].filter((key) => this.#current(key) !== null);
    const rows = keys.toSorted().map((key) => `${key}=${this.#current(key)}`);
    return `revision ${this.#revision}: ${rows.join(", ")}`;
  }

  #current(key: string): Value {
    return this.#histories.get(key)?.at(-1)?.value ?? null;
  }

  #write(key: string, value: Value): void {
    const version = { index: this.appliedIndex, value };
    const history = this.#histories.get(key);
    if (history === undefined) this.#histories.set(key, [version]);
    else history.push(version);
  }

  #carryOut(action: Action): Answer {
    switch (action.kind) {
      case "get":
        return this.#answer(true, [this.#current(action.key)]);
      case "put":
        return this.#changed([action]);
      case "delete": {
        const existed = this.#current(action.key) !== null;
        return existed ? this.#changed([{ ...action, value: null }]) : this.#answer(false);
      }
      case "cas": {
        const found = this.#current(action.key);
        return found === action.expected ? this.#changed([action]) : this.#answer(false, [found]);
      }
      case "txn": {
        const succeeded = action.compare.every(({ key, value }) => this.#current(key) === value);
        if (succeeded) {
          const deletions = isWideWrite(action)
            ? action.writes.map(({ key }) => deletion(key))
            : [];
          this.#changed([...deletions, ...action.writes]);
        }
        return this.#answer(
          succeeded,
          action.reads.map(({ key }) => this.#current(key)),
        );
      }
    }
  }

  /** All of it in one revision; to delete what is not there changes nothing. */
  #changed(writes: readonly KeyValue[]): Answer {
    const done: KeyValue[] = [];
    for (const change of writes) {
      const { key, value } = change;
      if (value === null && this.#current(key) === null) continue;
      done.push(change);
      this.#write(key, value);
      if (value === null) this.#leased.delete(key);
    }
    if (done.length > 0) {
      this.#revision += 1;
      this.#writes.push(done);
    }
    return this.#answer(true);
  }

  #answer(succeeded: boolean, values: readonly Value[] = []): Answer {
    return { revision: this.#revision, succeeded, values };
  }
}

/** Deletes all keys that clients write, and then puts one of them if it has a value. */
export function isWideWrite({ compare, reads }: Extract<Action, { kind: "txn" }>): boolean {
  return compare.length + reads.length === 0;
}

function deletion(key: string): KeyValue {
  return { key, value: null };
}
