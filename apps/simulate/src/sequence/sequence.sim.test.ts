/** Tests that sequences find and reduce bugs that need many commands, and pass correct machines. */
import { describe, expect, test } from "vitest";
import type { StateMachine } from "@raftarium/node";
import { defineStateMachine, type ApplyContext, type SeededRandom } from "@raftarium/state-machine";
import type { DefinedReplica } from "@raftarium/state-machine";
import {
  COMMAND_COUNTER_NAMES,
  commandCountOf,
  generateSequence,
  replaySequence,
  type SimulatedStateMachine,
} from "@raftarium/machine-testing";
import { clusterSequenceOf, simulate } from "@raftarium/simulator";
import { adaptModule } from "../state-machine.ts";
import { firstFailure, reduceFailure } from "../testing/sequences.ts";
import { installVirtualHost } from "../virtual-host.ts";

installVirtualHost();

const adapt = (definition: object, onLoss?: (text: string) => void): SimulatedStateMachine =>
  adaptModule({ default: defineStateMachine(definition as never) }, "machine.ts", onLoss);
const run = (machine: SimulatedStateMachine, seed = 1) =>
  generateSequence(machine, seed, 1000, false);

const reduce = (
  machine: SimulatedStateMachine,
  failure = firstFailure((seed) => run(machine, seed)),
  runsMax?: number,
) => reduceFailure(machine, failure, runsMax);

interface List {
  items: number[];
}

const list = defineStateMachine({
  name: "list",
  initial: (): List => ({ items: [] }),
  apply: (state, item: number) => void state.items.push(item),
  generateCommand: (random) => random.integer(1, 100),
});

test("a sequence depends only on its seed, restores snapshots, and has small and large steps of time", () => {
  const { violation, steps, counts } = run(adapt(list));
  expect(violation).toBeNull();
  expect(counts.commands).toBe(1000);
  expect(new Set(steps.map(({ kind }) => kind))).toEqual(
    new Set(["command", "restart", "catch-up"]),
  );
  const times = steps.flatMap((step) => ("context" in step ? [step.context.timeMs] : []));
  const gaps = times.slice(1).map((timeMs, at) => timeMs - times[at]!);
  expect(Math.min(...gaps)).toBe(0);
  expect(gaps).toEqual(expect.arrayContaining([1, 1000, 86_400_000]));
  expect(run(adapt(list)).steps).toEqual(steps);
});

test("a reduction keeps the index, the time and the random numbers of each command", () => {
  const machine = adapt({
    ...list,
    apply(state: List, _: number, { index, timeMs, random }: ApplyContext) {
      const roll = random.fraction();
      if (roll < 0.02) state.items.push(index);
      return [index, timeMs, roll];
    },
    invariant: ({ items }: List) => items.length < 3,
  });
  const { steps, before, after, exhaustedBudget } = reduce(machine);
  expect([steps.length, before?.length, after.length, exhaustedBudget]).toEqual([3, 2, 3, null]);
  expect(generateSequence(machine, 1, 1000, true).transcript!.steps).toEqual(
    expect.arrayContaining([...steps]),
  );
  expect(reduce(machine, undefined, 2)).toMatchObject({ runCount: 2, exhaustedBudget: "2 runs" });
});

test("a programming error in a rare command is reduced to that command", () => {
  const apply = (_: List, item: number) => item === 77 && (null as unknown as List).items;
  expect(reduce(adapt({ ...list, apply }))).toMatchObject({
    invariant: "no crash of its own",
    steps: [{ description: "77" }],
  });
});

test("a rare command that is not deterministic causes only a remark", () => {
  const apply = (_: List, item: number) => item === 77 && crypto.randomUUID();
  const { violation, unrepeatable } = run(adapt({ ...list, apply }));
  expect([violation, ...Object.keys(unrepeatable)]).toEqual([
    null,
    expect.stringContaining("different outcomes"),
  ]);
});

test("effects that do not build the leader's state are reported at their command", () => {
  const machine = adapt({ ...list, apply: (state: List, item: number) => (state.items = [item]) });
  const create = (): StateMachine => {
    const replica = machine.create() as DefinedReplica;
    const applyEffects: DefinedReplica["applyEffects"] = (effects) =>
      JSON.stringify(effects).includes("77") || replica.applyEffects(effects);
    return { ...replica, applyEffects } as StateMachine;
  };
  expect(reduce({ ...machine, create })).toMatchObject({
    explanation: expect.stringMatching(/^the effects of command 1 .* on the leader, but \[\]/),
    steps: [{ description: "77" }],
  });
});

