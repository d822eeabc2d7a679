import { expect, test, vi } from "vitest";
import { createMemoryGauge, findOldGenerationBytes, formatHeapFlag } from "./memory.ts";

const MIB = 1024 * 1024;

test.each([
  [320, "--max-old-space-size=128", 128],
  [352, "--max-old-space-size=128 --max_old_space_size=256", 256],
  [4144, "--max-semi-space-size=16", 4096],
  [4480, "--max-semi-space-size=100", 4096],
  [596, "--max-old-space-size-percentage=5 --max-old-space-size=100", 500],
  [346, "--max-old-space-size-percentage=5 --max_old_space_size_percentage 2.5", 250],
  [4288, "", 4096],
  [200, "--max-heap-size=200", 150],
])("of a heap of %i MiB with the flags '%s', lasting objects get %i MiB", (total, flags, old) => {
  expect(findOldGenerationBytes(total * MIB, flags, 10_000)).toBe(old * MIB);
});

test.each([
  [250, "", "--max-old-space-size=250"],
  [250, "--max-heap-size=200 --max-old-space-size=100", "--max-old-space-size=250"],
  [250, "--max-heap-size=200 --max-semi-space-size=3", "--max-heap-size=262"],
  [
    250,
    "--max-old-space-size-percentage=1 --max-old-space-size=100",
    "--max-old-space-size-percentage=3",
  ],
  [10_001, "--max-old-space-size-percentage=50", null],
])("the advice for %i MiB under the flags '%s' is %s", (neededMib, flags, advice) => {
  expect(formatHeapFlag(neededMib, flags, 10_000)).toBe(advice);
});

test("a collection emits no warning, and the host program's warnings continue", async () => {
  using emitWarning = vi.spyOn(process, "emitWarning");
  await new Promise<void>((resolve) => createMemoryGauge().collect(resolve));
  expect(emitWarning).not.toHaveBeenCalled();
  expect(Reflect.get(process, "emitWarning")).toBe(emitWarning);
});
