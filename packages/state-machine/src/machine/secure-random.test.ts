import crypto from "node:crypto";
import { beforeAll, expect, test } from "vitest";
import { CLUSTER_VERSION, EntryContext, type CommandContext } from "@raftarium/node";
import type { DefinedReplica } from "./defined-replica.ts";
import { decodeOutcome, defineStateMachine, encodeValue } from "../index.ts";
import { unwrapSecureRandom, wrapSecureRandom } from "./secure-random.ts";

beforeAll(() => void wrapSecureRandom(crypto));

const savedClone = structuredClone;
const initial = () => ({ id: "", twins: [{ n: 0 }, { n: 0 }], ids: new Set(), at: new Date(0) });
type Command = (state: ReturnType<typeof initial>, context: CommandContext) => unknown;

function run(command: Command, clusterVersion: number = CLUSTER_VERSION.deterministicGlobals) {
  const definition = defineStateMachine({
    name: "a",
    initial,
    apply: (state, _, given) => command(state, given),
  });
  const machine = definition.create() as DefinedReplica;
  const context = new EntryContext(1, 1, 1, 0, false, clusterVersion);
  const outcome = decodeOutcome(machine.apply(encodeValue(undefined), 1, context).result);
  return { outcome, state: machine.copyState() };
}

test.each<[string, Command]>([
  ["a result", () => crypto.randomUUID()],
  ["a field", (state) => void (state.id = crypto.webcrypto.randomUUID())],
  ["a key", (state) => void state.ids.add(crypto.randomBytes(1)[0]! % 2)],
  ["an item", (state) => void state.twins.push({ n: crypto.randomInt(5, 7) })],
  ["a date", (state) => void state.at.setTime(crypto.getRandomValues(new Uint8Array(1))[0]! >> 7)],
  ["the choice between equal records", (state) => void (state.twins[crypto.randomInt(2)]!.n = 1)],
  ["a timer", (_, { schedule }) => schedule("a", crypto.randomInt(2), null)],
  ["a cloned state", (state) => void (state.id = savedClone(state).id + crypto.randomUUID())],
  [
    "an error",
    () => {
      if (crypto.randomInt(2) === 0) throw new Error("unlucky");
    },
  ],
])("a command is rejected every time if secure randomness decides %s", (_, command) => {
  const message: unknown = expect.stringContaining("put it into the command");
  for (let count = 0; count < 20; count += 1)
    expect(run(command)).toEqual({
      outcome: { rejection: { name: "TypeError", message } },
      state: initial(),
    });
});

test("a command whose logger creates an id takes effect once", () => {
  const logged = new Set<string>();
  const command: Command = (state, { schedule }) => {
    schedule("a", 5, [1]);
    state.ids.add(state.twins.shift());
    state.at.setTime(5);
    return state.twins.push({ n: Math.random() });
  };
  const logging: Command = (...args) => (logged.add(crypto.randomUUID()), command(...args));
  expect(run(logging)).toEqual(run(command));
  expect(logged.size).toBe(2);
});

test("a command of cluster version 3 may still store a UUID", () => {
  expect(run((state) => (state.id = crypto.randomUUID()).length, 3).outcome).toEqual({ value: 36 });
});

test("from cluster version 5, a command may store secure randomness", () => {
  const { state } = run((draft) => (draft.id = crypto.randomUUID()), CLUSTER_VERSION.effects);
  expect(state).toMatchObject({ id: expect.stringMatching(/^[\da-f-]{36}$/) });
});

test("the wrappers can be removed and installed again", () => {
  const { isProxy } = process.getBuiltinModule("node:util").types;
  unwrapSecureRandom();
  expect(isProxy(crypto.randomUUID)).toBe(false);
  expect([wrapSecureRandom(crypto), wrapSecureRandom(crypto)]).toEqual([true, false]);
  expect(run(() => crypto.randomUUID()).outcome).toHaveProperty("rejection");
});