test("a cluster's failure is reduced with the random numbers that its commands had", () => {
  const stateMachine = adapt({
    ...list,
    apply: (state: List, _: number, { random }: ApplyContext) =>
      (state.items = [random.fraction()]),
    invariant: ({ items: [roll = 1] }: List) => roll > 0.3 || `rolled ${roll}`,
  });
  const failure = firstFailure((seed) =>
    clusterSequenceOf({ seed, nodeCount: 3, seconds: 10, stateMachine }),
  );
  const { steps } = replaySequence(stateMachine, failure, false);
  expect(replaySequence(stateMachine, failure, false).violation).toEqual(failure.violation);
  expect(reduce(stateMachine, failure).failure.steps).toEqual(steps.slice(-1));
});

describe("generateCommandFromState", () => {
  test("a command can use an id that apply chose, and the reduction keeps the same error", () => {
    const tickets = defineStateMachine({
      name: "tickets",
      initial: () => ({ uses: new Map<number, { count: number }>() }),
      apply({ uses }, id: number | null, { random }) {
        if (id === null) uses.set(random.integer(1, 1e9), { count: 0 });
        else {
          const use = uses.get(id)!;
          use.count += 1;
          if (use.count === 2) BigInt(0.5);
        }
      },
      generateCommand: () => null,
      generateCommandFromState: ({ uses }, random) =>
        uses.size > 5 ? random.pick([...uses.keys()]) : undefined,
    });
    const { steps, explanation } = reduce(adapt(tickets));
    expect(explanation).toContain("BigInt");
    expect(steps).toHaveLength(3);
  });

  test("changes to the state are discarded", () => {
    const definition = defineStateMachine({
      name: "constant",
      initial: () => ({ items: [1], bytes: Uint8Array.of(1), date: new Date(1) }),
      apply: (_, items: number[]) => items,
      generateCommand: () => [],
      generateCommandFromState({ items, bytes, date }) {
        items.push(bytes.fill(2).length, date.setTime(2));
        return items;
      },
      invariant: ({ items, bytes, date }) => items.length + bytes[0]! + date.getTime() === 3,
    });
    const { violation, transcript } = generateSequence(adapt(definition), 1, 5, true);
    expect(violation).toBeNull();
    expect(transcript!.steps[4]!.result).toBe("[1, 1, 2]");
  });
});

describe("a byte-level machine", () => {
  /** Sums bytes. Its snapshots keep only `bits` bits, and a merging restore keeps the old sum. */
  const sum = (
    bits: number,
    exports: object = {},
    isMerging = false,
    methods: Partial<StateMachine> = {},
  ): SimulatedStateMachine => {
    const create = (): StateMachine => {
      let total = 0;
      return {
        apply(command) {
          total += command[0]!;
          return { result: new Uint8Array(), changes: [] };
        },
        query: () => Buffer.from(String(total)),
        snapshot: () => [Buffer.from(String(total % 2 ** bits))].values(),
        restore() {
          const chunks: Uint8Array[] = [];
          return {
            write: (chunk) => void chunks.push(chunk),
            end: () =>
              void (total = (isMerging ? total : 0) + Number(Buffer.concat(chunks).toString())),
          };
        },
        describe: (command) => `add ${command[0]}`,
        rows: () => [],
        ...methods,
      };
    };
    const generateCommand = (random: SeededRandom) => Uint8Array.of(random.pick([0, 128]));
    return adaptModule({ default: create, generateCommand, ...exports }, "sum.ts");
  };

  test("an incomplete snapshot is reduced to the commands and the restore that it needs", () => {
    expect(run(sum(32)).violation).toBeNull();
    const { invariant, steps } = reduce(sum(13));
    expect([invariant, commandCountOf(steps), steps.length]).toEqual([
      "snapshot completeness",
      64,
      65,
    ]);
  });

  test("a restore that keeps the earlier state is found by a catch-up", () => {
    const { violation, steps } = run(sum(32, {}, true));
    expect([violation?.invariant, steps.at(-1)?.kind]).toEqual([
      "snapshot completeness",
      "catch-up",
    ]);
  });

  test("a sequence applies the machine's maintenance commands", () => {
    const { steps } = run(sum(32, {}, false, { maintenance: () => Uint8Array.of(9) }));
    expect(steps.some((step) => step.kind === "command" && step.command[0] === 9)).toBe(true);
  });

  test("generateCommandFromState can only read the machine", () => {
    const seen: unknown[] = [];
    const generateCommandFromState = (view: Pick<StateMachine, "query">) => {
      seen.push([...Object.keys(view), Buffer.from(view.query(new Uint8Array())).toString()]);
      return Uint8Array.of(7);
    };
    run(sum(32, { generateCommandFromState }));
    expect(seen[2]).toEqual(["query", "rows", "14"]);
  });
});

