/** Derives the web UI's URL from the listen address. */
import { bracketHost } from "@raftarium/server/base/address";

/** Whether the listen address is a wildcard, which binds all interfaces. */
export function isWildcard(listen: string | null): boolean {
  return listen === "0.0.0.0" || listen === "::";
}

/** Returns the address at which this host can connect to the gateway. */
export function connectHost(listen: string | null): string {
  // `::` also accepts IPv4, which works even on a host without IPv6.
  return listen === null || isWildcard(listen) ? "127.0.0.1" : listen;
}

/** Returns the URL of the web UI to show to the user. */
export function webUiUrl(listen: string | null, port: number, scheme = "http"): string {
  const host = listen === null || isWildcard(listen) ? "localhost" : listen;
  return `${scheme}://${bracketHost(host)}:${port}`;
}
