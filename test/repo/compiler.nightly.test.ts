/** Runs the TypeScript compiler, which also checks the project references and the declarations. */
import { test } from "vitest";
import { expectCheckToPass } from "../support/static-check.ts";

// Projects are built in parallel. More checkers in each would only repeat one another's work.
test("tsc builds every project", () => expectCheckToPass("tsc", ["-b", "--checkers", "1"]));
