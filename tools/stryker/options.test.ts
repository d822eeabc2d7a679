/** Tests which lines `pnpm stryker` selects, in a small git repository. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { readOptions } from "./options.ts";

const root = mkdtempSync(join(tmpdir(), "stryker-"));

function write(path: string, ...lines: string[]): void {
  const file = join(root, "packages", path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${lines.join("\n")}\n`);
}

function git(...args: string[]): void {
  const settings = ["user.name=Test", "user.email=test@example.com", "commit.gpgSign=false"];
  execFileSync("git", [...settings.flatMap((one) => ["-c", one]), ...args], { cwd: root });
}

function select(...args: string[]): string[] {
  return readOptions(args, root).targets.map(
    ({ file, lines }) => file.replace("packages/", "") + (lines ? `:${lines.join("-")}` : ""),
  );
}

beforeAll(() => {
  const moved = "export const majority = (voters) => Math.floor(voters.length / 2) + 1;";
  for (const name of ["raft", "kv", "simulator", "lessons"]) {
    write(`${name}/tsconfig.json`, '{ "extends": "../../tsconfig.pure.json" }');
  }
  write("server/tsconfig.json", '{ "extends": "../../tsconfig.node.json" }');
  write("raft/src/log.ts", "a();", "b();", "c();", "d();", moved);
  write("kv/src/old-name.ts", "renamed();");
  git("init", "--quiet");
  git("add", ".");
  git("commit", "--quiet", "--no-verify", "--message=First");

  write("raft/src/log.ts", "a();", "edited();", "added();", "c();", "d();");
  write("raft/src/quorum/size.ts", "before();", `  ${moved}`, "after();");
  rmSync(join(root, "packages/kv/src/old-name.ts"));
  write("kv/src/new-name.ts", "renamed();");
  for (const path of [
    "raft/src/log.test",
    "raft/src/testing/rig",
    "server/src/a",
    "simulator/src/a",
    "lessons/src/a",
  ]) {
    write(`${path}.ts`, `load("${path}");`);
  }
  git("add", ".");
});

test("the default is the source of the Raft core, without its test code", () => {
  expect(select()).toEqual(["raft/src/log.ts", "raft/src/quorum/size.ts"]);
});

test("a path is a folder, a file, a line or a range", () => {
  const log = "packages/raft/src/log.ts";
  expect(select("./packages/kv/", log, `${log}:2`, `${log}:4-5`)).toEqual([
    "kv/src/new-name.ts",
    "raft/src/log.ts",
    "raft/src/log.ts:2-2",
    "raft/src/log.ts:4-5",
  ]);
});

test("--since selects new pure lines, except moved lines, renamed files and the packages that simulations test", () => {
  expect(select("--since", "HEAD")).toEqual([
    "raft/src/log.ts:2-3",
    "raft/src/quorum/size.ts:1-1",
    "raft/src/quorum/size.ts:3-3",
  ]);
});

test("paths limit --since, and can name the fuzzer", () => {
  const paths = ["raft/src/log.ts:3-5", "raft/src/quorum/size.ts:2", "simulator"];
  expect(select("--since", "HEAD", ...paths.map((path) => `packages/${path}`))).toEqual([
    "raft/src/log.ts:3-3",
    "simulator/src/a.ts:1-1",
  ]);
});

test.each([
  ["log.ts", "expected a path from the repository's root"],
  ["packages/server", "expected source code of a pure package"],
  ["packages/raft/src/log.test.ts", "other than its tests"],
  ["packages/raft:1-2", "expected a file before the line range"],
  ["packages/raft/src/log.ts:0-2", 'within 1-5, got "0-2"'],
  ["packages/raft/src/log.ts:3-2", 'within 1-5, got "3-2"'],
  ["packages/raft/src/log.ts:3-6", 'within 1-5, got "3-6"'],
  ["packages/raft/src/log.ts:", 'within 1-5, got ""'],
  ["--since=unknown", 'expected a commit, got "unknown"'],
])("%s is refused", (argument, message) => {
  expect(() => select(argument)).toThrow(message);
});
