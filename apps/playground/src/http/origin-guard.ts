/**
 * Protects the gateway against cross-site requests (CSRF) and DNS rebinding. The gateway controls
 * processes on this host, so third-party web pages must not reach it.
 */
import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";

const HOSTS = ["localhost", "127.0.0.1", "[::1]"] as const;

/**
 * Returns null if a request with these headers is allowed, or else the reason for rejecting it.
 *
 * - Host must be a loopback name with the gateway's port, or the host of an allowed origin.
 * - Origin, if present, must be the gateway's own or an allowed origin.
 * - Requests that Sec-Fetch-Site marks as cross-site are rejected, except for navigations. For
 *   frames, the Content Security Policy in `static-server.ts` decides what is shown.
 *
 * Proxy headers such as X-Forwarded-Host allow nothing, because any client can forge them.
 *
 * @param allowOrigin the origins from --allow-origin, normalized by `originOf`, or null if the
 *   command lacks that option.
 * @param acceptsAnyAddress true if any IP address is a valid Host, which is safe because it cannot be
 *   rebound. So is any port, because containers often remap ports.
 */
export function checkOrigin(
  headers: IncomingHttpHeaders,
  port: number,
  allowOrigin: readonly string[] | null = [],
  acceptsAnyAddress = false,
  scheme: "http" | "https" = "http",
): string | null {
  const allowedOrigins = allowOrigin ?? [];
  const advice = (origin: string | null): string =>
    allowOrigin === null ? tunnelAdvice(port) : optionAdvice(origin);
  const host = headers.host?.toLowerCase() ?? "";
  const defaultPort = scheme === "http" ? 80 : 443;
  const suffix = port === defaultPort ? ["", `:${defaultPort}`] : [`:${port}`];
  const own = HOSTS.flatMap((name) => suffix.map((end) => name + end));
  const isOwn = own.includes(host) || (acceptsAnyAddress && isAddressOrLocalhost(host));
  if (!isOwn && !allowedOrigins.flatMap(hostsOf).includes(host)) {
    const got = headers.host ?? "";
    return (
      `This playground is served only at ${scheme}://localhost:${port}: expected the header Host to be ` +
      `one of ${[...own, ...allowedOrigins.flatMap(hostsOf)].join(", ")}, got '${got}'.` +
      advice(originOf(`${guessScheme(headers, scheme)}://${got}`))
    );
  }
  // A proxy may replace Host, Origin or both with the gateway's own address.
  const origins = [
    ...(isOwn ? [host] : own).map((name) => `${scheme}://${name}`),
    ...allowedOrigins,
    // The port forwarding of GitHub Codespaces replaces only the origin's host, and keeps its scheme.
    ...(process.env["CODESPACES"] ? [`https://localhost:${port}`] : []),
  ];
  const { origin } = headers;
  if (origin !== undefined && !origins.includes(origin.toLowerCase())) {
    return (
      "This playground rejects cross-origin requests: expected the header Origin to be " +
      `${origins.join(" or ")}, got '${origin}'.${advice(originOf(origin))}`
    );
  }
  if (isCrossSite(headers) && !isNavigation(headers)) {
    const address = [...allowedOrigins, `${scheme}://localhost:${port}`].join(" or ");
    return (
      "This playground rejects cross-origin requests: another site made this request " +
      `(Sec-Fetch-Site: ${headers["sec-fetch-site"]}). Type ${address} into the address bar instead.`
    );
  }
  return null;
}

/** Whether the browser marks the request as initiated by another site. */
export function isCrossSite(headers: IncomingHttpHeaders): boolean {
  const site = headers["sec-fetch-site"];
  return site === "cross-site" || site === "same-site";
}

/**
 * Whether the request is a navigation without an Origin header. That is safe: the other site cannot
 * read the response, and every state change is a POST, which carries an Origin.
 */
function isNavigation(headers: IncomingHttpHeaders): boolean {
  return headers["sec-fetch-mode"] === "navigate" && headers.origin === undefined;
}

/** Whether a Host header is an IP address or localhost, with any port. */
function isAddressOrLocalhost(host: string): boolean {
  const name = host.replace(/:\d+$/, "");
  return name === "localhost" || isIP(name.replace(/^\[(.*)\]$/, "$1")) !== 0;
}

/**
 * Normalizes a URL to an origin as browsers send it. Returns null if the text is not a valid
 * origin.
 */
export function originOf(text: string): string | null {
  if (!/^https?:\/\/[^/?#@\s]+\/?$/i.test(text) || !URL.canParse(text)) return null;
  const { origin, hostname } = new URL(text);
  return hostname.includes("*") ? null : origin;
}

/** Returns the possible Host headers for an origin, with and without the default port. */
function hostsOf(origin: string): string[] {
  const { protocol, host, port } = new URL(origin);
  return port === "" ? [host, `${host}:${protocol === "https:" ? 443 : 80}`] : [host];
}

/** Guesses the scheme in the browser's address bar. The result is used only for advice. */
function guessScheme(headers: IncomingHttpHeaders, ownScheme: string): string {
  const forwarded = headers["x-forwarded-proto"];
  if (forwarded === "http" || forwarded === "https") return forwarded;
  // A tunnel from another port forwards the connection unchanged.
  if (isAddressOrLocalhost(headers.host ?? "")) return ownScheme;
  // Browsers omit the Sec-Fetch headers when they navigate to a host name over plain HTTP.
  const isPlain = "upgrade-insecure-requests" in headers && !("sec-fetch-mode" in headers);
  return isPlain ? "http" : "https";
}

function tunnelAdvice(port: number): string {
  return (
    " If you reach it through a tunnel, forward the same port number, as in " +
    `ssh -L ${port}:localhost:${port} HOST, and open it at localhost:${port}.`
  );
}

function optionAdvice(origin: string | null): string {
  if (origin === null) return "";
  return (
    " If you reach the playground through a proxy or a tunnel, start it with " +
    `--allow-origin ${origin} and open the URL that it prints.`
  );
}