describe("an upgrade", () => {
  const next = { ...list, version: 2, previous: list };
  const hasNo77 = ({ items }: List): boolean => !items.includes(77);

  test("a migration that fails on a rare state is reduced to one command and the switch", () => {
    const migrate = (state: List): object => (hasNo77(state) ? state : {});
    const { steps, explanation } = reduce({
      ...adapt({ ...next, migrate }),
      upgradeFrom: adapt(list),
    });
    expect(steps).toMatchObject([{ description: "77" }, { kind: "upgrade" }]);
    expect(explanation).toContain("found no items");
  });

  test("the new version also gets commands of the earlier one, which were in flight at the switch", () => {
    const inCents = {
      ...next,
      migrate: ({ items }: List) => ({ items: items.map((euros) => 100 * euros) }),
      generateCommand: () => 500,
      invariant: ({ items }: List) => items.every((cents) => cents % 100 === 0),
    };
    const { steps } = reduce({
      ...adapt(inCents),
      upgradeFrom: adapt({ ...list, generateCommand: () => 5 }),
    });
    expect(steps).toMatchObject([{ kind: "upgrade" }, { description: "5" }]);
  });

  test("a release that repairs the effect of the earlier one's bug passes, with a warning about the removed items", () => {
    const warnings: string[] = [];
    const repaired = {
      ...next,
      migrate: ({ items }: List) => ({ items: items.filter((item) => item !== 77) }),
      apply: (state: List, item: number) => item !== 77 && state.items.push(item),
      invariant: hasNo77,
    };
    const upgradeFrom = adapt({ ...list, invariant: hasNo77 });
    for (const seed of [1, 2, 3]) {
      const outcome = run({ ...adapt(repaired, (text) => warnings.push(text)), upgradeFrom }, seed);
      expect(outcome).toMatchObject({ violation: null, counts: { commands: 1000, upgrades: 1 } });
    }
    expect(warnings[0]).toContain("to keep the data in items");
  });

  test("an exported checkMigration fails a sequence, where the default check only warns", () => {
    const definition = defineStateMachine({ ...next, migrate: list.initial });
    const exports = { default: definition, checkMigration: () => "the items are gone" };
    const { violation } = run({
      ...adaptModule(exports, "new.ts", () => {}),
      upgradeFrom: adapt(list),
    });
    expect(violation?.explanation).toContain("the items are gone");
  });

  test("a sequence whose state grows large ends early, but still migrates", () => {
    const generateCommand = (): string => "x".repeat(20_000);
    const { violation, counts } = run({
      ...adapt({ ...next, generateCommand }),
      upgradeFrom: adapt({ ...list, generateCommand }),
    });
    expect([violation, counts.upgrades]).toEqual([null, 1]);
    expect(counts.commands).toBeLessThan(150);
  });
});

describe("a machine whose restore reorders its rows", () => {
  /** Lists at most `listedMax` of its keys, and keeps the `savedMax` lowest in a snapshot. */
  const keySet = (initialCount: number, listedMax: number, savedMax: number) => {
    const create = (): StateMachine => {
      let keys = Array.from({ length: initialCount }, (_, at) => -at);
      return {
        apply(_command, index) {
          keys.push(index);
          return { result: new Uint8Array(), changes: [] };
        },
        query: () => new Uint8Array(),
        snapshot: () =>
          [
            Buffer.from(
              keys
                .toSorted((a, b) => a - b)
                .slice(0, savedMax)
                .join(),
            ),
          ].values(),
        restore() {
          const chunks: Uint8Array[] = [];
          return {
            write: (chunk) => void chunks.push(chunk),
            end: () => void (keys = Buffer.concat(chunks).toString().split(",").map(Number)),
          };
        },
        describe: () => "add",
        rows: (rowsMax) =>
          keys.slice(0, Math.min(rowsMax, listedMax)).map((key) => ({ key: `${key}`, value: "" })),
      };
    };
    return adaptModule({ default: create, generateCommand: () => "add" }, "keys.ts");
  };

  test("it passes with more rows than the simulator requests", () => {
    expect(generateSequence(keySet(10_001, Infinity, Infinity), 1, 2, false).violation).toBeNull();
  });

  test("it passes with a limit of its own, in a sequence and in a cluster", () => {
    const stateMachine = keySet(60, 50, Infinity);
    expect(run(stateMachine).violation).toBeNull();
    expect(clusterSequenceOf({ seed: 1, nodeCount: 3, seconds: 10, stateMachine })).toBeNull();
  });

  test("a snapshot that drops rows is found, although the snapshots are equal", () => {
    expect(run(keySet(1, Infinity, 500)).violation?.invariant).toBe("snapshot completeness");
  });

  test("a cluster's incomplete snapshot is reduced to a restore without the cluster", () => {
    const stateMachine = keySet(1, Infinity, 2);
    const failure = firstFailure((seed) =>
      clusterSequenceOf({ seed, nodeCount: 3, seconds: 10, stateMachine }),
    );
    const { invariant, steps } = reduce(stateMachine, failure);
    expect([invariant, commandCountOf(steps), steps.length]).toEqual([
      "snapshot completeness",
      2,
      3,
    ]);
  });
});

