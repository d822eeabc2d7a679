/** Defines `networkTest`, for tests that need real network faults. */
import { expect, test } from "vitest";
import { missingPrerequisite } from "./namespace.ts";

const missing = missingPrerequisite();
/** In CI a missing prerequisite fails the test, because a skip would go unnoticed. */
const inCI = process.env["CI"] === "true";

/**
 * Like `test`, but skips the test if network faults cannot be injected, and adds the reason to its
 * title. In CI the test fails instead.
 */
export function networkTest(name: string, run: () => Promise<void>, timeoutMs?: number): void {
  const title = missing === undefined ? name : `${name} (${missing})`;
  test.skipIf(missing !== undefined && !inCI)(
    title,
    async () => {
      if (missing !== undefined) expect.fail(missing);
      await run();
    },
    timeoutMs,
  );
}
