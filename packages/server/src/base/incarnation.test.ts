/** Tests the incarnation counter and its backup file. */
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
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
const corrupt = (name: string): void => writeFileSync(join(directory, name), "");

test("each start gets a higher incarnation than all earlier starts", () => {
  expect(hasStartedBefore(directory)).toBe(false);
  expect(nextIncarnation(directory, true)).toBe(1);
  expect(hasStartedBefore(directory)).toBe(true);
  for (let start = 2; start <= 5; start += 1) expect(nextIncarnation(directory, false)).toBe(start);
  expect(readdirSync(directory).toSorted()).toEqual(FILES);
});

test("the incarnation of a new directory continues from the launcher's start count, which an existing directory ignores", () => {
  expect(nextIncarnation(directory, true, 6)).toBe(7);
  expect(nextIncarnation(directory, false, 50)).toBe(8);
});

test.each(FILES)("the incarnation keeps increasing if %s is lost", (name) => {
  nextIncarnation(directory, true);
  lose(name);
  expect(nextIncarnation(directory, false)).toBe(2);
});

test.each(FILES)("startup fails if %s is damaged", (name) => {
  nextIncarnation(directory, true);
  corrupt(name);
  expect(() => nextIncarnation(directory, false)).toThrow(`${name} is damaged`);
});

test("startup fails with advice if both counter files are lost", () => {
  nextIncarnation(directory, true);
  for (const name of FILES) lose(name);
  expect(() => nextIncarnation(directory, false)).toThrow("got no such file; write a whole number");
  writeFileSync(join(directory, FILES[0]), "100000\n");
  expect(nextIncarnation(directory, false)).toBe(100_001);
});

/** Makes the next replacement of each file fail with the kernel's ENOSPC. */
function fillDisk(): void {
  for (const name of FILES) symlinkSync("/dev/full", join(directory, `${name}.new`));
}

test.for([
  ["8\n", 9],
  ["9\n", 10],
  ["  00100  \r\n", 101],
  // A crash between 9 and 10 has kept only the new size, or only the new content.
  ["9\n\0", 10],
  ["10", 11],
] as const)("on a full disk, the counter %j continues with %i", ([text, next], { skip }) => {
  skip(!existsSync("/dev/full"), "this system has no /dev/full");
  for (const name of FILES) writeFileSync(join(directory, name), text);
  for (const expected of [next, next + 1]) {
    fillDisk();
    expect(nextIncarnation(directory, false)).toBe(expected);
  }
  expect(readdirSync(directory).toSorted()).toEqual(FILES);
});

test("a first start on a full disk fails with advice", ({ skip }) => {
  skip(!existsSync("/dev/full"), "this system has no /dev/full");
  fillDisk();
  expect(() => nextIncarnation(directory, true)).toThrow("the disk is full; free or add");
});
