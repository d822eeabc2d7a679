/** Test helpers that let other packages drive a simulation session. */
export { Person } from "./session-driver.ts";
