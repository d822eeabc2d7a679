/** Remembers in this browser which lessons the user has finished. */
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";

const keyOf = (name: string): string => `raftarium.lesson.${name}`;

export function isLessonFinished(name: string): boolean {
  return readLocalStorage(keyOf(name)) !== null;
}

export function recordFinished(name: string): void {
  writeLocalStorage(keyOf(name), "finished");
}
