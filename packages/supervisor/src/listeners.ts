import { readFileSync } from "node:fs";

const LISTENING = "0A";

/**
 * Returns whether a socket is listening on the port according to Linux's /proc, or null on other
 * systems.
 */
export function hasListener(port: number): boolean | null {
  const wanted = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  let isKnown = false;
  for (const table of ["/proc/net/tcp", "/proc/net/tcp6"]) {
    let rows: string[];
    try {
      rows = readFileSync(table, "utf8").split("\n").slice(1);
    } catch {
      continue;
    }
    isKnown = true;
    for (const row of rows) {
      const [, local = "", , state] = row.trim().split(/\s+/);
      if (local.endsWith(wanted) && state === LISTENING) return true;
    }
  }
  return isKnown ? false : null;
}
