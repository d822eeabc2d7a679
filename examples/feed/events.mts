/** The events that the server publishes, and their encoding. The browser imports this file too. */
import { parse, stringify } from "devalue";
import type { Account } from "./bank.mts";

export interface BankEvent {
  /** True if the accounts replace all earlier ones. */
  readonly isComplete: boolean;
  readonly accounts: readonly Account[];
}

/** devalue keeps the values that JSON lacks, such as bigints, Maps, dates, bytes and undefined. */
export function encodeEvent(event: unknown): string {
  // A result may have the key `__proto__`, which devalue refuses unless it gets the entries.
  return stringify(event, {
    Entries: (value: unknown) =>
      Object.hasOwn(value ?? {}, "__proto__") && Object.entries(value as object),
  });
}

export function decodeEvent(text: string): unknown {
  return parse(text, { Entries: (entries: [string, unknown][]) => Object.fromEntries(entries) });
}
