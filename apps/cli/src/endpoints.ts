/** Default addresses, and parsers for the `--endpoints` and `--playground` flags. */
import { InvalidArgumentError } from "commander";

export const DEFAULT_ENDPOINTS: readonly string[] = [7101, 7102, 7103, 7104, 7105].map(
  (port) => `127.0.0.1:${port}`,
);
export const DEFAULT_PLAYGROUND = "http://localhost:7100";

/**
 * Parses a comma-separated list of `host:port`, each with an optional `http://` or `https://`
 * prefix.
 */
export function parseEndpoints(text: string): readonly string[] {
  // A password may have a comma, so the error below could show a part of it.
  if (text.includes("@"))
    throw new InvalidArgumentError("expected host:port,host:port…, got a user before a host");
  const endpoints = text.split(",").map((part) => part.trim().replace(/\/$/, ""));
  for (const endpoint of endpoints) {
    const hasForm = /^(https?:\/\/)?(\[[0-9a-fA-F:.]+\]|[^\s:/?#@]+):\d{1,5}$/.test(endpoint);
    // The URL parser validates the host and the port range.
    if (!hasForm || !URL.canParse(endpoint.replace(/^(https?:\/\/)?/, "http://"))) {
      throw new InvalidArgumentError(`expected host:port,host:port…, got '${endpoint}'`);
    }
  }
  return endpoints;
}

export function parseUrl(text: string): string {
  if (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) return text;
  throw new InvalidArgumentError(`expected a URL such as ${DEFAULT_PLAYGROUND}, got ${text}`);
}
