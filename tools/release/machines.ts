/**
 * State machines that store every kind of value and every argument that a release offers. A record
 * contains a copy of this file, so it imports only types, and a change affects only later records.
 */
/* oxlint-disable no-new-array, no-sparse-arrays, unicorn/no-array-sort -- users' programs do this */
import type { StateMachine } from "@raftarium/node";
import type * as Server from "../../apps/raftarium/libraries/server.ts";

type State = Record<string, unknown>;
/** Release 0.2.0 passes only the index. */
type Context = Partial<Server.MigrationContext<Command>>;

interface PlainCommand {
  readonly name: string;
  readonly argument: unknown;
}

export type Job = PlainCommand & { readonly type: "job" };
export type Command = PlainCommand | Job;

/** Describes a value with everything that `apply` could observe: order, holes, classes and sharing. */
function show(value: unknown, seen: unknown[] = []): string {
  if (typeof value === "string")
    return value.length > 1e6
      ? `${value.length} of ${[...new Set(value)].join()}`
      : JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null)
    return Object.is(value, -0) ? "-0" : String(value);
  if (seen.includes(value)) return `#${seen.indexOf(value)}`;
  seen.push(value);
  const entries = value instanceof Map || value instanceof Set ? [...value.entries()] : [];
  const parts = [
    ...(value instanceof Date ? [value.getTime()] : []),
    ...entries.map(([key, item]) => `${show(key, seen)} => ${show(item, seen)}`),
    ...Reflect.ownKeys(value).map(
      (key) => `${String(key)}: ${show(Reflect.get(value, key), seen)}`,
    ),
  ];
  return `${(Object.getPrototypeOf(value) as object | null)?.constructor.name ?? "Dictionary"}{${parts.join(", ")}}`;
}

/** Returns the values that a command can carry. */
export const plainValues = (): State => ({
  primitives: [
    "",
    "é\u0000😀\ud800",
    1.5,
    -0,
    Number.NaN,
    Infinity,
    -Infinity,
    true,
    null,
    undefined,
    -(2n ** 70n),
  ],
  object: { b: 1, a: undefined, 2: 2, $map: "not a tag" },
  protoKey: JSON.parse('{"__proto__":1}'),
  map: new Map<unknown, unknown>([
    [{ id: 1 }, [1]],
    [Number.NaN, 2n],
  ]),
  set: new Set([3, "3", { id: 3 }]),
  dates: [new Date(86_400_000), new Date(Number.NaN)],
  bytes: [new Uint8Array([0, 255]), new Uint8Array([1, 2, 3]).subarray(1)],
});

function useContext({ index, term, timeMs, random }: Context): unknown[] {
  // A command without a time was appended by 0.2.0, whose programs read only the index.
  if ((timeMs ?? 0) === 0) return [index];
  return [
    index,
    term,
    timeMs,
    random?.integer(1, 1e6),
    random?.fraction(),
    random?.happens(0.5),
    random?.pick([1, 2, 3, 4]),
  ];
}

const containers = () => ({
  list: [3, 1, 2],
  object: { a: 1, b: 2 } as State,
  map: new Map([[1, { n: 1 }]]),
  set: new Set([1, 2]),
  date: new Date(0),
  bytes: new Uint8Array(2),
});
const containersIn = (state: State) => state["containers"] as ReturnType<typeof containers>;
const longContainers = () => ({
  list: Array.from({ length: 60 }, (_, n) => ({ n })),
  bytes: new Uint8Array(160),
});

