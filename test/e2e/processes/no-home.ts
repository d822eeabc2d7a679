/**
 * Simulates a user without a home directory, such as a container user with no passwd entry and no
 * HOME.
 */

/** A preload module that makes `os.homedir()` throw. */
const PRELOAD_SOURCE = `
import os from "node:os";
import { syncBuiltinESMExports } from "node:module";
os.homedir = () => { throw new Error("uv_os_homedir returned ENOENT"); };
syncBuiltinESMExports();
`;

/**
 * Environment variables that make `os.homedir()` throw in a Node.js process and in its children.
 */
export const NO_HOME_ENV = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(PRELOAD_SOURCE)}`,
} as const;
