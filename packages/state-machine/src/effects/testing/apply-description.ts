/** Reads the text of `describeEffects` as a person would, and makes the changes that it lists. */
import { assert } from "@raftarium/raft/assert";
import { setField, type PlainObject } from "../../values/values.ts";

const STRING = /^"(?:[^"\\]|\\.)*"/;
const CONSTANTS: Readonly<Record<string, unknown>> = {
  undefined,
  null: null,
  true: true,
  false: false,
};

/** A step of a path: a key, or a position among the keys. */
type Step = { readonly key: unknown } | { readonly position: number };

function follow(state: unknown, path: readonly Step[]): unknown {
  return path.reduce((parent, step) => {
    if ("position" in step) return [...(parent as Set<unknown>).keys()][step.position];
    return parent instanceof Map
      ? parent.get(step.key)
      : (parent as PlainObject)[step.key as string];
  }, state);
}

function assign(container: unknown, key: unknown, value: unknown): void {
  if (container instanceof Set) container.add(key);
  else if (container instanceof Map) container.set(key, value);
  else setField(container as PlainObject, key as string, value);
}

function remove(container: unknown, key: unknown): void {
  if (container instanceof Map || container instanceof Set) container.delete(key);
  else Reflect.deleteProperty(container as object, key as string);
}

/** Changes `state`. "The former" refers to it before all changes, and any other path to it at that point. */
export function applyDescription(state: object, changes: readonly string[]): void {
  const actions = changes.map((text) => new ChangeReader(text, state).readChange());
  for (const act of actions) act();
}

class ChangeReader {
  readonly #state: object;
  #rest: string;

  constructor(text: string, state: object) {
    [this.#rest, this.#state] = [text, state];
  }

  readChange(): () => unknown {
    const act = this.#readStatement();
    assert(this.#rest === "", `the change must end before ${this.#rest}`);
    return act;
  }

  #readStatement(): () => unknown {
    const path = this.#readPath();
    const find = (): unknown => follow(this.#state, path);
    const write = (key: unknown, value: unknown, isSet: boolean | null): (() => void) => {
      const isNew = this.#take(/^ as a new key/) !== null;
      return () => {
        assert(isSet === null || isSet === find() instanceof Set, "only a Set contains an item");
        if (isNew) remove(find(), key);
        assign(find(), key, value);
      };
    };
    const relation = this.#take(/^ (?:contains|lacks) /);
    if (relation !== null) {
      const key = this.#readValue();
      if (relation === " lacks ") return () => remove(find(), key);
      return write(key, 0, this.#take(/^ if it is a Set, or else .* = 0/) === null ? true : null);
    }
    if (this.#take(/^ (?:is empty|has only the following items)/))
      return () => (find() as Set<unknown>).clear();
    const number = Number(
      this.#take(/^ (?:has|from byte) \d+/)
        ?.split(" ")
        .at(-1),
    );
    if (this.#take(/^ items?/)) return () => ((find() as unknown[]).length = number);
    const verb = this.#take(/^ (?:=|has the time|now holds) /);
    const value = this.#readValue();
    if (verb === " has the time ") return () => (find() as Date).setTime(Number(value));
    if (verb === " now holds ")
      return () => (find() as unknown[]).splice(0, Infinity, ...(value as unknown[]));
    if (number >= 0) return () => (find() as Uint8Array).set(value as Uint8Array, number);
    const { key } = path.pop() as { readonly key: unknown };
    return write(key, value, false);
  }

  #readPath(): Step[] {
    const name = this.#take(/^[\w$]+/);
    const path: Step[] = name === null || name === "state" ? [] : [{ key: name }];
    for (;;) {
      const position = this.#take(/^\.keys\(\)\[\d+\]/);
      const field = position === null && this.#take(/^\.[\w$]+/);
      if (position !== null) path.push({ position: Number(position.slice(8, -1)) });
      else if (field) path.push({ key: field.slice(1) });
      else if (this.#take(/^\[(?!\d+ to )/) === null) return path;
      else path.push({ key: this.#readList("]", () => this.#readItems())[0] });
    }
  }

  #readValue(): unknown {
    return this.#readItems()[0];
  }

  /** Reads one value, or a range of an array's former items. */
  #readItems(): unknown[] {
    if (this.#take(/^the former /)) {
      const found = follow(this.#state, this.#readPath());
      const range = this.#take(/^\[\d+ to \d+\]/)
        ?.match(/\d+/g)!
        .map(Number);
      return range === undefined ? [found] : (found as unknown[]).slice(range[0], range[1]! + 1);
    }
    const readItems = (): unknown[] => this.#readItems();
    if (this.#take(/^\[/)) return [this.#readList("]", readItems)];
    if (this.#take(/^Set \{/)) return [new Set(this.#readList("}", readItems))];
    const opening = this.#take(/^(?:Map )?\{/);
    if (opening === null) return [this.#readLeaf()];
    const container = opening === "{" ? {} : new Map();
    this.#readList("}", () => {
      const key = opening === "{" ? this.#take(/^[\w$]+/) : this.#readValue();
      this.#take(/^(?::| =>) /);
      assign(container, key, this.#readValue());
      return [];
    });
    return [container];
  }

  #readLeaf(): unknown {
    const quoted = this.#take(STRING);
    if (quoted !== null) {
      const text = JSON.parse(quoted) as string;
      // oxlint-disable-next-line no-restricted-globals -- The date is not read from a clock.
      return text.startsWith("1970-") ? new Date(text) : text;
    }
    const bytes = this.#take(/^Uint8Array\([^)]*\)/)
      ?.slice(11, -1)
      .replace("0x", "");
    if (bytes !== undefined)
      return Uint8Array.from(bytes.match(/\w\w/g)!, (hex) => Number.parseInt(hex, 16));
    const word = this.#take(/^-?\w+/)!;
    if (word in CONSTANTS) return CONSTANTS[word];
    return word.endsWith("n") ? BigInt(word.slice(0, -1)) : Number(word);
  }

  #readList(end: string, readItems: () => unknown[]): unknown[] {
    const items: unknown[] = [];
    while (!this.#rest.startsWith(end)) {
      items.push(...readItems());
      this.#take(/^, /);
    }
    this.#rest = this.#rest.slice(1);
    return items;
  }

  #take(pattern: RegExp): string | null {
    const [text = null] = pattern.exec(this.#rest) ?? [];
    this.#rest = this.#rest.slice(text?.length);
    return text;
  }
}