const throwing = (error: Error) => (): never => {
  throw error;
};
const exhaust = (): string => "x".repeat(2 ** 30);
/** Returns an invariant that calls `fail` once the list has an item. */
const failing = (fail: () => unknown) => ({
  invariant: ({ items }: List) => items.length === 0 || fail(),
});
/** Returns a function that runs out of memory in one call, and thus on one replica. */
function exhaustOnce(): () => unknown {
  let count = 0;
  return () => (count += 1) === 4 && exhaust();
}

describe("the cause of a failure", () => {
  test.each([
    ["an invariant's message", failing(() => "RangeError: Array buffer allocation failed")],
    ["an invariant's error", failing(throwing(new RangeError("an allocation failed")))],
    [
      "an application's code",
      failing(throwing(Object.assign(new Error("full"), { code: "ENOSPC" }))),
    ],
    ["a command", { ...failing(() => false), generateCommand: () => "ENOMEM" }],
  ])("%s is not taken for an exhausted resource", (_name, members) => {
    const { invariant, exhaustion } = run(adapt({ ...list, ...members })).violation!;
    expect([invariant, exhaustion]).toEqual(["application invariant", undefined]);
  });

  test.each([
    ["the invariant", failing(exhaust)],
    [
      "a wrapped system call",
      failing(
        throwing(
          new Error("cannot save", {
            cause: Object.assign(new Error("full"), { code: "ENOSPC", syscall: "write" }),
          }),
        ),
      ),
    ],
    ["apply", { apply: exhaust }],
    ["one replica's query", { query: exhaustOnce() }],
  ])("an exhausted resource is recognized in %s", (_name, members) => {
    expect(run(adapt({ ...list, ...members })).violation?.exhaustion).toBeDefined();
  });

  test.each([
    new RangeError("Invalid time slot"),
    new TypeError("Cannot convert EUR to USD"),
    new ReferenceError("unknown order"),
  ])("%s is a rejection, although it resembles an error of the engine", (error) => {
    expect(generateSequence(adapt({ ...list, apply: throwing(error) }), 1, 3, false)).toMatchObject(
      { violation: null, errors: { [String(error)]: 3 } },
    );
  });
});

test.each([
  ["because the module has none", {}],
  ["because it returned a promise", failing(() => Promise.reject(new Error("late")))],
  [
    "queries that threw TypeError",
    { invariant: () => true, query: (_: List, query: List) => query.items },
  ],
])("a cluster and a sequence both note what they did not check: %s", (text, members) => {
  const stateMachine = adapt({ ...list, ...members });
  const notes = Object.keys(generateSequence(stateMachine, 1, 3, false).unchecked);
  expect(notes).toEqual([expect.stringContaining(text)]);
  const { faults } = simulate({ seed: 1, nodeCount: 1, seconds: 2, stateMachine });
  expect(faults.map(([name]) => name)).toContain(COMMAND_COUNTER_NAMES.unchecked + notes[0]!);
});

describe("a reduction", () => {
  /** Reduces the given commands, and returns those that remain. */
  const reduceCommands = (commands: unknown[], invariant: (state: List) => unknown): string[] =>
    reduce(adapt({ ...list, generateCommand: () => commands.shift(), invariant })).steps.map(
      ({ description }) => description,
    );
  const totalOf = (items: number[]): number => items.reduce((sum, item) => sum + item, 0);

  test("it keeps the commands without which the invariant fails with another message", () => {
    const invariant = ({ items }: List) =>
      totalOf(items) < 0 ? "overdrawn" : !items.includes(-5) || "the books do not balance";
    expect(reduceCommands([1, 9, -5], invariant)).toEqual(["9", "-5"]);
  });

  test("it lets the numbers and ids in the message change", () => {
    const invariant = ({ items }: List) =>
      !items.includes(0) || `${items.length} wait in q${items.length}: ${items.join()}`;
    expect(reduceCommands(["ann", "bob", 0], invariant)).toEqual(["0"]);
  });

  test("it removes a command together with the one that undoes it", () => {
    const invariant = ({ items }: List) => !items.includes(0) || totalOf(items) !== 100;
    expect(reduceCommands([7, 100, -7, 0], invariant)).toEqual(["100", "0"]);
  });
});
