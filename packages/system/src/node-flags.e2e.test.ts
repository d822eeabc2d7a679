/** Tests the choice of a standalone node's flags against real executables. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BASE_NODE_FLAGS, chooseNodeFlags } from "./node-flags.ts";

const GIB = 1024 ** 3;
const plain = { execPath: process.execPath, execArgv: [] };

test("a node keeps the memory reducer unless it has more than 2 GiB", () => {
  const small = ["--no-allocation-site-pretenuring", ...BASE_NODE_FLAGS];
  expect(chooseNodeFlags(2 * GIB, plain)).toEqual(small);
  expect(chooseNodeFlags(2 * GIB + 1, plain)).toEqual(["--no-memory-reducer", ...small]);
});

test("a flag that Node.js refuses is omitted", () => {
  const execPath = join(mkdtempSync(join(tmpdir(), "raftarium-flags-")), "node");
  writeFileSync(execPath, '#!/bin/sh\n[ "$1" = --no-memory-reducer ]\n', { mode: 0o755 });
  expect(chooseNodeFlags(4 * GIB, { ...plain, execPath })).toEqual([
    "--no-memory-reducer",
    ...BASE_NODE_FLAGS,
  ]);
});

test("the user's settings of the two flags follow ours, and no other flag is copied", () => {
  const own = ["--memory_reducer", "--allocation-site-pretenuring"];
  const flags = chooseNodeFlags(4 * GIB, { ...plain, execArgv: ["--inspect", ...own] });
  expect(flags.slice(2)).toEqual([...own, ...BASE_NODE_FLAGS]);
});
