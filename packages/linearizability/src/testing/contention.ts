/**
 * A second history generator, independent of `histories.ts`, that simulates a store under
 * constantly busy clients. Also provides corruptions that work on any history.
 */
import type { Action, KeyValue, Operation, Value } from "../history.ts";
import type { Rng } from "./histories.ts";

export interface ContentionShape {
  readonly operations: number;
  readonly keys: number;
  readonly clients: number;
  /** The number of distinct values, or null to give every write a unique value. */
  readonly values: number | null;
  /** Percentages of the operations of each kind. The remainder are gets. */
  readonly puts: number;
  readonly deletes: number;
  readonly cas: number;
  /** Percentage of transactions, each of which touches up to three keys. */
  readonly txns: number;
  /** Percentage of writes whose outcome is unknown. */
  readonly unknown: number;
  /**
   * When an operation takes effect between its call and its return:
   * - `wide`: at any time, and all operations have the same duration.
   * - `ends`: at the call or at the return.
   * - `heavy`: at any time, and a few operations take very long.
   */
  readonly pace: "wide" | "ends" | "heavy";
}

/** A workload of 50 concurrent clients on a single key. */
export const FIFTY_CLIENTS_ONE_KEY: ContentionShape = {
  operations: 500,
  keys: 1,
  clients: 50,
  values: 20,
  puts: 40,
  deletes: 0,
  cas: 0,
  txns: 0,
  unknown: 8,
  pace: "wide",
};

interface ScheduledOperation {
  readonly client: number;
  readonly kind: "get" | "put" | "delete" | "cas" | "txn";
  readonly call: number;
  readonly effect: number;
  readonly end: number;
  readonly isUnknown: boolean;
  readonly hasEffect: boolean;
}

const LENGTH = 1000;

/** Generates a linearizable history, sorted by call time. */
export function generateContendedHistory(shape: ContentionShape, rng: Rng): Operation[] {
  const scheduled = schedule(shape, rng);
  const store = new Map<string, Value>();
  const lastSeen = new Map<string, Value>();
  const done: Operation[] = [];
  let written = 0;
  const keyName = (): string => `key${rng.integer(1, shape.keys)}`;
  const newValue = (): string => {
    written += 1;
    return `v${shape.values === null ? written : rng.integer(1, shape.values)}`;
  };
  for (const { client, kind, call, end, isUnknown, hasEffect } of scheduled) {
    const key = keyName();
    const now = (name: string): Value => store.get(name) ?? null;
    const expect = (name: string): Value => {
      const roll = rng.integer(1, 10);
      if (roll <= 6) return now(name);
      if (roll <= 8) return lastSeen.get(`${client} ${name}`) ?? null;
      return shape.values === null ? `v${rng.integer(1, written + 1)}` : newValue();
    };
    const action = ((): Action => {
      switch (kind) {
        case "get":
          return { kind, key, value: now(key) };
        case "put":
          return { kind, key, value: newValue() };
        case "delete":
          return { kind, key };
        case "cas": {
          const expected = expect(key);
          return { kind, key, expected, value: newValue(), swapped: now(key) === expected };
        }
        case "txn":
          return generateTxn(keyName, expect, newValue, now, rng);
      }
    })();
    if (hasEffect) apply(action, store);
    if (action.kind === "get") lastSeen.set(`${client} ${key}`, action.value);
    done.push({
      client,
      action: isUnknown ? withoutResult(action) : action,
      call,
      return: isUnknown && rng.integer(0, 1) === 0 ? null : end,
      outcome: isUnknown ? "unknown" : "ok",
    });
  }
  return done.toSorted((left, right) => left.call - right.call);
}

function generateTxn(
  keyName: () => string,
  expect: (key: string) => Value,
  newValue: () => string,
  now: (key: string) => Value,
  rng: Rng,
): Action {
  const keys = [...new Set([keyName(), keyName(), keyName()])];
  const compare: KeyValue[] = [];
  const writes: KeyValue[] = [];
  const readKeys: string[] = [];
  for (const key of keys) {
    const roll = rng.integer(1, 6);
    if (roll <= 2) compare.push({ key, value: expect(key) });
    if (roll >= 2 && roll <= 4) writes.push({ key, value: newValue() });
    if (roll >= 4) readKeys.push(key);
  }
  const succeeded = compare.every(({ key, value }) => now(key) === value);
  const after = (key: string): Value =>
    (succeeded ? writes.find((write) => write.key === key)?.value : undefined) ?? now(key);
  const reads = readKeys.map((key) => ({ key, value: after(key) }));
  return { kind: "txn", compare, writes, reads, succeeded };
}

function apply(action: Action, store: Map<string, Value>): void {
  switch (action.kind) {
    case "get":
      return;
    case "put":
      store.set(action.key, action.value);
      return;
    case "delete":
      store.set(action.key, null);
      return;
    case "cas":
      if (action.swapped === true) store.set(action.key, action.value);
      return;
    case "txn":
      if (action.succeeded !== true) return;
      for (const { key, value } of action.writes) store.set(key, value);
  }
}

/** Removes the result fields that only a response could provide. */
function withoutResult(action: Action): Action {
  if (action.kind === "cas") return { ...action, swapped: null };
  if (action.kind === "txn") return { ...action, succeeded: null, reads: [] };
  return action;
}

