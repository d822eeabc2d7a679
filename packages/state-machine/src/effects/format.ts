/**
 * The effects of one command, as the log stores them from cluster version 5. They are the JSON array
 * `[writes, paths, objects, timers]`, without the empty lists at its end.
 *
 * - `paths` locates objects in the state before the command. The state has the number 0, and each pair
 *   `parent, step` numbers a further object. The step is a key or an index. If the parent's number is
 *   complemented (`~parent`), it is the object's position among the keys of a Map or a Set.
 * - `objects` lists the new objects. A container is `[kind, …contents]`, as in a snapshot, and a date or
 *   a byte array is a tagged value.
 * - `writes` has one record for each changed object or range of bytes (see drafts/writes.ts):
 *   `[0, target, deleted count, …deleted, …written]`, `[1, target, start, end, base end, moves, …written]`
 *   or `[2, target, offset, value]`. The deleted count -1 stands for all keys of a Map or a Set.
 * - `timers` has alternating keys and stored timers, with null for a timer that was removed.
 *
 * An item is `[number]` for a located object, `[~index]` for a new one, and otherwise a value in the
 * encoding of commands. A new array may also contain `[number, start, count]`, which stands for
 * consecutive items of a located array.
 *
 * A replica resolves all paths before it writes, so moved subtrees, shared objects and cycles need no
 * special case. Effects stay in the log, so every later release must decode this format.
 */

export const [KEYS, ITEMS, LEAF] = [0, 1, 2] as const;
export const ALL_KEYS = -1;

export type EffectsJson = readonly [
  writes?: readonly (readonly unknown[])[],
  paths?: readonly unknown[],
  objects?: readonly unknown[],
  timers?: readonly (string | null)[],
];
