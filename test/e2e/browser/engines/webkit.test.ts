/** Runs the smoke test in WebKit. */
import { testUnless } from "../../../support/requirements.ts";
import { missingWebKit, openWebKit } from "./drivers.ts";
import { defineSmokeTests } from "./smoke.ts";

defineSmokeTests(testUnless(missingWebKit()), openWebKit);
