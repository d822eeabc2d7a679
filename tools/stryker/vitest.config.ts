/**
 * The Vitest configuration for Stryker. Fast tests run first, because the first failure kills a
 * mutant.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { defineConfig } from "vitest/config";

/** These test files run last because they are slow: each runs whole clusters. */
const SLOW = ["priority.test.ts", "liveness.test.ts"];

function slowness({ moduleId }: TestSpecification): number {
  return SLOW.findIndex((name) => moduleId.endsWith(`/${name}`));
}

class QuickFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files.toSorted((one, other) => slowness(one) - slowness(other));
  }
}

export default defineConfig({
  test: {
    include: ["src/**/*.test.ts"],
    isolate: false,
    sequence: { sequencer: QuickFirst },
  },
});
