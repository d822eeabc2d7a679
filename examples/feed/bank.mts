/** The state machine. Each deposit's result names the account that it has changed, for the consumers. */
import { randomUUID } from "node:crypto";
import { defineStateMachine, type EmbeddedNode } from "raftarium/server";

export interface Deposit {
  readonly name: string;
  readonly cents: bigint;
}

export interface Account {
  readonly name: string;
  readonly balanceCents: bigint;
}

export interface Receipt {
  readonly account: Account;
  /** Only the caller may see this. */
  readonly confirmationCode: string;
}

export type BankNode = EmbeddedNode<Deposit, Receipt, "accounts", Account[]>;

/** The largest integer of SQLite. A record that the projection cannot store would block it. */
const BALANCE_CENTS_MAX = 2n ** 63n - 1n;

export const bank = defineStateMachine({
  name: "bank",
  initial: () => new Map<string, bigint>(),
  apply(balances, { name, cents }: Deposit): Receipt {
    if (!/^[a-z\d]{1,40}$/i.test(name))
      throw new Error("expected a name of 1 to 40 ASCII letters or digits");
    const balanceCents = (balances.get(name) ?? 0n) + cents;
    if (cents <= 0n || balanceCents > BALANCE_CENTS_MAX)
      throw new RangeError(`expected a positive amount that the account can hold, got ${cents}`);
    balances.set(name, balanceCents);
    return { account: { name, balanceCents }, confirmationCode: randomUUID() };
  },
  query: (balances, _query: "accounts"): Account[] =>
    Array.from(balances, ([name, balanceCents]) => ({ name, balanceCents })),
});