/** Schedules the operations, sorted by the time at which they take effect. */
function schedule(shape: ContentionShape, rng: Rng): ScheduledOperation[] {
  const { puts, deletes, cas, txns } = shape;
  const scheduled: ScheduledOperation[] = [];
  const freeAt = Array.from({ length: shape.clients }, () => rng.integer(0, LENGTH));
  for (let count = 0; count < shape.operations; count += 1) {
    const client = freeAt.indexOf(Math.min(...freeAt));
    const call = freeAt[client]! + rng.integer(1, 9);
    const [before, after] = latencies(shape.pace, rng);
    const roll = rng.integer(1, 100);
    const kind =
      roll <= puts
        ? "put"
        : roll <= puts + deletes
          ? "delete"
          : roll <= puts + deletes + cas
            ? "cas"
            : roll <= puts + deletes + cas + txns
              ? "txn"
              : "get";
    const isUnknown = kind !== "get" && rng.integer(1, 100) <= shape.unknown;
    const fate = isUnknown ? rng.integer(1, 4) : 1;
    const late = fate === 2 ? rng.integer(0, LENGTH * 10) : 0;
    const effect = call + before + late;
    const end = call + before + after;
    scheduled.push({ client, kind, call, effect, end, isUnknown, hasEffect: fate <= 2 });
    freeAt[client] = end;
  }
  return scheduled.toSorted((left, right) => left.effect - right.effect);
}

/** Returns the time from an operation's call to its effect, and from its effect to its return. */
function latencies(pace: ContentionShape["pace"], rng: Rng): readonly [number, number] {
  switch (pace) {
    case "wide": {
      const before = rng.integer(0, LENGTH);
      return [before, LENGTH - before];
    }
    case "ends": {
      const length = rng.integer(1, LENGTH);
      return rng.integer(0, 1) === 0 ? [0, length] : [length, 0];
    }
    case "heavy": {
      const most = rng.integer(1, 20) === 1 ? LENGTH * 10 : LENGTH / 4;
      return [rng.integer(0, most), rng.integer(0, most)];
    }
  }
}

export type GenericCorruption = (history: readonly Operation[], rng: Rng) => Operation[];

function mutateOne(
  history: readonly Operation[],
  rng: Rng,
  to: (operation: Operation, at: number) => Operation | null,
): Operation[] {
  for (let tries = 0; history.length > 0 && tries < 1000; tries += 1) {
    const at = rng.integer(0, history.length - 1);
    const changed = to(history[at]!, at);
    if (changed === null) continue;
    return history.toSpliced(at, 1, changed).toSorted((left, right) => left.call - right.call);
  }
  return [...history];
}

function valuesOf(history: readonly Operation[], key: string): readonly Value[] {
  const values = new Set<Value>();
  for (const { action } of history) {
    if (action.kind !== "txn" && action.kind !== "delete" && action.key === key) {
      values.add(action.value);
    }
  }
  return [...values];
}

/** Corruptions by name, which need no knowledge of the generator. Some leave a history valid. */
export const GENERIC_CORRUPTIONS: Readonly<Record<string, GenericCorruption>> = {
  /** Changes a read's result to a different value of the same key. */
  "another value read": (history, rng) =>
    mutateOne(history, rng, (operation) => {
      const { action } = operation;
      if (action.kind !== "get") return null;
      const others = valuesOf(history, action.key).filter((value) => value !== action.value);
      if (others.length === 0) return null;
      const value = others[rng.integer(0, others.length - 1)]!;
      return { ...operation, action: { ...action, value } };
    }),
  /** A read in the second half of the history returns the result of a read in the first half. */
  "an old value read": (history, rng) =>
    mutateOne(history, rng, (operation, at) => {
      const { action } = operation;
      if (action.kind !== "get" || at < history.length / 2) return null;
      const old = history[rng.integer(0, Math.floor(history.length / 2))]!.action;
      if (old.kind !== "get" || old.key !== action.key || old.value === action.value) return null;
      return { ...operation, action: old };
    }),
  /** Shifts an operation to a later time, keeping its duration. */
  "an operation moved": (history, rng) =>
    mutateOne(history, rng, (operation) => {
      if (operation.outcome !== "ok") return null;
      const by = rng.integer(LENGTH, LENGTH * 3);
      return { ...operation, call: operation.call + by, return: operation.return! + by };
    }),
  /** Removes a put whose value was read, as if an unrecorded client had made the put. */
  "a write left out": (history, rng) => {
    const read = new Set(
      history.map(({ action }) => (action.kind === "get" ? `${action.key} ${action.value}` : "")),
    );
    const writes = history.filter(
      ({ action }) => action.kind === "put" && read.has(`${action.key} ${action.value}`),
    );
    if (writes.length === 0) return [...history];
    const victim = writes[rng.integer(0, writes.length - 1)]!;
    return history.filter((operation) => operation !== victim);
  },
  /** Shortens a write to zero duration. */
  "a short write": (history, rng) =>
    mutateOne(history, rng, (operation) => {
      if (operation.outcome !== "ok" || operation.action.kind === "get") return null;
      return { ...operation, return: operation.call };
    }),
};
