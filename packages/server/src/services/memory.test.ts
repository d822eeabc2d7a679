import { expect, onTestFinished, test, vi } from "vitest";
import {
  createMemoryGauge,
  findFlagsInEffect,
  findOldGenerationBytes,
  formatHeapFlag,
} from "./memory.ts";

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

test.each([
  [196, "--max-old-space-size=100", "", 100],
  [868, "--max-old-space-size=100", "--max-semi-space-size=200", 100],
  [3172, "--max-old-space-size=100", "--max-heap-size=2000", 100],
  [4288, "--max-old-space-size=96", "", 4096],
  [4288, "--max-old-space-size=8192", "", 4096],
  [320, "--max-old-space-size-percentage=50", "--max-old-space-size=128", 128],
])(
  "a heap of %i MiB with NODE_OPTIONS '%s' and the arguments '%s' keeps %i MiB",
  (total, options, args, old) => {
    const flags = findFlagsInEffect(total * MIB, options, args, 10_000);
    expect(findOldGenerationBytes(total * MIB, flags, 10_000)).toBe(old * MIB);
  },
);

test("the gauge ignores a limit that the program has put into NODE_OPTIONS", () => {
  const measureLimit = (): number => createMemoryGauge().measure()[0]!.limitBytes;
  const limitBytes = measureLimit();
  vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=16");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(measureLimit()).toBe(limitBytes);
});

test("a collection emits no warning, and the host program's warnings continue", async () => {
  using emitWarning = vi.spyOn(process, "emitWarning");
  await new Promise<void>((resolve) => createMemoryGauge().collect(resolve));
  expect(emitWarning).not.toHaveBeenCalled();
  expect(Reflect.get(process, "emitWarning")).toBe(emitWarning);
});
