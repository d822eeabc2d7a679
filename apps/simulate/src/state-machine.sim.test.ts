/** Tests that the simulator finds bugs planted in a user's state machine, and passes a correct one. */
import { describe, expect, test } from "vitest";
import type { StateMachine } from "@raftarium/node";
import { defineStateMachine, type SeededRandom } from "@raftarium/state-machine";
import { COMMAND_COUNTER_NAMES } from "@raftarium/machine-testing";
import { countsWithPrefix, simulate } from "@raftarium/simulator";
import type { SimulationResult } from "@raftarium/simulator";
import { adaptModule } from "./state-machine.ts";
import { installVirtualHost } from "./virtual-host.ts";

type Exports = Readonly<Record<string, unknown>>;

installVirtualHost();

function runSeed(exports: Exports, seed: number): SimulationResult {
  const stateMachine = adaptModule(exports, "machine.ts");
  return simulate({ seed, nodeCount: 3, seconds: 10, stateMachine });
}

function firstFailure(exports: Exports): SimulationResult {
  for (let seed = 1; seed <= 40; seed += 1) {
    const result = runSeed(exports, seed);
    if (result.violation !== null) return result;
  }
  throw new Error("expected a seed to fail, but 40 seeds passed");
}

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

interface Bank {
  readonly balances: Map<string, bigint>;
  note: unknown;
}

/** Defines a bank. `after` runs after every transfer, and plants a bug. */
function bank(after: (state: Bank, transfer: Transfer) => unknown = () => null): Exports {
  const names = ["ann", "bob", "eve"];
  const definition = defineStateMachine({
    name: "bank",
    initial: (): Bank => ({ balances: new Map(names.map((name) => [name, 20n])), note: null }),
    apply(state, transfer: Transfer) {
      const { balances } = state;
      const amount = BigInt(transfer.amount);
      if (balances.get(transfer.from)! < amount) throw new Error("insufficient funds");
      balances.set(transfer.from, balances.get(transfer.from)! - amount);
      balances.set(transfer.to, balances.get(transfer.to)! + amount);
      return after(state, transfer);
    },
    generateCommand: (random) => ({
      from: random.pick(names),
      to: random.pick(names),
      amount: random.integer(1, 9),
    }),
    invariant({ balances }) {
      const total = [...balances.values()].reduce((sum, balance) => sum + balance);
      return total === 60n || `the total is ${total}`;
    },
  });
  return { default: definition };
}

/** References that a module has saved keep the host's clock and random numbers. */
const saved = { Date, now: Date.now, random: Math.random };

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Defines a byte-level state machine that sums and counts commands. `change` overrides methods. */
function tally(
  change: (state: { sum: number; count: number }) => Partial<StateMachine> = () => ({}),
): Exports {
  const create = (): StateMachine => {
    const state = { sum: 0, count: 0 };
    return {
      apply(command) {
        state.sum += command[0]!;
        state.count += 1;
        return { result: bytesOf("ok"), changes: [] };
      },
      query: () => bytesOf(JSON.stringify(state)),
      snapshot: () => [bytesOf(JSON.stringify(state))].values(),
      restore() {
        let text = "";
        return {
          write: (chunk) => void (text += new TextDecoder().decode(chunk)),
          end: () => void Object.assign(state, JSON.parse(text)),
        };
      },
      describe: (command) => `add ${command[0]}`,
      rows: () => [],
      ...change(state),
    };
  };
  return {
    default: create,
    generateCommand: (random: SeededRandom) => Uint8Array.of(random.integer(0, 255)),
  };
}

