/** Tests operations on real files under power losses and errors of the file system. */
export { withoutInterception } from "./intercept.ts";
export { RecordedDirectory, type FileCall } from "./recorded-directory.ts";
export { checkIoErrors, checkKills, checkPowerLosses, checkShortTransfers } from "./scenario.ts";
export type { DiskScenario } from "./scenario.ts";
