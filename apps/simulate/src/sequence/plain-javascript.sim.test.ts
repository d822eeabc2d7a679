/** Tests that sequences notice where drafts differ from plain JavaScript, on any version of Node.js. */
import { deepStrictEqual } from "node:assert";
import { randomInt } from "node:crypto";
import { types } from "node:util";
import { expect, test } from "vitest";
import { defineStateMachine, type ApplyContext } from "@raftarium/state-machine";
import { compareWithPlain, generateSequence } from "@raftarium/machine-testing";
import { adaptModule } from "../state-machine.ts";
import { installVirtualHost, runOnVirtualHost } from "../virtual-host.ts";

installVirtualHost();

const initial = () => ({
  users: new Map([["ann", { roles: new Set(["admin"]) }]]),
  jobs: new Set([1, 2]),
  list: [3, 1, 2],
  note: null as unknown,
});

type State = ReturnType<typeof initial>;
type Apply = (state: State, command: number, context: ApplyContext) => unknown;

const first = defineStateMachine({ name: "team", initial, apply() {}, generateCommand: () => 7 });
const adapt = (members: object) =>
  adaptModule({ default: defineStateMachine({ ...first, ...members }) }, "machine.ts");

function run(machine: ReturnType<typeof adapt>, commandCount = 3) {
  const outcome = generateSequence(machine, 1, commandCount, false);
  return {
    violation: outcome.violation?.explanation ?? null,
    difference: compareWithPlain(machine, outcome),
  };
}

/** Copies a Set as lodash's `cloneDeep` does. */
const copyRoles: Apply = ({ users }) => {
  const user = users.get("ann")!;
  user.roles = new Set(types.isSet(user.roles) ? user.roles : []);
};

test.each<[string, Apply]>([
  ['state.users.get("ann").roles is Set {} on a node, but Set {"admin"} on plain data', copyRoles],
  [
    'the result is the error "no Map" on a node, but undefined on plain data',
    ({ users }) => {
      if (!types.isMap(users)) throw new Error("no Map");
    },
  ],
  ["state.note is {} on a node", (state) => (state.note = types.isProxy(state) ? {} : { id: 1 })],
  ["result is Uint8Array", (state) => Uint8Array.of(Number(types.isProxy(state)))],
  ["result.keys()[0] is true on a node", (state) => new Map([[types.isProxy(state), 1]])],
])("a passing sequence reports that %s", (text, apply) => {
  expect(run(adapt({ apply }))).toEqual({
    violation: null,
    difference: expect.stringContaining(`after command 1, \`7\`, ${text}`),
  });
});

test.each<[string, Apply]>([
  ["uses its context", (state, _, context) => (state.note = [context, context.random.fraction()])],
  ["reads the clock", (state) => (state.note = [new Date(), Math.random(), new Date(Number.NaN)])],
  ["creates a cycle", (state) => void (state.note = { state })],
  ["calls structuredClone", (state) => (state.users = structuredClone(state.users))],
  [
    "is rejected on both sides",
    (state) => {
      state.list.pop();
      throw new Error(String(types.isProxy(state)));
    },
  ],
])("a command that %s has no difference", (_name, apply) => {
  expect(run(adapt({ apply }))).toEqual({ violation: null, difference: null });
});

test("the commands of a large state are sampled until the end of the sequence", () => {
  let comparedCount = 0;
  const apply: Apply = (state) => {
    if (!types.isProxy(state)) comparedCount += 1;
    state.note = "x".repeat(10_000);
    return state.list.push(0) > 150 && types.isProxy(state);
  };
  expect(run(adapt({ apply }), 200).difference).toContain("result is true");
  // The difference is repeated 30 times.
  expect(comparedCount).toBeLessThan(75 + 30);
});

test("an upgrade compares the new version on the migrated state", () => {
  const migrate = (state: State): State => ({ ...state, note: "migrated" });
  const apply: Apply = (state) => types.isProxy(state) && state.note;
  const next = adapt({ version: 2, previous: first, migrate, apply });
  expect(run({ ...next, upgradeFrom: adapt({}) }, 20).difference).toContain('result is "migrated"');
});

test("the invariant gets plain data, and its changes are discarded", () => {
  const machine = adapt({
    initial: () => ({ debits: new Map(), credits: new Map() }),
    apply: ({ debits }: { debits: Map<number, number> }) => debits.set(1, 1),
    invariant: ({ debits, credits }: Record<string, unknown>) => deepStrictEqual(debits, credits),
  });
  expect(run(machine).violation).toContain("the invariant fails after command 1 ");
  expect(run(adapt({ invariant: ({ list }: State) => list.pop() === 2 })).violation).toBeNull();
});

test("a command that stores a value which the state cannot hold is a violation", () => {
  const apply: Apply = (state) => void (state.note = Buffer.from("a"));
  expect(run(adapt({ apply })).violation).toContain("cannot store state.note");
});

test("a command that tosses a coin has no difference", () => {
  const apply: Apply = (state) => (state.note = randomInt(2));
  expect(run(adapt({ apply }), 50)).toEqual({ violation: null, difference: null });
});

const MISSING_METHOD_ADVICE = "proxies that do not support this call";

test("a built-in method that refuses a draft is a violation", () => {
  const apply: Apply = ({ users }) => Map.prototype.has.call(users, "ann");
  expect(run(adapt({ apply })).violation).toContain(MISSING_METHOD_ADVICE);
});

test("Temporal.Now reads the virtual clock, and only its time zone causes a remark", ({ skip }) => {
  skip(!("Temporal" in globalThis), "Temporal needs Node.js 26");
  const temporal = Reflect.get(globalThis, "Temporal") as {
    Now: Record<string, (zone: string) => object>;
  };
  const host = { nowMs: () => 0, random: () => 0, readLocale() {} };
  for (const name of Object.getOwnPropertyNames(temporal.Now)) {
    const read = (): object => temporal.Now[name]!("Asia/Tokyo");
    const { unrepeatable } = generateSequence(adapt({ apply: () => void read() }), 1, 3, false);
    expect(Object.keys(unrepeatable).length > 0, name).toBe(name === "timeZoneId");
    expect(runOnVirtualHost(host, read).constructor).toBe(read().constructor);
  }
  const time = runOnVirtualHost(host, () => temporal.Now["plainDateTimeISO"]!("Asia/Tokyo"));
  expect(JSON.stringify(time)).toBe('"1970-01-01T09:00:00"');
});
