/**
 * The part of the ledger's state that holds every kind of value. Each command edits both the state's
 * draft and a plain copy, and the two must stay equal through commits, rollbacks and snapshots.
 */
/* oxlint-disable no-restricted-globals -- Dates are data here, and the clock is never read. */
import { nameOf } from "@raftarium/bytes";
import { decodeValue, encodeValue, type SeededRandom } from "@raftarium/state-machine";

interface Containers {
  readonly list: unknown[];
  readonly map: Map<unknown, unknown>;
  readonly set: Set<unknown>;
  readonly fields: Record<string, unknown>;
  readonly date: Date;
  readonly bytes: Uint8Array;
}

export interface Notes {
  readonly containers: Containers;
  /** The encoding of the plain copy after the last command. */
  expected?: string;
  /** The first violation that a command has found. */
  violation?: string;
}

type Edit = (containers: Containers, key: number, value: unknown) => unknown;

const EDITS: readonly Edit[] = [
  ({ list }, key, value) => list.push(value, key),
  ({ list }, key) => Array.from({ length: key }, () => list.shift()),
  ({ list }, key, value) => list.splice(key, 3, value),
  ({ list }, key) => (list.length = Math.min(list.length, key)),
  ({ list }, key) => [Object.keys(list), Object.hasOwn(list, key), "at" in list, list[key]],
  ({ map }, key, value) => map.set(key, value).size,
  ({ map }, key) => [map.get(key), map.delete(key), ...map.keys(), ...map.values()],
  ({ map, set }) => map.forEach((_value, key) => set.add(key)),
  ({ set }, key) => [set.delete(key), ...set.add(key + 1).entries(), ...set.values()],
  ({ set, map }, key) => (set.has(key) ? set : map).clear(),
  ({ fields }, key, value) => (fields[key % 2 === 0 ? key : `$${key}`] = value),
  ({ fields }, key) => [
    key in fields,
    Reflect.deleteProperty(fields, key),
    fields[key],
    Object.keys(fields),
  ],
  ({ date }, key) => date.setTime(key || Number.NaN),
  ({ bytes }, key) => bytes.fill(key, key),
];

const createValues = (): unknown[] => [
  "é",
  true,
  null,
  undefined,
  -0,
  Number.NaN,
  -(2n ** 70n),
  { $set: [1.5] },
  { ["__proto__"]: 1 },
  Object.create(null),
  new Map([[{}, new Set([[]])]]),
];

/** Each of these edits must make its command fail. */
const INVALID_EDITS: readonly ((containers: Containers) => unknown)[] = [
  ({ list }) => list.push(() => {}),
  ({ list }) => (list[2 ** 30] = 0),
  ({ list }) => Object.assign(list, { name: "" }),
  ({ map }) => map.set(0, new WeakMap()),
  ({ fields }) => Object.freeze(fields),
  ({ fields }) => Reflect.set(fields, Symbol.iterator, 0),
  ({ fields }) => Object.defineProperty(fields, "getter", { get: () => 0 }),
];

export function createNotes(): Notes {
  const [date, bytes] = [new Date(0), new Uint8Array(3)];
  return { containers: { list: [], map: new Map(), set: new Set(), fields: {}, date, bytes } };
}

const textOf = (value: unknown): string => nameOf(encodeValue(value));

export function editNotes(notes: Notes, random: SeededRandom): void {
  const compare = (found: string, expected = found): void => {
    if (found !== expected) notes.violation ??= `expected ${expected}, found ${found}`;
  };
  const encoded = encodeValue(notes.containers);
  compare(nameOf(encoded), notes.expected);
  const copy = decodeValue(encoded) as Containers;
  for (let count = random.integer(1, 4); count > 0; count -= 1) {
    const edit = random.pick(EDITS);
    const [key, value] = [random.integer(0, 3), random.pick(createValues())];
    compare(textOf(edit(notes.containers, key, value)), textOf(edit(copy, key, value)));
  }
  notes.expected = textOf(copy);
}

/** Makes the current command fail, either at once or when its changes are committed. */
export function editNotesInvalidly(notes: Notes, random: SeededRandom): void {
  const edit = random.pick(INVALID_EDITS);
  notes.violation ??= `invalid edit ${INVALID_EDITS.indexOf(edit)} was committed`;
  edit(notes.containers);
}
