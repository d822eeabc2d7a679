/**
 * The Vitest configuration for Stryker: the unit tests of the package in the working directory. Fast
 * files run first, because the first failure kills a mutant.
 */
import { join } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { defineConfig } from "vitest/config";

/** These test files run last because they are slow. */
const SLOW = ["job-runner.test.ts", "priority.test.ts", "liveness.test.ts"];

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
    exclude: ["**/*.{isolated,sim,e2e,failover,nightly}.test.ts"],
    // Each mutant starts a worker, whose time goes mostly into loading modules.
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
    setupFiles: [join(import.meta.dirname, "../../test/support/property-seed.ts")],
    // Stryker has its own time limit, which it derives from the first run.
    testTimeout: 300_000,
    sequence: { sequencer: QuickFirst },
  },
});
