import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { hasStartedBefore, nextIncarnation } from "./incarnation.ts";

const FILES = ["incarnation", "incarnation.copy"] as const;
let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-incarnation-"));
});

const lose = (name: string): void => rmSync(join(directory, name));
const damage = (name: string): void => writeFileSync(join(directory, name), "");

test("every start has a higher number than all before", () => {
  expect(hasStartedBefore(directory)).toBe(false);
  expect(nextIncarnation(directory, true)).toBe(1);
  expect(hasStartedBefore(directory)).toBe(true);
  for (let start = 2; start <= 5; start += 1) expect(nextIncarnation(directory, false)).toBe(start);
  expect(readdirSync(directory).toSorted()).toEqual(FILES);
});

test("a new directory of a node that was started before goes on counting; an old copy does not", () => {
  expect(nextIncarnation(directory, true, 6)).toBe(7);
  expect(nextIncarnation(directory, false, 50)).toBe(8);
});

test("also when one of the files is lost or damaged", () => {
  let last = nextIncarnation(directory, true);
  for (const spoil of [lose, damage]) {
    for (const name of FILES) {
      spoil(name);
      expect(nextIncarnation(directory, false)).toBe(last + 1);
      last += 1;
    }
  }
});

test("when both are, the node does not start, and says what to do", () => {
  nextIncarnation(directory, true);
  for (const name of FILES) damage(name);
  expect(() => nextIncarnation(directory, true)).toThrow('how often this node was started, got ""');
  for (const name of FILES) lose(name);
  expect(() => nextIncarnation(directory, false)).toThrow("got no such file; write a whole number");
  writeFileSync(join(directory, FILES[0]), "100000\n");
  expect(nextIncarnation(directory, false)).toBe(100_001);
});