describe("a correct state machine", () => {
  test.each([
    ["a definition", bank()],
    ["a definition that uses UTC", bank(() => new Date("2030-01-01T00:00Z").getUTCHours())],
    [
      "a definition that reads the clock",
      bank((state) => (state.note = [new Date(), Math.random()])),
    ],
    ["a byte-level machine", tally()],
    [
      "a machine whose query reads the clock",
      tally(() => ({ query: () => bytesOf(`${Date.now()}`) })),
    ],
  ])("%s passes, although its replicas restore snapshots", (_name, exports) => {
    const results = [1, 2, 3].map((seed) => runSeed(exports, seed));
    expect(results.map(({ violation }) => violation)).toEqual(results.map(() => null));
    expect(results.flatMap(({ faults }) => faults.map(([kind]) => kind))).toEqual(
      expect.arrayContaining([COMMAND_COUNTER_NAMES.accepted, COMMAND_COUNTER_NAMES.restored]),
    );
  });
});

test("a definition's query runs at the time of the last command, on every replica", () => {
  const lagsMs = new Set<number>();
  const definition = defineStateMachine({
    name: "clock",
    initial: () => ({ lastMs: 0 }),
    apply: (state, _command: null) => (state.lastMs = Date.now()),
    query: ({ lastMs }) => void (lastMs > 0 && lagsMs.add(Date.now() - lastMs)),
    generateCommand: () => null,
  });
  expect(runSeed({ default: definition }, 1).violation).toBeNull();
  expect([...lagsMs]).toEqual([0]);
});

describe("a definition whose apply is not deterministic", () => {
  class Moment extends Date {}
  const DIFFERS = "gives different outcomes for the same command, state and context";
  let receipts = 0;
  const remarksOn = (read: () => unknown): string[] => {
    const { violation, faults } = runSeed(
      bank((state) => (state.note = read())),
      1,
    );
    expect(violation).toBeNull();
    return countsWithPrefix(faults, COMMAND_COUNTER_NAMES.unrepeatable).map(([text]) => text);
  };

  test.each([
    ["node:crypto", () => crypto.randomUUID(), DIFFERS],
    ["an outer variable", () => (receipts += 1), DIFFERS],
    ["a subclass of Date", () => new Moment().getTime(), "calls new Date()"],
    [
      "the time zone",
      () => new Date(0).getDate(),
      "calls Date's getDate(), which depends on the time zone",
    ],
  ])("it passes with a remark if it uses %s", (_name, read, remark) => {
    expect(remarksOn(read)).toEqual([remark]);
  });

  test("the logged clock and random numbers cause no remark", () => {
    expect(remarksOn(() => [Date.now(), Math.random()])).toEqual([]);
  });
});

