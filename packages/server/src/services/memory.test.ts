import { expect, test } from "vitest";
import { findOldGenerationBytes } from "./memory.ts";

const MIB = 1024 * 1024;

test.each([
  [320, "--max-old-space-size=128", 128],
  [352, "--max-old-space-size=128 --max_old_space_size=256", 256],
  [4144, "--max-semi-space-size=16", 4096],
  [4288, "", 4096],
  [200, "--max-heap-size=200", 150],
])("of a heap of %i MiB with the flags '%s', lasting objects get %i MiB", (total, flags, old) => {
  expect(findOldGenerationBytes(total * MIB, flags)).toBe(old * MIB);
});
