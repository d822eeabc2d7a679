/**
 * Process utilities for our Node.js commands: the compile cache, launcher monitoring, PID files and
 * safe output.
 */
export { ownerOf } from "./file-owner.ts";
export { keepCompiled } from "./keep-compiled.ts";
export { onLaunchersEnd } from "./launchers.ts";
export { outliveOutput, printed, saidErrors, say } from "./output.ts";
