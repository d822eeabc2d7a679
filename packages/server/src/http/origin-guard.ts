/**
 * Blocks web pages from the node's HTTP API, while admitting other programs under any host name. A
 * browser sends `Origin` with every POST and with every cross-origin request whose response a page
 * can read. The remaining attack is DNS rebinding: a page whose own name resolves to the node sends
 * a same-origin GET without `Origin`. A request for an unknown host name is therefore rejected if a
 * browser sent it.
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { isIP } from "node:net";

/** Returns the host name or IP address in a Host header, without the port. */
export function hostNameOf(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, "")
    .replace(/^\[(.*)\]$/, "$1");
}

/**
 * Returns the reason to reject a request, or null if the request may be served.
 *
 * @param isOwnName returns true for a node's host name, whose DNS record an attacker does not
 *   control
 */
export function rejectionReasonOf(
  { method, headers }: Pick<IncomingMessage, "method" | "headers">,
  isOwnName: (name: string) => boolean,
): string | null {
  const { origin, host = String(headers[":authority"] ?? "") } = headers;
  if (origin !== undefined) {
    return `raftarium: a node does not serve requests from web pages: expected no header Origin, got ${origin}`;
  }
  if (!isFromBrowser(method, headers)) return null;
  const name = hostNameOf(host);
  // DNS rebinding is impossible for these hosts: browsers always send a Host header, and do not
  // resolve IP addresses.
  if (name === "" || name === "localhost" || isIP(name) !== 0 || isOwnName(name)) return null;
  return (
    `raftarium: expected a browser's Host header to be an IP address, localhost or the name of a member, got ${host}; ` +
    "if clients reach this node by that name, add it to advertiseClientUrls"
  );
}

/** Recognizes a browser in a request that has no `Origin` header. */
function isFromBrowser(method: string | undefined, headers: IncomingHttpHeaders): boolean {
  if (headers["sec-fetch-site"] !== undefined) return true;
  if (headers["user-agent"]?.includes("Gecko") === true) return true;
  if (method === "POST") return false;
  // A web page can replace User-Agent, but it can neither remove Accept-Language nor add a Sec-
  // header. Node.js's fetch() also sends Accept-Language, but always with Sec-Fetch-Mode, which
  // tells it apart from a browser here.
  return headers["accept-language"] !== undefined && headers["sec-fetch-mode"] === undefined;
}
