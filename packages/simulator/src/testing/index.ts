/** Test helpers that let other packages drive a simulation session. */
export { SessionDriver } from "./session-driver.ts";
