/**
 * Runs before the scripts that newcomers try first. Only pnpm can install this workspace, so after
 * `npm install` they would end with a stack trace. This file is JavaScript because any version of
 * Node.js may run it.
 */
import { existsSync } from "node:fs";

const script = process.env["npm_lifecycle_event"]?.replace(/^pre/, "") ?? "dev";

if (!existsSync(new URL("../packages/system/node_modules/commander", import.meta.url))) {
  refuse(
    "Raftarium is a pnpm workspace, and pnpm has not installed it yet. " +
      `This command installs it and runs the script:\n\n    npx --yes pnpm@12 ${script}\n`,
  );
} else if (!process.features.typescript) {
  refuse(`Raftarium expects Node.js 26.9 or newer, found ${process.version}. Install a newer one.`);
} else if (script === "test" && !existsSync(new URL("../node_modules/vitest", import.meta.url))) {
  refuse(
    "The tests need the development dependencies, which `install --prod` omits. " +
      "This command installs them:\n\n    npx --yes pnpm@12 install\n",
  );
}

/** @param {string} message */
function refuse(message) {
  process.stderr.write(`${message}\n`);
  process.exitCode = 1;
}
