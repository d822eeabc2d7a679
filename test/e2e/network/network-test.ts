/** Tests that need real network faults. */
import { expect, test } from "vitest";
import { whatIsMissing } from "./namespace.ts";

const missing = whatIsMissing();
/** Where nobody would notice that a test was skipped. */
const inCI = process.env["CI"] === "true";

/**
 * As `test`. Where network faults can't be made the test is skipped, and its name says why; in CI
 * it fails.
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
