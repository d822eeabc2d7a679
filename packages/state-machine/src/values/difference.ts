/** Finds the path at which two stored values differ. */
import { formatValue } from "./display.ts";
import { toJson } from "./encoding.ts";
import { isLeaf, isObject, objectKindOf, type ObjectKind, type PlainObject } from "./values.ts";

export interface ValuePair {
  /** The path of both values, such as `state.users.get("ann").roles`. */
  readonly path: string;
  readonly left: unknown;
  readonly right: unknown;
}

/**
 * Returns the outermost difference, or null if there is none. As in the hash of a state, the order of
 * a Map or a Set counts, but the order of fields and the sharing of objects do not.
 */
export function findDifference(root: ValuePair): ValuePair | null {
  const pairs = [root];
  const visited = new Map<object, Set<object>>();
  for (const pair of pairs) {
    const { left, right } = pair;
    if (Object.is(left, right)) continue;
    if (!isObject(left) || !isObject(right)) return pair;
    const partners = visited.get(left) ?? new Set();
    if (partners.has(right)) continue;
    visited.set(left, partners.add(right));
    const kind = objectKindOf(left);
    if (kind !== objectKindOf(right) || shapeOf(left, kind) !== shapeOf(right, kind)) return pair;
    for (const child of childrenOf(pair, kind)) pairs.push(child);
  }
  return null;
}

/** Returns a primitive that stands for all of an object except its children. */
function shapeOf(value: object, kind: ObjectKind): string | number {
  if (kind === "array") return (value as unknown[]).length;
  if (kind === "map" || kind === "set") return (value as Set<unknown>).size;
  return JSON.stringify(isLeaf(kind) ? toJson(value, 0) : Object.keys(value).toSorted());
}

/** Pairs the children of two objects that have the same kind and shape. */
function childrenOf({ path, left, right }: ValuePair, kind: ObjectKind): ValuePair[] {
  if (isLeaf(kind)) return [];
  if (kind === "map") {
    const others = [...(right as Map<unknown, unknown>)];
    return [...(left as Map<unknown, unknown>)].flatMap(([key, value], at) => [
      { path: `${path}.keys()[${at}]`, left: key, right: others[at]![0] },
      { path: `${path}.get(${formatValue(key)})`, left: value, right: others[at]![1] },
    ]);
  }
  if (kind === "array" || kind === "set") {
    const others = [...(right as Iterable<unknown>)];
    const items = [...(left as Iterable<unknown>)];
    return items.map((item, at) => ({ path: `${path}[${at}]`, left: item, right: others[at] }));
  }
  return Object.entries(left as PlainObject).map(([key, value]) => ({
    path: `${path}.${key}`,
    left: value,
    right: (right as PlainObject)[key],
  }));
}