/** Each command stores its function's result under its name. A release may reject some of them. */
const VALUES: Record<string, (state: State, command: Command, context: Context) => unknown> = {
  plain: plainValues,
  command: (_state, command) => command,
  context: (_state, _command, context) => context,
  "context in a map": (_state, _command, context) => new Map([[1, { context }]]),
  "spread context": (_state, _command, context) => ({ ...context }),
  "context as JSON": (_state, _command, context) => JSON.stringify(context),
  "members of the context": (_state, _command, context) => useContext(context),
  // The commands that follow give the timers that are due the time to fire.
  timers(_state, _command, { schedule, cancel }) {
    const command = { name: "fired timer", argument: plainValues() };
    schedule!("due", 0, command);
    // From cluster version 5, this timer stays, with its attempts and its error.
    schedule!("rejected", -0.5, { name: "function", argument: null });
    for (const key of ["é\ud800", "", "canceled", "é\ud800"]) schedule!(key, 1e15, command);
    cancel!("canceled");
  },
  "fired timer": (_state, command, context) => [command, useContext(context)],
  // The first word of a key tells the recorder's handler what to do with the job.
  jobs(_state, _command, context) {
    const { index, enqueue, cancel } = context as Server.CommandContext<Command>;
    for (const fate of ["running", "retried", "completed", "rejected", "canceled", "running"]) {
      const key = `${fate} é\ud800 ${index}`;
      enqueue(key, { type: "job", name: "completed jobs", argument: [key, plainValues()] });
    }
    cancel(`canceled é\ud800 ${index}`);
  },
  "completed jobs": (state, command) => [
    ...((state["completed jobs"] as unknown[] | undefined) ?? []),
    ...("type" in command ? [command.argument] : []),
  ],
  // The release that added timers also made these globals deterministic.
  globals: (_state, _command, { schedule }) =>
    schedule && [new Date(), Math.random(), Math.random()],
  // From cluster version 5, these changes span several entries.
  "large change": () => "é".repeat(1_200_000),
  buffer: () => Buffer.from("ab"),
  dictionary: () => Object.assign(Object.create(null) as object, { a: 1 }),
  frozen: () => Object.freeze({ list: Object.freeze([1]) }),
  cycle() {
    const shared: State = {};
    return Object.assign(shared, { self: shared, twice: [shared, shared] });
  },
  "preallocated array": () => new Array<unknown>(3),
  "array with a hole": () => [1, , 3],
  "array subclass": () => class List extends Array {}.of(1),
  match: () => "a=1".match(/(?<name>\w)=(\d)/),
  getter: (): { price: number; total: number } => ({
    price: 2,
    get total(): number {
      return this.price * 3;
    },
  }),
  "symbol key": () => ({ a: 1, [Symbol("hidden")]: 2 }),
  "non-enumerable property": () => Object.defineProperty({ a: 1 }, "hidden", { value: 2 }),
  "built-ins with properties": () =>
    [new Map([[1, 2]]), new Set([1]), new Date(0)].map((each) => Object.assign(each, { extra: 1 })),
  containers,
  "changes in place"(state) {
    const { list, object, map, set, date, bytes } = containersIn(state);
    list.sort((a, b) => a - b).splice(1, 1, 7, 8);
    delete object["a"];
    object["a"] = map.get(1);
    map.set(2, { n: (map.get(1)!.n += 1) }).delete(1);
    set.add(3).delete(1);
    date.setUTCFullYear(2000);
    bytes[1] = 9;
    return object;
  },
  "long containers": longContainers,
  // From 0.19.0, the log has only the runs that moved, and the ranges that changed.
  "changes in long containers"(state) {
    const { list, bytes } = state["long containers"] as ReturnType<typeof longContainers>;
    list.push({ n: 19.5 });
    list.sort((a, b) => a.n - b.n);
    [bytes[3], bytes[150]] = [1, 2];
  },
  "skipped index": (state) => (containersIn(state).list[6] = 1),
  "longer array": (state) => (containersIn(state).list.length = 9),
  "deleted item": (state) => Reflect.deleteProperty(containersIn(state).list, 0),
  "view of the stored values": (state) =>
    show([state["match"], state["preallocated array"], state["getter"], state["context"]]),
  "class instance": () => new URLSearchParams(),
  function: () => () => 1,
  exception(state) {
    containersIn(state).list.push(99);
    throw new Error("the change must be discarded");
  },
};

