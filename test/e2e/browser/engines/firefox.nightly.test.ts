/** Runs the smoke test in Firefox. */
import { testUnless } from "../../../support/requirements.ts";
import { missingFirefox, openFirefox } from "./drivers.ts";
import { defineSmokeTests } from "./smoke.ts";

defineSmokeTests(testUnless(missingFirefox()), openFirefox);
