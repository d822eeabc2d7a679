/** Defines `networkTest`, for tests that need real network faults. */
import { testUnless } from "../../support/requirements.ts";
import { missingPrerequisite } from "./namespace.ts";

export const networkTest = testUnless(missingPrerequisite());
