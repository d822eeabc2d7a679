/** Remembers in this browser which challenges are solved, and with how few actions. */
import { pluralize } from "@raftarium/bytes";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";

const keyOf = (name: string): string => `raftarium.challenge.${name}`;

/** Returns the fewest actions with which the user has solved a challenge, or null. */
export function fewestActionsToSolve(name: string): number | null {
  const count = Number(readLocalStorage(keyOf(name)));
  return Number.isSafeInteger(count) && count > 0 ? count : null;
}

export function recordSolved(name: string, count: number): void {
  writeLocalStorage(keyOf(name), String(Math.min(count, fewestActionsToSolve(name) ?? count)));
}

export function formatActionCount(count: number): string {
  return pluralize(count, "action");
}
