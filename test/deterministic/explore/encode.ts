/**
 * Encodes a node's state as canonical text, so that two nodes with the same text behave identically.
 * The encoder walks every field of the real core, and records which fields share a mutable object. It
 * loses information only where abstractions.ts names the exact path of a field, and it throws on
 * state that it cannot read.
 */
import type { Message } from "@raftarium/raft";
import {
  IMMUTABLE,
  MESSAGE_ABSTRACTION_RULES,
  NODE_ABSTRACTION_RULES,
  type AbstractionContext,
  type CoreFields,
  type AbstractionRule,
  type AbstractionRules,
} from "./abstractions.ts";
import type { NodeStorage } from "./disk.ts";

/** The fields that hold a node id. Maps and sets have node ids as keys. */
const NODE_FIELDS = new Set(["votedFor", "leaderId", "to", "from", "targetId", "nodeId"]);
/** The lists of node ids. Their order has no effect. */
const UNORDERED_NODE_LISTS = new Set(["voters", "votersOutgoing", "learners"]);
const NO_RULES: AbstractionRules = {};

export interface EncodeOptions {
  /** The permutation to apply to node ids. */
  readonly permutation: readonly number[];
  /** False if no read can occur. */
  readonly hasReads: boolean;
  /** Replaces `NODE_ABSTRACTION_RULES`. */
  readonly rules?: AbstractionRules | undefined;
}

export function encodeNode(
  core: object,
  storage: NodeStorage,
  { permutation, hasReads, rules = NODE_ABSTRACTION_RULES }: EncodeOptions,
): string {
  const context = { core: core as CoreFields, permutation, hasReads };
  return new Encoder(permutation, context).encode("node", { core, storage }, rules, false);
}

export function encodeMessage(
  from: number,
  to: number,
  message: Message,
  permutation: readonly number[],
): string {
  return new Encoder(permutation, null).encode(
    "",
    { from, to, message },
    MESSAGE_ABSTRACTION_RULES,
    true,
  );
}

class Encoder {
  readonly #permutation: readonly number[];
  readonly #context: AbstractionContext | null;
  /** The mutable objects seen so far, numbered in the order of their first visit. */
  readonly #visited = new Map<object, number>();

  constructor(permutation: readonly number[], context: AbstractionContext | null) {
    this.#permutation = permutation;
    this.#context = context;
  }

  encode(name: string, value: unknown, rules: AbstractionRules, isImmutable: boolean): string {
    if (typeof value === "function" || typeof value === "symbol")
      throw unreadable(name, typeof value);
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value !== "object" || value === null) {
      const isNodeId = NODE_FIELDS.has(name) || UNORDERED_NODE_LISTS.has(name);
      return String(isNodeId ? this.#permuted(value) : value);
    }
    const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set;
    // A collection's rules apply to its items, so `IMMUTABLE` does not cover the collection itself.
    isImmutable ||= !isCollection && rules[IMMUTABLE] === true;
    if (!isImmutable) {
      const number = this.#visited.get(value);
      if (number !== undefined) return `&${number}`;
      this.#visited.set(value, this.#visited.size);
    }
    if (value instanceof Uint8Array) return `#${value.join(".")}`;
    if (Array.isArray(value)) {
      const items = value.map((item) => this.encode(name, item, rules, isImmutable));
      // Withheld messages are released by ticket, and the network reorders them anyway.
      const isUnordered = name === "withheld" || UNORDERED_NODE_LISTS.has(name);
      return `[${(isUnordered ? items.toSorted() : items).join()}]`;
    }
    if (value instanceof Map || value instanceof Set) {
      const cells = [...(value as Map<unknown, unknown>).entries()].map(
        ([key, cell]) => [this.encode("nodeId", key, NO_RULES, isImmutable), cell] as const,
      );
      // Sort before encoding, because shared objects are numbered in the order of their first
      // visit.
      cells.sort(([left], [right]) => (left < right ? -1 : 1));
      const texts = cells.map(([key, cell]) =>
        value instanceof Set ? key : `${key}:${this.encode("", cell, rules, isImmutable)}`,
      );
      return `{${texts.join()}}`;
    }
    return this.#fields(name, value, rules, isImmutable);
  }

  #fields(name: string, object: object, rules: AbstractionRules, isImmutable: boolean): string {
    requireReadable(name, object);
    let text = "(";
    for (const key of Reflect.ownKeys(object)) {
      const field = String(key);
      const rule: AbstractionRule = Object.hasOwn(rules, field) ? rules[field]! : NO_RULES;
      let value = (object as Record<PropertyKey, unknown>)[key];
      if (typeof rule === "function") {
        value = rule(value as never, this.#context!);
        if (value === undefined) continue;
      }
      const nested = typeof rule === "function" ? NO_RULES : rule;
      text += `${field}:${this.encode(field, value, nested, isImmutable)} `;
    }
    return `${text})`;
  }

  #permuted(value: unknown): unknown {
    return typeof value === "number" ? (this.#permutation[value] ?? value) : value;
  }
}

const readablePrototypes = new WeakSet<object>([Object.prototype]);

/** @throws Error if reflection cannot see all of an object's state, as with a WeakMap or a #field. */
function requireReadable(name: string, object: object): void {
  const prototype = Object.getPrototypeOf(object) as object | null;
  if (prototype === null || readablePrototypes.has(prototype)) return;
  const { constructor } = prototype;
  if (/\.#\w|\[native code\]/.test(String(constructor))) {
    throw unreadable(name, `${constructor.name} with hidden fields`);
  }
  requireReadable(name, prototype);
  readablePrototypes.add(prototype);
}

function unreadable(name: string, found: string): Error {
  return new Error(
    `cannot encode ${name}: expected plain data, found a ${found}; ` +
      "use ordinary fields, or add a rule to abstractions.ts",
  );
}
