/**
 * Keeps the bundled Node.js off the scripts' PATH on hosts where it cannot run, because it would
 * hide the user's own. After an edit, run `pnpm install`: the lock file has this file's checksum.
 */
const { existsSync } = require("node:fs");

function canRunBundledNode() {
  // NixOS has glibc, but not its loader at the usual path.
  if (process.platform !== "linux" || process.arch !== "x64" || existsSync("/etc/NIXOS")) {
    return false;
  }
  // The report would otherwise make a DNS query for each open socket.
  process.report.excludeNetwork = true;
  return process.report.getReport().header.glibcVersionRuntime !== undefined;
}

module.exports = {
  hooks: {
    updateConfig: (config) =>
      canRunBundledNode() ? config : { ...config, publicHoistPattern: [] },
  },
};
