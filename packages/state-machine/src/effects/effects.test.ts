/** Tests that a command's effects build the leader's state on a replica that never runs it. */
/* oxlint-disable unicorn/no-array-sort, unicorn/no-array-reverse -- The state is changed in place. */
import { describe, expect, test } from "vitest";
import { EntryContext, createRandom, runSteps, type CommandContext } from "@raftarium/node";
import { defineStateMachine } from "../machine/define.ts";
import { createReplica, type DefinedReplica } from "../machine/defined-replica.ts";
import { decodeOutcome, encodeValue } from "../values/encoding.ts";
import { SnapshotWriter } from "../machine/snapshots.ts";
import { deepCopy, isObject } from "../values/values.ts";
import type { VersionedMachine } from "../machine/versions.ts";
import { describeEffects } from "./describe.ts";
import { applyDescription } from "./testing/apply-description.ts";
import { EFFECTS_BYTES_MAX } from "../rules.ts";

const TIME_MS = 2e12;
const savedClone = structuredClone;
const textOf = (chunks: Iterable<Uint8Array>): string => Buffer.concat([...chunks]).toString();

/** A leader's tip, and the committed state from which it was forked. */
class Pair<State extends object> {
  readonly replica: DefinedReplica;
  tip: VersionedMachine;
  effects = "";
  #action: (state: State, context: CommandContext) => unknown = () => {};
  #number = 0;

  constructor(initial: () => State) {
    this.replica = createReplica(
      defineStateMachine({
        name: "pair",
        initial,
        apply: (state, _command: null, context) => this.#action(state, context),
      }),
    );
    this.tip = runSteps(this.replica.fork());
  }

  get state(): State {
    return this.replica.copyState() as State;
  }

  /** Replaces the replica's state with its snapshot, and the tip with a new fork, as a restart does. */
  restart(): void {
    const chunks = [...this.replica.snapshot()];
    const restore = this.replica.restore();
    for (const chunk of chunks) restore.write(chunk);
    restore.end();
    this.tip = runSteps(this.replica.fork());
  }

