/** Remembers in this browser the student's name, and the solved challenges with their fewest actions. */
import { pluralize } from "@raftarium/bytes";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";

const keyOf = (name: string): string => `raftarium.challenge.${name}`;

const NAME_KEY = "raftarium.student";

export const loadStudentName = (): string => readLocalStorage(NAME_KEY) ?? "";
export const saveStudentName = (name: string): void => void writeLocalStorage(NAME_KEY, name);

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
