/** Tests that each entry is applied by the rules of the release that acknowledged it. */
import { expect, test } from "vitest";
import { EntryContext, type ApplyContext } from "../apply-context.ts";
import { decodeValue, defineStateMachine, encodeValue } from "../machine/index.ts";
import type { StateMachine } from "../ports.ts";
import { timestampedEntry, versionSwitchEntry } from "./entries.ts";
import { Replica } from "./replica.ts";

const switchTo = (clusterVersion: number, version = 1) =>
  versionSwitchEntry({ clusterVersion, version }, 9, 4);

function replay(definition: { create(): StateMachine }, log: Uint8Array[]) {
  const machine = definition.create();
  const replica = new Replica(machine, { nodeId: 1, isDefined: true, monotonicMs: () => 0 });
  for (const [at, entry] of log.entries())
    replica.replicated.apply(entry, at + 1, new EntryContext(at + 1, 2));
  return decodeValue(machine.query(encodeValue(undefined)));
}

test.each([
  [
    "the context",
    (context: ApplyContext) => context,
    { index: 1 },
    { index: 5, term: 2, timeMs: 7 },
  ],
  ["an array with holes", () => Object.assign([], { length: 1 }), [undefined], [undefined]],
  ["a match", () => /a/.exec("a"), ["a"], ["a"]],
  [
    "a getter",
    () => ({
      get a() {
        return 1;
      },
    }),
    { a: 1 },
    { a: 1 },
  ],
])(
  "%s is stored before and after cluster version 1, which rejects it",
  (_, valueOf, before, after) => {
    const definition = defineStateMachine({
      name: "values",
      initial: (): unknown[] => [],
      apply: (state, _command, context) => state.push(valueOf(context)),
    });
    const command = encodeValue(null);
    const stamped = timestampedEntry(7, command);
    expect(replay(definition, [command, switchTo(1), stamped, switchTo(2), stamped])).toStrictEqual(
      [before, after],
    );
  },
);

const first = defineStateMachine({ name: "runs", initial: () => ({ runs: 0 }), apply() {} });
const migrate = ({ runs }: { runs: number }) => ({ runs: runs + 1 });
const second = defineStateMachine({ ...first, version: 2, previous: first, migrate });

test.each([
  ["an inherited migration is repeated in cluster version 1", 1, {}, 2],
  ["an inherited migration runs once in cluster version 2", 2, {}, 1],
  ["a migration that two versions name runs for both", 2, { migrate }, 2],
])("%s", (_, clusterVersion, members, runs) => {
  const third = defineStateMachine({ ...second, version: 3, previous: second, ...members });
  expect(
    replay(
      third,
      [1, 2, 3].map((version) => switchTo(clusterVersion, version)),
    ),
  ).toEqual({ runs });
});

test("a node stops at the switch to a cluster version that it does not know", () => {
  expect(() => replay(first, [switchTo(2), switchTo(3)])).toThrow(
    "run the later release of Raftarium",
  );
});
