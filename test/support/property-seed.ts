/** Fixes the seed of all property tests, so that no run depends on luck. PROPERTY_SEED changes it. */
import { configureGlobal } from "fast-check";

const text = process.env["PROPERTY_SEED"] ?? "1";
if (!/^\d{1,9}$/.test(text))
  throw new Error(
    `expected PROPERTY_SEED to have 1 to 9 digits, got "${text}"; correct or unset it`,
  );
configureGlobal({ seed: Number(text) });
