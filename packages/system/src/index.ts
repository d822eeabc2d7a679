/**
 * Process utilities for our Node.js commands: the compile cache, launcher monitoring, PID files and
 * safe output.
 */
export { ownerOf } from "./pid-file.ts";
export { keepCompiled } from "./compile-cache.ts";
export { onLaunchersEnd } from "./launchers.ts";
export { outliveOutput, printed, saidErrors, say } from "./output.ts";
