/** Tests that the simulator finds bugs planted in a user's state machine, and passes a correct one. */
import { describe, expect, test } from "vitest";
import type { StateMachine } from "@raftarium/node";
import { defineStateMachine, type SeededRandom } from "@raftarium/node/machine";
import { COMMAND_COUNTS, simulate, type SimulationResult } from "@raftarium/simulator";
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

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Defines a byte-level tally of commands, whose methods `change` may replace. */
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
    ["a definition that reads the clock without using it", bank(() => void Date.now())],
    ["a byte-level machine", tally()],
    [
      "a machine whose query reads the clock",
      tally(() => ({ query: () => bytesOf(`${Date.now()}`) })),
    ],
  ])("%s passes, although its replicas restore snapshots", (_name, exports) => {
    const results = [1, 2, 3].map((seed) => runSeed(exports, seed));
    expect(results.map(({ violation }) => violation)).toEqual(results.map(() => null));
    expect(results.flatMap(({ faults }) => faults.map(([kind]) => kind))).toEqual(
      expect.arrayContaining([COMMAND_COUNTS.accepted, COMMAND_COUNTS.restored]),
    );
  });
});

describe("a planted bug", () => {
  const FIRST = String.raw`^replicas first differ at command \d+ \(log index \d+\), `;

  test.each([
    ["Date.now()", () => Date.now()],
    ["Date.now()", () => Math.floor(Date.now() / 3_600_000)],
    ["new Date()", () => new Date()],
    ["Math.random()", () => Math.random() < 0.1],
    ["performance.now()", () => performance.now()],
  ])("%s in one kind of command is reported at such a command, reproducibly", (call, read) => {
    const exports = bank((state, { amount }) => void (amount === 7 && (state.note = read())));
    const { seed, violation } = firstFailure(exports);
    expect(violation?.invariant).toBe("determinism");
    expect(violation?.explanation).toMatch(new RegExp(`${FIRST}.*amount: 7}.: the row note is `));
    expect(violation?.explanation).toContain(`it calls ${call}.`);
    expect(runSeed(exports, seed).violation).toEqual(violation);
  });

  test("state in an outer variable is reported", () => {
    let receipts = 0;
    const { violation } = firstFailure(bank(() => (receipts += 1)));
    expect(violation?.explanation).toMatch(
      /differ at command 1 .* the result is 2 on node \d, but 1 on .*outer variable/,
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

  test("missing state that only results reveal is reported at the first command after a restore", () => {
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

  test("an exception in a byte-level apply is reported with its command", () => {
    const { violation } = firstFailure(tally(() => ({ apply: () => JSON.parse("{") as never })));
    expect(violation?.explanation).toMatch(/throws at command 1 .*add \d+.*SyntaxError/);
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
