/** Generates random client histories by simulating a key-value store. */
import type { Action, Operation } from "../history.ts";

/** A random number generator. `integer` returns a value from `min` to `max`, inclusive. */
export interface Rng {
  integer(min: number, max: number): number;
}

export interface HistoryShape {
  readonly operations: number;
  readonly keys: number;
  /** The number of concurrent clients. */
  readonly clients: number;
  /** One in this many writes gets no response. Half of those take effect, some much later. */
  readonly unknownOneIn: number;
  /** The maximum duration of an operation, in nanoseconds. */
  readonly lengthMax: number;
  /**
   * The distribution of operation durations:
   * - `any`: uniform.
   * - `alike`: similar for all operations.
   * - `stragglers`: one operation in ten takes much longer.
   * - `in step`: all clients call at the same time.
   */
  readonly lengths?: "any" | "alike" | "stragglers" | "in step";
  /** The number of distinct values, or null to give every write a unique value. */
  readonly values: number | null;
  /** The number of acknowledged writes that take no effect, to simulate a faulty store. */
  readonly lost?: number;
  /** The relative frequency of each kind of operation. */
  readonly mix: Readonly<Record<Action["kind"] & ("put" | "get" | "delete" | "cas"), number>>;
}

export const DEFAULT_SHAPE: HistoryShape = {
  operations: 10_000,
  keys: 20,
  clients: 10,
  unknownOneIn: 12,
  lengthMax: 1_000_000,
  values: null,
  mix: { put: 4, get: 5, delete: 0, cas: 1 },
};

/** Jepsen's register workload: one key, with equal numbers of reads, writes and cas operations. */
export const REGISTER_SHAPE: HistoryShape = {
  ...DEFAULT_SHAPE,
  operations: 4000,
  keys: 1,
  mix: { put: 1, get: 1, delete: 0, cas: 1 },
};

interface PlannedOperation {
  readonly client: number;
  readonly key: string;
  readonly kind: keyof HistoryShape["mix"];
  readonly call: number;
  readonly return: number;
  /** The time at which the operation takes effect, or null if it never does. */
  readonly at: number | null;
  readonly unknown: boolean;
}

/** Generates a history, sorted by call time. It is linearizable unless `shape.lost` is set. */
export function generateHistory(shape: HistoryShape, rng: Rng): Operation[] {
  const planned = plan(shape, rng);
  const store = new Map<string, string>();
  const actions = new Map<PlannedOperation, Action>();
  const acknowledged = planned.filter(({ kind, unknown }) => kind === "put" && !unknown);
  const lost = new Set(
    Array.from({ length: acknowledged.length === 0 ? 0 : (shape.lost ?? 0) }, () =>
      pickRandom(acknowledged, rng),
    ),
  );
  const byEffect = planned.toSorted((left, right) => (left.at ?? 0) - (right.at ?? 0));
  let written = 0;
  for (const operation of byEffect) {
    written += 1;
    const value = String(shape.values === null ? written : rng.integer(1, shape.values));
    const target = operation.at === null || lost.has(operation) ? new Map(store) : store;
    actions.set(operation, execute(operation, target, value, rng));
  }
  return planned.map((operation) => ({
    client: operation.client,
    action: actions.get(operation)!,
    call: operation.call,
    return: operation.unknown ? null : operation.return,
    outcome: operation.unknown ? "unknown" : "ok",
  }));
}

function plan(shape: HistoryShape, rng: Rng): PlannedOperation[] {
  const planned: PlannedOperation[] = [];
  const bag = Object.entries(shape.mix).flatMap(([kind, count]) =>
    Array.from({ length: count }, () => kind as keyof HistoryShape["mix"]),
  );
  const clients = Array.from({ length: shape.clients }, (_, at) => ({ id: at + 1, free: at }));
  let lastClient = shape.clients;
  for (let count = 0; count < shape.operations; count += 1) {
    const client = clients.reduce((left, right) => (right.free < left.free ? right : left));
    const kind = bag[rng.integer(0, bag.length - 1)]!;
    const [call, end] = times(client.free, shape, rng);
    const unknown = kind !== "get" && rng.integer(1, shape.unknownOneIn) === 1;
    const late = rng.integer(0, 3);
    const at = !unknown
      ? rng.integer(call, end)
      : late < 2
        ? null
        : call + rng.integer(0, shape.lengthMax * (late === 2 ? 1 : 100));
    const key = `k${rng.integer(1, shape.keys)}`;
    planned.push({ client: client.id, key, kind, call, return: end, at, unknown });
    client.free = end;
    // A client that got no response continues under a new id.
    if (unknown) {
      lastClient += 1;
      client.id = lastClient;
    }
  }
  return planned.toSorted((left, right) => left.call - right.call);
}

/**
 * Returns the call and return times for the next operation of a client that becomes idle at time
 * `free`.
 */
function times(
  free: number,
  { lengthMax, lengths = "any" }: HistoryShape,
  rng: Rng,
): readonly [number, number] {
  const rest = rng.integer(0, Math.ceil(lengthMax / 50));
  switch (lengths) {
    case "any":
      return [free + rest, free + rest + rng.integer(0, lengthMax)];
    case "alike":
      return [free + rest, free + rest + rng.integer(Math.ceil(lengthMax / 2), lengthMax)];
    case "stragglers": {
      const factor = rng.integer(1, 10) === 1 ? 10 : 0.5;
      return [free + rest, free + rest + Math.ceil(rng.integer(0, lengthMax) * factor)];
    }
    case "in step": {
      const call = Math.ceil((free + 1) / lengthMax) * lengthMax + rest;
      return [call, call + Math.floor(lengthMax * 0.9) + rest];
    }
  }
}

function execute(
  { key, kind, unknown }: PlannedOperation,
  store: Map<string, string>,
  value: string,
  rng: Rng,
): Action {
  const before = store.get(key) ?? null;
  switch (kind) {
    case "get":
      return { kind, key, value: before };
    case "put":
      store.set(key, value);
      return { kind, key, value };
    case "delete":
      store.delete(key);
      return { kind, key };
    case "cas": {
      const some = String(rng.integer(1, Number(value)));
      const expected = rng.integer(0, 2) === 0 ? some : before;
      const swapped = expected === before;
      if (swapped) store.set(key, value);
      return { kind, key, expected, value, swapped: unknown ? null : swapped };
    }
  }
}

export function pickRandom<Item>(items: readonly Item[], rng: Rng): Item {
  const item = items[rng.integer(0, items.length - 1)];
  if (item === undefined)
    throw new Error("cannot pick an item: expected a non-empty list, got an empty one");
  return item;
}
