/** What Node.js is like for a user whom the system doesn't know, as in a container, without HOME. */
const CODE = `
import os from "node:os";
import { syncBuiltinESMExports } from "node:module";
os.homedir = () => { throw new Error("uv_os_homedir returned ENOENT"); };
syncBuiltinESMExports();
`;

/** For the environment of a process: those that it starts are so, too. */
export const HOMELESS = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(CODE)}`,
} as const;