  /** Returns the result, or the message of the rejection. */
  run(action: (state: State, context: CommandContext) => unknown): unknown {
    this.#action = action;
    const context = new EntryContext((this.#number += 1), 1, TIME_MS);
    const { result, effects } = this.tip.apply(encodeValue(null), context.index, context);
    this.effects = effects!;
    expect(this.replica.applyEffects(JSON.parse(this.effects))).toBe(true);
    // An observed node describes every entry, and would stop if that threw.
    const changes = this.replica.readState((state) => describeEffects(JSON.parse(effects!), state));
    expect(changes.length > 0).toBe(this.effects !== "[]");
    expect(textOf(this.replica.snapshot())).toBe(textOf(this.tip.snapshot()));
    const outcome = decodeOutcome(result);
    return "value" in outcome ? outcome.value : outcome.rejection.message;
  }
}

const isContainer = (value: unknown): value is object =>
  isObject(value) && !(value instanceof Date || value instanceof Uint8Array);

/** A random command. It does the same to any state with the same contents, and returns what it has read. */
type Program<State> = (state: State, choices: Choices) => unknown;

interface Choices {
  readonly below: (count: number) => number;
  readonly pick: <Item>(items: readonly Item[]) => Item;
}

function createChoices(seed: number): Choices {
  const random = createRandom(seed);
  const below = (count: number): number => random.integer(0, count - 1);
  return { below, pick: (items) => items[below(items.length)]! };
}

/** Describes a value without its descendants, which may have cycles. */
function summarize(value: unknown): unknown {
  if (!isContainer(value)) return deepCopy(value);
  const isIterable = value instanceof Map || value instanceof Set;
  const contents: unknown[] = (isIterable ? [...value.entries()] : Object.entries(value)).flat();
  return contents.map((each) => (isContainer(each) ? "container" : deepCopy(each)));
}

const rankOf = (item: unknown): number =>
  typeof item === "number" ? item || 0 : (typeof item).length;

/** Builds any shape, with shared objects and cycles, and moves its subtrees around. */
const changeAnything: Program<object> = (state, { below, pick }) => {
  const walk = (): object => {
    let found = state;
    for (let depth = below(5); depth > 0 && isContainer(found); depth -= 1) {
      const isIterable = found instanceof Map || found instanceof Set;
      const children = isIterable
        ? [...(found as Map<0, 0>).entries()].flat()
        : Object.values(found);
      if (children.some(isObject)) found = pick(children.filter(isObject));
    }
    return found;
  };
  const itemsOf = (found: object): unknown[] => {
    if (found instanceof Map || found instanceof Set) return [...found.values()];
    return Array.isArray(found) ? found : isContainer(found) ? Object.values(found) : [];
  };
  const value = (depth = 0): unknown => {
    const child = (): unknown => value(depth + 1);
    const existing = [() => below(9), () => `s${below(9)}\ud800`, walk, walk];
    const special = () => pick([undefined, null, -0, Number.NaN, 5n, true]);
    const derived = (): unknown => {
      const [first, second, cut] = [itemsOf(walk()), itemsOf(walk()), below(4)];
      return pick([
        () => first.filter(() => below(5) > 0),
        () => [...first.slice(0, cut), ...second.slice(cut)],
        () => first.map((item, at) => (at < second.length && below(2) === 0 ? second[at] : item)),
        () => new Set([...first, ...second]),
        () => new Map(first.entries()),
        () => ({ $date: "data" }),
      ])();
    };
    const created = [
      () => ({ b: child(), a: child() }),
      () => Object.assign(Object.create(null), { a: child() }),
      () => Array.from({ length: pick([0, 2, 3, 20]) }, child),
      () => new Map([[child(), child()]]),
      () => new Set([child(), child()]),
      () => new Date(below(99)),
      () => Uint8Array.of(below(3), 2, 3),
      derived,
      derived,
    ];
    return pick([...existing, special, ...(depth > 1 ? [] : created)])();
  };
  for (let count = 1 + below(4); count > 0; count -= 1) {
    const target = walk();
    if (target instanceof Date) target.setTime(below(99));
    else if (target instanceof Uint8Array) target[below(3)] = below(3);
    else if (target instanceof Map || target instanceof Set) {
      if (below(10) === 0) void target.constructor;
      const key = target.size > 0 && below(2) === 0 ? pick([...target.keys()]) : value();
      if (below(3) === 0) target.delete(key);
      if (below(4) === 0) continue;
      // A Map turns the key -0 into 0.
      const stored = key === 0 ? 0 : key;
      if (target instanceof Map) target.set(stored, value());
      else target.add(stored);
    } else if (Array.isArray(target)) {
      pick([
        () => target.push(value()),
        () => target.shift(),
        () => target.pop(),
        () => target.unshift(value()),
        () => target.splice(below(target.length + 1), below(3), value()),
        () => target.reverse(),
        () => target.sort((left, right) => rankOf(left) - rankOf(right)),
        () => target.copyWithin(below(4), below(4)),
        () => target.fill(value(), below(20)),
        () => target.push(...itemsOf(walk()).splice(below(3), below(20))),
        () => target.push(...target.splice(below(3))),
        () => (target[below(target.length + 1)] = value()),
        () => target.splice(0, Infinity, ...target.slice(1)),
      ])();
    } else {
      const key = pick(["a", "b", "c", "d", "1", "0", "__proto__"]);
      if (below(4) === 0) Reflect.deleteProperty(target, key);
      const field = { value: value(), writable: true, enumerable: true, configurable: true };
      if (below(5) > 0) Object.defineProperty(target, key, field);
    }
  }
  return [summarize(walk()), summarize(walk()), walk() === walk()];
};

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

const list = (length: number): unknown[] => range(length).map((at) => (at % 3 ? { at } : at));
const createAnyState = (): object => ({ a: new Map(), b: list(20), c: list(4), d: new Set() });

/** Returns the first levels of a value as a tree, which shows the order of its keys and has no cycles. */
function unfold(value: unknown, depth = 4): unknown {
  // The text shows -0 as 0.
  if (!isContainer(value)) return value === 0 ? 0 : value;
  const isKeyed = value instanceof Map || value instanceof Set;
  const contents = depth === 0 ? [] : isKeyed ? [...value.entries()] : Object.entries(value);
  return [
    Object.prototype.toString.call(value),
    contents.flat().map((each) => unfold(each, depth - 1)),
  ];
}

const createShop = () => ({
  left: range(120).map((id) => ({ id })),
  right: range(120).map((id) => ({ id: 120 + id })),
  featured: new Map<number, { id: number }>(),
  board: range(120).map((score) => ({ score })),
  levels: range(400).map((at) => at >> 2),
  names: range(120).map((at) => `name ${1000 + at}`),
  bits: new Uint8Array(4000),
});

/** Makes two small changes to large collections. */
const changeShop: Program<ReturnType<typeof createShop>> = (state, { below, pick }) => {
  const keepSorted = <Item>(items: Item[], added: Item, rank: (item: Item) => number): number => {
    pick([
      () => items.push(added),
      () => items.unshift(added),
      () => items.splice(below(items.length), 1, added),
      () => items.splice(below(items.length), below(3)),
      () => (items.shift(), items.push(added)),
      () => items.push(...items.splice(0), added),
    ])();
    return items.sort((left, right) => rank(left) - rank(right)).indexOf(added);
  };
  return range(2).map(() => {
    const [from, to] = below(2) === 0 ? (["left", "right"] as const) : (["right", "left"] as const);
    const [source, target, cut] = [state[from], state[to], below(60)];
    return pick<() => unknown>([
      () => target.push(...source.splice(cut, 2)),
      () => (state[from] = source.filter((_, at) => at !== cut)).length,
      () => void ([state[from], state[to]] = [target, source]),
      () => {
        state[from] = [...source.slice(0, cut), ...target.slice(cut)];
        state[to] = [...target.slice(0, cut), ...source.slice(cut)];
      },
      () => state.featured.set(below(3), pick(source)).size,
      () => state.featured.forEach((record) => (record.id += 1000)),
      () => keepSorted(state.board, { score: below(120) }, ({ score }) => score),
      () => keepSorted(state.levels, below(100), Number),
      () => keepSorted(state.names, `name ${1000 + below(120)}`, (name) => Number(name.slice(5))),
      () => range(3).map(() => (state.bits[below(pick([60, 4000]))]! ^= 1 + below(255))),
    ])();
  });
};

/** Runs commands on a pair and on plain objects. Returns the size of the largest effects. */
function compareWithPlain<State extends object>(
  initial: () => State,
  program: Program<State>,
  seedCount: number,
  prepare: (state: State) => void,
): number {
  let bytesMax = 0;
  for (let seed = 0; seed < seedCount; seed += 1) {
    const pair = new Pair(initial);
    const plain = initial();
    for (let step = 0; step < 30; step += 1) {
      const run = (state: State): unknown => program(state, createChoices(100 * seed + step));
      const isRejected = step % 7 === 3;
      const result = pair.run((state) => {
        prepare(state);
        const value = run(state);
        if (isRejected) throw new Error("rejected");
        return value;
      });
      const place = `seed ${seed}, step ${step}`;
      expect(result, place).toEqual(isRejected ? "rejected" : run(plain));
      if (step % 10 === 9) pair.restart();
      const expected = textOf(new SnapshotWriter(plain, 1, () => {}));
      expect(textOf(pair.replica.snapshot()), place).toBe(expected);
      bytesMax = Math.max(bytesMax, pair.effects.length);
    }
  }
  return bytesMax;
}

describe.for([
  ["drafts", (): void => {}, 500],
  // A copy reports only the positions that differ, which divides a moved run of equal numbers.
  ["a copy of the whole state", (state: object): void => void savedClone(state), 2000],
] as const)("random commands on %s act as on plain objects", ([, prepare, bytesMax]) => {
  test("for a state of any shape", () => {
    expect(compareWithPlain(createAnyState, changeAnything, 40, prepare)).toBeGreaterThan(0);
  });

  test("and their descriptions turn the old state into the new one", () => {
    let checkedCount = 0;
    for (let seed = 0; seed < 150; seed += 1) {
      const pair = new Pair(createAnyState);
      for (let step = 0; step < 8; step += 1) {
        const before = pair.state;
        pair.run((state) => {
          prepare(state);
          changeAnything(state, createChoices(100 * seed + step));
        });
        // A node describes an entry before or after it has applied it.
        const changes = describeEffects(JSON.parse(pair.effects), seed % 2 ? before : pair.state);
        if (changes.some((text) => text.includes("…"))) continue;
        checkedCount += 1;
        applyDescription(before, changes);
        expect(unfold(before), changes.join("; ")).toEqual(unfold(pair.state));
      }
    }
    expect(checkedCount).toBeGreaterThan(600);
  });

  test("for small changes of large collections, which have small effects", () => {
    expect(compareWithPlain(createShop, changeShop, 10, prepare)).toBeLessThan(bytesMax);
  });
});

test("a change of one field in each record of a byte array is a single write", () => {
  const pair = new Pair(() => ({ bytes: new Uint8Array(6400) }));
  pair.run(({ bytes }) => range(100).forEach((record) => (bytes[64 * record] = 1)));
  expect((JSON.parse(pair.effects) as unknown[])[0]).toHaveLength(1);
});

describe("the size of the effects follows the change", () => {
  const numbers = range(1000);
  const initial = () => ({
    records: numbers.map((id) => ({ id })),
    ids: numbers.map(String),
    bytes: new Uint8Array(10_000),
    byId: new Map(numbers.map((id) => [id, { total: 0 }])),
  });
  type Change = (state: ReturnType<typeof initial>) => unknown;
  test.for<[string, Change]>([
    [
      "a filter of records",
      (state) => (state.records = state.records.filter(({ id }) => id !== 7)),
    ],
    ["a filter of strings", (state) => (state.ids = state.ids.filter((id) => id !== "7"))],
    ["a spread with a new item", (state) => (state.ids = ["new", ...state.ids.slice(100)])],
    ["a splice", ({ records }) => records.splice(7, 1)],
    ["an unshift", ({ ids }) => ids.unshift("new")],
    [
      "a push and a sort",
      ({ records }) => (records.push({ id: 7 }), records.sort((left, right) => left.id - right.id)),
    ],
    ["one byte", ({ bytes }) => (bytes[5000] = 1)],
    ["two distant bytes", ({ bytes }) => [5, 9000].map((at) => (bytes[at] = 1))],
    ["one record", ({ byId }) => (byId.get(7)!.total += 1)],
    ["one record of a copy", (state) => (savedClone(state), (state.byId.get(7)!.total += 1))],
  ])("for %s", ([, change]) => {
    const pair = new Pair(initial);
    pair.run((state) => void change(state));
    const expected = initial();
    change(expected);
    expect(pair.state).toEqual(expected);
    expect(pair.effects.length).toBeLessThan(120);
  });
});

test("a long linked list is created and changed without a recursion", () => {
  type Link = { next: Link | null; value?: number };
  const pair = new Pair<Link>(() => ({ next: null }));
  pair.run((state) => {
    for (let count = 0; count < 20_000; count += 1) state.next = { next: state.next };
  });
  const result = pair.run((state) => {
    let last = state;
    while (last.next !== null) last = last.next;
    return (last.value = 1);
  });
  expect(result).toBe(1);
});

describe("a command whose changes are too large is rejected, and names the largest path", () => {
  const text = "x".repeat(EFFECTS_BYTES_MAX / 64);
  const initial = () => ({
    count: 0,
    shop: { files: new Map(Array.from({ length: 70 }, (_, id) => [id, { text: "" }])) },
  });
  type Change = (state: ReturnType<typeof initial>, context: CommandContext) => void;
  test.for<[string, Change]>([
    ["state.shop.files", ({ shop }) => shop.files.forEach((file) => (file.text = text))],
    ["state.shop.files.get(7).text", ({ shop }) => (shop.files.get(7)!.text = text.repeat(65))],
    ["state.shop.files.get(0).text", ({ shop }) => (shop.files.get(0)!.text = "€".repeat(12e6))],
    [
      "the timers",
      ({ shop }, { schedule }) => shop.files.forEach((_, id) => schedule(`${id}`, 0, text)),
    ],
  ])("%s", ([path, change]) => {
    const pair = new Pair(initial);
    const message = pair.run((state, context) => {
      state.count += 1;
      change(state, context);
    });
    expect(message).toContain("at most 32 MiB");
    expect(message).toContain(`the largest part is in ${path};`);
    expect([pair.state, pair.tip.timers().size]).toEqual([initial(), 0]);
  });
});

test("clearing a collection logs none of its keys", () => {
  const keys = Array.from({ length: 1000 }, (_, index) => `key ${index}`);
  const pair = new Pair(() => ({ map: new Map(keys.map((key) => [key, 1])), set: new Set(keys) }));
  pair.run(({ map, set }) => {
    map.clear();
    set.clear();
    map.set("key 7", 2);
  });
  expect(pair.effects.length).toBeLessThan(100);
  expect(pair.state).toEqual({ map: new Map([["key 7", 2]]), set: new Set() });
});

test("a write through an object from an earlier command is rejected, also under a later tip", () => {
  const pair = new Pair(() => ({ inner: { count: 0, deep: { count: 0 }, at: new Date(0) } }));
  let kept = pair.state.inner;
  pair.run(({ inner }) => void (kept = inner));
  const writes = [() => (kept.count = 1), () => (kept.deep.count = 1), () => kept.at.setTime(1)];
  for (const write of writes) expect(pair.run(write)).toContain("kept from an earlier call");
  expect(pair.run(({ inner }) => (inner.count = kept.count + 2))).toBe(2);
  pair.tip = runSteps(pair.replica.fork());
  for (const write of [...writes, ...writes])
    expect(pair.run(write)).toContain("kept from an earlier call");
  expect(pair.state).toEqual({ inner: { count: 2, deep: { count: 0 }, at: new Date(0) } });
});

test.each([
  { clusterVersion: 5, isByteLevel: false, isKept: false },
  { clusterVersion: 5, isByteLevel: true, isKept: true },
  { clusterVersion: 4, isByteLevel: false, isKept: true },
])("a draft outlasts its transaction only if every replica runs commands: %j", (each) => {
  const views = new Set<object>();
  const visit = ({ inner }: { inner: object }): void => void views.add(inner);
  const spec = { name: "views", initial: () => ({ inner: {} }), apply: visit, query: visit };
  const machine = createReplica(defineStateMachine(spec));
  const context = new EntryContext(1, 1, TIME_MS, 0, false, each.clusterVersion);
  context.isByteLevel = each.isByteLevel;
  machine.apply(encodeValue(null), 1, context);
  machine.apply(encodeValue(null), 2, context);
  machine.query(encodeValue(null));
  expect(views.size).toBe(each.isKept ? 1 : 3);
});

test("effects that do not fit a replica's state leave it unchanged", () => {
  const pair = new Pair(() => ({ count: 0, byId: new Map([[1, { list: [1, 2] }]]) }));
  pair.run((state) => void (state.count += state.byId.get(1)!.list.pop()!));
  const states = [{ byId: new Map() }, { byId: [] }, { byId: new Map([[1, { list: {} }]]) }];
  for (const state of states) {
    const { replica } = new Pair(() => deepCopy(state));
    expect(replica.applyEffects(JSON.parse(pair.effects))).toBe(false);
    expect(replica.copyState()).toEqual(state);
  }
});

test("a query sees an array that effects have changed behind its draft", () => {
  const pair = new Pair(() => ({ list: [1] }));
  const read = (): unknown => pair.replica.readState((state) => [...(state as { list: [] }).list]);
  expect(read()).toEqual([1]);
  pair.run(({ list }) => list.push(2));
  expect(read()).toEqual([1, 2]);
});

describe("a copy of the context", () => {
  const data = { index: 1, term: 1, timeMs: TIME_MS };

  test("keeps the command's fields that have the names of its functions", () => {
    const job = { schedule: "0 9 * * *", cancel: false, timers: 1, random: true };
    const pair = new Pair((): { last: object } => ({ last: {} }));
    pair.run((state, context) => (state.last = { ...job, ...context }));
    expect(pair.state.last).toEqual({ ...job, ...data });
  });

  test.for<[string, (context: CommandContext, target: object) => object]>([
    ["itself", (context) => context],
    ["a spread", (context) => ({ ...context })],
    ["Object.assign", (context, target) => Object.assign(target, context)],
    ["JSON", (context) => JSON.parse(JSON.stringify(context))],
    ["structuredClone", (context) => structuredClone(context)],
  ])("stores and returns only its data: %s", ([, copy]) => {
    const pair = new Pair((): { last: object } => ({ last: {} }));
    const result = pair.run((state, context) => (state.last = copy(context, state.last)));
    expect([result, pair.state.last]).toStrictEqual([data, data]);
  });
});

/** Copies as lodash's `cloneDeep` does, which asks Node.js whether an object is a real Map or Set. */
function cloneDeep(value: unknown): unknown {
  if (!isObject(value)) return value;
  const { types } = process.getBuiltinModule("node:util");
  const copy = new (value.constructor as new () => object)();
  if (types.isMap(value))
    for (const [key, item] of value) (copy as typeof value).set(key, cloneDeep(item));
  if (types.isSet(value)) for (const item of value) (copy as typeof value).add(cloneDeep(item));
  for (const [key, item] of Object.entries(value)) Reflect.set(copy, key, cloneDeep(item));
  return copy;
}

test("a deep clone gets the items of Maps and Sets, in a command and in a query", () => {
  const cart = { items: new Map([["a", new Map([[1, new Set([2])]])]]), tags: new Set(["x"]) };
  const pair = new Pair(() => ({ cart, orders: [] as unknown[], other: new Map() }));
  const { types } = process.getBuiltinModule("node:util");
  const isOtherProxy = pair.run((state) => {
    state.orders.push(cloneDeep(state.cart));
    state.cart.items.clear();
    return types.isProxy(state.other);
  });
  expect(isOtherProxy).toBe(true);
  expect([pair.state.orders, pair.state.cart.items.size]).toEqual([[cart], 0]);
  expect(pair.replica.readState(cloneDeep)).toEqual(pair.state);
});

describe("a description is exact", () => {
  const initial = () => ({
    users: { a: 1, b: 2, c: 3 } as Record<string, number>,
    counts: new Map([["a", 1]]),
    mixed: [new Set(["a"]), new Map([["a", 1]]), new Map([["a", 2]])] as const,
  });
  type State = ReturnType<typeof initial>;
  const describeAfter = (action: (state: State) => unknown): string[] => {
    const pair = new Pair(initial);
    pair.run((state) => void action(state));
    return describeEffects(JSON.parse(pair.effects), pair.state);
  };

  test("for a key that is deleted and written again", () => {
    const changes = describeAfter(({ users }) => [delete users["a"], (users["a"] = 4)]);
    expect(changes).toEqual(["users.a = 4 as a new key"]);
  });

  test("for a collection that is cleared and filled again", () => {
    const changes = describeAfter(({ counts }) => [counts.clear(), counts.set("b", 0)]);
    expect(changes).toEqual(["counts has only the following items", "counts.b = 0"]);
  });

  test.each([
    ["a shift", (items: unknown[]) => items.shift()],
    ["a write", (items: unknown[]) => (items[0] = new Map())],
  ])("for a Set that %s replaces with a Map", (_name, replace) => {
    const changes = describeAfter((state) => {
      const set = state.mixed[0].add("b");
      replace(state.mixed as never);
      Object.assign(state, { kept: set });
    });
    expect(changes).toContain('mixed[0] contains "b" if it is a Set, or else mixed[0].b = 0');
  });
});
