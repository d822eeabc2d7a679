/**
 * Process utilities for our Node.js commands: the compile cache, launcher monitoring, PID files and
 * safe output.
 */
export { readPidFileOwner } from "./pid-file.ts";
export { memoryLimitBytes, openFilesLimit } from "./resource-limits.ts";
export { enableCodeCache } from "./compile-cache.ts";
export { isCoreEdited } from "./edited-core.ts";
export { onLauncherExit } from "./launchers.ts";
export { ignoreOutputErrors, sanitizeOutput, printLine } from "./output.ts";
export { VERSION } from "./version.ts";