export const COMMAND_NAMES = Object.keys(VALUES);

function migrateTimers({ timers, schedule, cancel }: Context): unknown[] {
  const before = timers!();
  cancel!("");
  schedule!("migrated", 2e15, { name: "fired timer", argument: null });
  return [before, timers!()];
}

/** Converts a job that has failed, and adds a new one. */
function migrateJobs({ jobs, enqueue, index }: Context): unknown[] {
  const before = jobs!();
  for (const { key } of before.filter((job) => job.key.startsWith("retried")))
    enqueue!(key, { type: "job", name: "completed jobs", argument: [key, "converted"] });
  const key = `running since the migration ${index}`;
  enqueue!(key, { type: "job", name: "completed jobs", argument: [key] });
  return [before, jobs!()];
}

/** Returns a definition whose query describes each entry of its state. Each later version migrates from the one before. */
export function defineValues(
  server: typeof Server,
  version = 1,
): Server.StateMachineDefinition<State, Command, void, void, string[]> {
  const spec = {
    name: "values",
    initial: (): State => ({ initial: plainValues() }),
    apply(state: State, command: Command, context: Context): void {
      state[command.name] = VALUES[command.name]!(state, command, context);
    },
    query(state: State): string[] {
      const seen: unknown[] = [];
      return Object.entries(state).map(([name, value]) => `${name} = ${show(value, seen)}`);
    },
  };
  if (version === 1) return server.defineStateMachine(spec);
  return server.defineStateMachine({
    ...spec,
    version,
    previous: defineValues(server, version - 1),
    migrate: (state: State, context?: Context) => {
      const added = {
        migrated: Object.keys(state).length,
        // Release 0.3.0 passes no context.
        ...(context && { "context of migrate": [useContext(context), context] }),
        ...(context?.timers && { "timers at migrate": migrateTimers(context) }),
        ...(context?.jobs && { "jobs at migrate": migrateJobs(context) }),
      };
      return { ...state, ...(version === 2 ? added : { [`version ${version}`]: added }) };
    },
  });
}

/** Describes the pending timers, without the number of attempts, which keeps rising. */
export async function describeTimers(node: Pick<Server.EmbeddedNode, "timers">): Promise<string[]> {
  return (await node.timers())
    .map(({ key, atMs, command, error }) => `timer ${show([key, atMs, command, error])}`)
    .sort();
}

export async function describeJobs(node: Pick<Server.EmbeddedNode, "jobs">): Promise<string[]> {
  return (await node.jobs()).map((job) => `job ${show(job)}`);
}

/** The forms that `stateHash` can return. A journal uses the next one after each command. */
export const HASH_FORMS: readonly ((
  hash: number,
) => ReturnType<NonNullable<StateMachine["stateHash"]>>)[] = [
  Number,
  BigInt,
  String,
  (hash) => Buffer.from(`${hash}`),
  function* (hash) {
    yield;
    return hash;
  },
];

/** Returns a byte-level machine whose state is a line for each call of `apply`. */
export function createJournal(hasContext: boolean, hasHash = false): StateMachine {
  let journal = "";
  return {
    apply(command, index, context) {
      journal += `${show([[...command], index, hasContext && useContext(context!)])}\n`;
      return { result: command, changes: [], ...(hasContext && { checksum: journal.length }) };
    },
    ...(hasHash && {
      stateHash: () => HASH_FORMS[journal.split("\n").length % HASH_FORMS.length]!(journal.length),
    }),
    query: () => Buffer.from(journal),
    describe: () => "a command",
    rows: () => [],
    snapshot: () => [Buffer.from(journal)].values(),
    restore() {
      let text = "";
      return {
        write: (chunk) => void (text += Buffer.from(chunk).toString()),
        end: () => void (journal = text),
      };
    },
  };
}
