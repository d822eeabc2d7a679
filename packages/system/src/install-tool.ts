/** Installs a development tool on demand, so that the first `pnpm dev` does not download it. */
import { spawnSync } from "node:child_process";

const INSTALL = "npx --yes pnpm@12 install --frozen-lockfile --prefer-offline";
const INSTALL_TIMEOUT_MS = 240_000;

/** A tool could not be installed, usually because the host is offline. */
export class ToolUnavailableError extends Error {}

/** @param project a folder that is a pnpm workspace of its own, and has a lock file. */
export function installTool(name: string, project: string, timeoutMs = INSTALL_TIMEOUT_MS): void {
  const options = { cwd: project, encoding: "utf8", timeout: timeoutMs } as const;
  // On Windows, npx is a batch file, which only a shell can run.
  const command = process.platform === "win32" ? INSTALL : `exec ${INSTALL}`;
  const { status, stdout, stderr, error } = spawnSync(command, { ...options, shell: true });
  if (status === 0) return;
  const reason = error?.message ?? `${stdout}${stderr}`.trim();
  throw new ToolUnavailableError(`expected to install ${name}, got: ${reason}`);
}
