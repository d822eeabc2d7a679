/** Derives the web UI's URL from the listen address. */
import { isIP } from "node:net";

const LOOPBACK_BY_WILDCARD: Readonly<Record<string, string>> = {
  "0.0.0.0": "127.0.0.1",
  "::": "::1",
};

/** Whether the listen address is a wildcard, which binds all interfaces. */
export function isWildcard(listen: string | null): boolean {
  return listen !== null && listen in LOOPBACK_BY_WILDCARD;
}

/** Returns the address at which this host can connect to the gateway. */
export function connectHost(listen: string | null): string {
  return LOOPBACK_BY_WILDCARD[listen ?? "0.0.0.0"] ?? listen ?? "";
}

/** Returns the URL of the web UI to show to the user. */
export function webUiUrl(listen: string | null, port: number, scheme = "http"): string {
  const host = listen === null || isWildcard(listen) ? "localhost" : listen;
  return `${scheme}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}
