/** Logs the events of one Raft node. Usage: node my-test.ts | raftarium see */
export type See = ReturnType<typeof createSee>;
type Name = string | number;

export interface Seen {
  readonly role: string;
  readonly term: number;
  /** The candidate voted for in this term, or null if there is none. */
  readonly vote: Name | null;
  /** The number of committed entries. */
  readonly commit: number;
}

const clockUs = () => Math.round((performance.timeOrigin + performance.now()) * 1000);

/** Returns the names of an object's private fields, which only the source of its classes shows. */
function privateFieldsOf(value: object): string[] {
  const parent = Object.getPrototypeOf(value) as object | null;
  if (parent === null || parent === Object.prototype) return [];
  const names = String(parent.constructor).match(/(?<=this\.#)[\w$]+(?![\w$(])/g) ?? [];
  return [...names, ...privateFieldsOf(parent)];
}

/** Converts the values that JSON.stringify would omit or reject. */
function toPlain(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // `value` is the result of toJSON, which differs between a Buffer and a Uint8Array.
  const bytes = value instanceof ArrayBuffer ? new Uint8Array(value) : this[key];
  if (ArrayBuffer.isView(bytes))
    return `0x${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("hex")}`;
  if (typeof value === "bigint" || typeof value === "symbol") return String(value);
  if (value instanceof RegExp || value instanceof Error) return String(value);
  if (value instanceof Map || value instanceof Set) {
    const items = Array.from<unknown, string>(value, (item) => JSON.stringify([item], toPlain));
    items.sort();
    return items.flatMap((item) => JSON.parse(item) as unknown[]);
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  // JSON delivers a Buffer as this object.
  if ("type" in value && value.type === "Buffer" && "data" in value && Array.isArray(value.data))
    return `0x${Buffer.from(value.data).toString("hex")}`;
  const fields: Record<string, unknown> = {};
  for (const name in value) fields[name] = Reflect.get(value, name);
  for (const name of privateFieldsOf(value)) {
    fields[name] = Reflect.get(value, name);
    if (name in value && typeof fields[name] !== "function") continue;
    throw new Error(
      `the field #${name} of ${value.constructor.name} is private; add a getter of that name, or a toJSON method`,
    );
  }
  return fields;
}

/**
 * Call at each start of a node. `peers` is the node names, or their count if they are 0, 1, 2...
 */
export function createSee(node: Name, peers: number | readonly Name[], nowUs = clockUs) {
  const life = Math.random();
  let last = "";
  let known: readonly string[] = [];
  const jsonOrError = (value: unknown) => {
    try {
      return JSON.stringify(value, toPlain);
    } catch (error) {
      return JSON.stringify({ raft: "error", error: (error as Error).message, node, life });
    }
  };
  const print = (raft: string, event: object) => {
    process.stdout.write(`${jsonOrError({ raft, node, life, us: nowUs(), ...event })}\n`);
  };
  print("start", { peers });
  return {
    /** Call after each handler, timer and reply. `first` is the 1-based index of log[0]. */
    state(state: Seen, log: readonly object[], first = 1) {
      const now = [...Array<string>(first), ...log.map(jsonOrError)];
      let from = first;
      while (from < Math.min(now.length, known.length) && now[from] === known[from]) from += 1;
      const isSame = from >= Math.max(now.length, known.length);
      const text = jsonOrError([state, first]);
      if (isSame && text === last) return;
      [last, known] = [text, now];
      // Only the log suffix that changed is printed.
      print("state", { ...state, first, ...(!isSame && { from, log: log.slice(from - first) }) });
    },
    /** Call sent before you send a message, and got before you handle it. */
    sent: (to: Name, message: object) => print("send", { to, message }),
    got: (from: Name, message: object) => print("got", { from, message }),
    /** Call for each entry that the state machine applies, in that order. */
    applied: (index: number, command: unknown) => {
      const name =
        command instanceof Object && !(Symbol.iterator in command) && command.constructor.name;
      print("applied", { index, command, ...(name && name !== "Object" && { commandType: name }) });
    },
    /** Call when the state machine loads a snapshot that ends at `index`. */
    restored: (index: number) => print("applied", { index, snapshot: true }),
    /** Marks the node as stopped. Whatever it prints afterward is not held against it. */
    stop: () => print("stop", {}),
  };
}
