/** How our commands for Node.js begin, and with whom they end. */
export { ownerOf } from "./file-owner.ts";
export { keepCompiled } from "./keep-compiled.ts";
export { onLaunchersEnd } from "./launchers.ts";
export { outliveOutput, printed, saidErrors, say } from "./output.ts";
