/** Searches for a false violation in the checks of observers that join a running cluster. */
import { expect, test } from "vitest";
import { observeLate } from "./late-observers.ts";

test.each(Array.from({ length: 200 }, (_, at) => at + 1))(
  "observers that begin or resume at random moments of seed %i report no violation",
  (seed) => {
    expect(observeLate(seed).violations).toEqual([]);
  },
);