describe("a planted bug", () => {
  const FIRST = String.raw`^replicas first differ at command \d+ \(index \d+\), `;

  /** Returns a byte-level machine that adds the value of `read` to its sum in some commands. */
  const reading = (read: () => unknown): Exports =>
    tally((state) => ({
      apply(command) {
        if (command[0]! % 4 === 0) state.sum += Number(read());
        return { result: bytesOf("ok"), changes: [] };
      },
    }));

  test.each([
    ["Date.now()", () => saved.now()],
    ["Date.now()", () => Math.floor(saved.now() / 3_600_000)],
    ["new Date()", () => new saved.Date()],
    ["Math.random()", () => saved.random()],
    ["performance.now()", () => performance.now()],
  ])("%s in a byte-level machine is reported at such a command, reproducibly", (call, read) => {
    const { seed, violation } = firstFailure(reading(read));
    expect(violation?.invariant).toBe("determinism");
    const [, added] = new RegExp(`${FIRST}.add (\\d+).: the answer`).exec(violation!.explanation)!;
    expect(Number(added) % 4).toBe(0);
    expect(violation?.explanation).toContain(`it calls ${call}.`);
    expect(runSeed(reading(read), seed).violation).toEqual(violation);
  });

  test.each([
    ["Date.now()", () => saved.now() > 0],
    ["getDate(), which depends on the time zone", () => new Date(0).getDate()],
    ["new Date() with a local time", () => new Date("2030-01-01T10:00")],
  ])("%s in a byte-level machine is reported although the replicas agree", (call, read) => {
    const { violation } = firstFailure(reading(read));
    expect(violation?.invariant).toBe("determinism");
    expect(violation?.explanation).toContain(`${call}, first at command `);
  });

  test.each([
    ["the row id is", () => crypto.randomUUID()],
    ["depends on the time zone, first at the initial state", () => new Date(0).getDate()],
  ])("an initial state that depends on the host is reported with '%s'", (text, read) => {
    const definition = defineStateMachine({
      name: "id",
      initial: () => ({ id: read() }),
      apply() {},
      generateCommand: () => 0,
    });
    expect(runSeed({ default: definition }, 1).violation).toMatchObject({
      invariant: "determinism",
      explanation: expect.stringContaining(text),
    });
  });

  test("a programming error in a state machine is a violation, but an error thrown on purpose is only counted", () => {
    const { violation } = firstFailure(bank(({ note }) => (note as { id: number }).id));
    expect(violation?.explanation).toMatch(
      /^command 1 .*TypeError: Cannot read .* programming error/,
    );
    const intended = runSeed(
      bank((_, { amount }) => {
        throw new TypeError(`got ${amount}`);
      }),
      1,
    );
    expect(intended.violation).toBeNull();
    expect(intended.faults.map(([kind]) => kind)).toContain(
      `${COMMAND_COUNTER_NAMES.error}TypeError: got N`,
    );
  });

  test("a byte-level machine that keeps state in an outer variable is reported", () => {
    let receipts = 0;
    const { violation } = firstFailure(
      tally(() => ({ apply: () => ({ result: bytesOf(`${(receipts += 1)}`), changes: [] }) })),
    );
    expect(violation?.explanation).toMatch(
      /differ at command 1 .* the result is "2" on node \d, but "1" on .*outer variable/,
    );
  });

  test("a field that is missing from snapshots is reported at the first restore", () => {
    const { violation } = firstFailure(
      tally((state) => ({ snapshot: () => [bytesOf(`{"sum":${state.sum}}`)].values() })),
    );
    expect(violation?.invariant).toBe("snapshot completeness");
    expect(violation?.explanation).toMatch(
      new RegExp(`${FIRST}.add \\d+.: .*taken after this command`),
    );
  });

  test("state that is missing from snapshots and visible only in results is reported at the first command after a restore", () => {
    const { violation } = firstFailure(
      tally(() => {
        let receipts = 0;
        return { apply: () => ({ result: bytesOf(`${(receipts += 1)}`), changes: [] }) };
      }),
    );
    expect(violation?.invariant).toBe("snapshot completeness");
    expect(violation?.explanation).toMatch(/the result is .* snapshot taken after command \d+/);
  });

  test("a snapshot that reflects later commands is reported", () => {
    const { violation } = firstFailure(
      tally((state) => ({
        *snapshot() {
          yield bytesOf(`{"sum":${state.sum},`);
          yield bytesOf(`"count":${state.count}}`);
        },
      })),
    );
    expect(violation?.explanation).toMatch(/^a snapshot that was begun before command 1 /);
  });

  test("a violation of the machine's invariant is reported at the command that causes it", () => {
    const { violation } = firstFailure(
      bank(({ balances }, { from, to, amount }) => {
        if (from === to && amount === 3) balances.set(to, balances.get(to)! + 3n);
      }),
    );
    expect(violation?.invariant).toBe("application invariant");
    expect(violation?.explanation).toMatch(
      /^the invariant fails after command \d+ .*from: (".*"), to: \1, amount: 3}`: the total is 63$/,
    );
  });

  test("a byte-level machine's exported invariant is checked", () => {
    const { violation } = firstFailure({
      ...tally(),
      invariant: (machine: StateMachine) =>
        !new TextDecoder().decode(machine.query(new Uint8Array())).includes('"count":5'),
    });
    expect(violation?.explanation).toMatch(/^the invariant fails after command 5 /);
  });

  test.for([
    ["apply", { apply: () => ({ result: "ok" }) }],
    ["snapshot", { snapshot: () => ["{}"].values() }],
  ] as const)("a string from a byte-level %s is reported", ([member, change]) => {
    const { violation } = runSeed(
      tally(() => change as never),
      1,
    );
    expect(violation?.explanation).toMatch(new RegExp(`expected ${member} to .*Uint8Array`));
  });

  test("an exception in a byte-level apply is reported with its command", () => {
    const { violation } = firstFailure(tally(() => ({ apply: () => JSON.parse("{") as never })));
    expect(violation?.explanation).toMatch(/throws at command 1 .*add \d+.*SyntaxError/);
  });
});

describe("a rolling upgrade", () => {
  const first = defineStateMachine({
    name: "sum",
    initial: () => ({ sum: 0, atMs: 0 }),
    apply: (state, add: number, { timeMs, random }) =>
      Object.assign(state, { sum: state.sum + add * random.integer(1, 3), atMs: timeMs }).sum,
    generateCommand: (random) => random.integer(1, 9),
  });
  const changed = { ...first, apply: (state: { sum: number }, add: number) => (state.sum += add) };
  const next = { ...changed, version: 2, previous: first };
  const network = {
    delayUsMin: 500,
    jitterUs: 2000,
    dropRate: 0.02,
    duplicateRate: 0.02,
    reorder: true,
    cutsStopFlying: true,
  };
  const upgradeTo = (spec: object, oldExports = {}): SimulationResult => {
    const upgradeFrom = adaptModule({ default: first, ...oldExports }, "old.ts");
    const machine = adaptModule({ default: defineStateMachine(spec as never) }, "new.ts");
    return simulate({
      seed: 1,
      nodeCount: 3,
      seconds: 10,
      // The upgrade begins only after up to 30 commands, which some sampled settings do not reach.
      overrides: {
        faults: [],
        syncUsMin: 200,
        syncJitterUs: 200,
        network,
        clientCount: 2,
        thinkUs: 100_000,
        restUs: 0,
      },
      stateMachine: { ...machine, upgradeFrom },
    });
  };

  test.each([
    ["raises its state machine version", next],
    ["changes apply and keeps its version", changed],
  ])("a rolling upgrade to a release that %s passes", (_name, spec) => {
    const { violation, faults } = upgradeTo(spec);
    expect(violation).toBeNull();
    expect(faults).toContainEqual([COMMAND_COUNTER_NAMES.upgraded, 1]);
  });

  test("an upgrade says so if the new release cannot generate the earlier one's commands", () => {
    const fromState = { generateCommandFromState: () => undefined };
    const isNoted = (spec: object): boolean =>
      upgradeTo(spec, fromState).faults.some(([name]) => name.includes("generateCommandFromState"));
    expect([next, { ...next, ...fromState }].map(isNoted)).toEqual([true, false]);
  });

  test.each([
    [
      "changes the state's shape and keeps its version",
      {
        ...first,
        initial: () => ({ sum: 0, atMs: 0, added: [] }),
        apply: (state: { added: number[] }, add: number) => state.added.push(add),
      },
      /Raise the version|reading 'push'/,
    ],
    ["has dropped the version in force", { ...changed, version: 2 }, "expected version 1"],
    ["migrates wrongly", { ...next, migrate: () => ({ sum: 1 }) }, "found no atMs"],
    ["resets a field", { ...next, migrate: first.initial }, "to keep the data in sum"],
    [
      "reads the clock in migrate",
      { ...next, migrate: (state: object) => ({ ...state, atMs: saved.now() }) },
      "it calls Date.now()",
    ],
    ["throws in migrate", { ...next, migrate: () => JSON.parse("") }, "at the switch to version 2"],
  ])("a release that %s is reported", (_name, spec, message) => {
    expect(upgradeTo(spec).violation?.explanation).toMatch(message);
  });
});

test.each([
  [{}, "expected machine.ts to export a function by default, got undefined"],
  [{ ...tally(), generateCommand: undefined }, "found none; export function generateCommand"],
  [
    { default: defineStateMachine({ name: "idle", initial: () => ({}), apply: () => null }) },
    "expected a command generator in machine.ts, found none; add generateCommand",
  ],
])("an unsuitable module is rejected (case %#)", (exports, message) => {
  expect(() => adaptModule(exports, "machine.ts")).toThrow(message);
});
