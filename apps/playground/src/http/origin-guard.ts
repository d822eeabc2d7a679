/**
 * Who may talk to the gateway. It changes what runs on this machine, so a page of somebody else's
 * must not reach it, neither directly nor by a name that points at this machine (DNS rebinding).
 */
import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";

const HOSTS = ["localhost", "127.0.0.1", "[::1]"] as const;

/**
 * Null if a request with these headers may be answered; else a sentence that says why not.
 *
 * - Host must be a name of this machine's loopback, with our port, or that of an origin in `named`.
 * - Origin, where there is one, must be that very host, or one of `named`.
 * - A browser that says (Sec-Fetch-Site) that another site is behind it is believed. Only a person who
 *   follows a link from there is let in, and a frame, in which browsers show what `page.ts` allows.
 *
 * What a proxy says of where a request came from (X-Forwarded-Host and the like) anybody can say.
 *
 * @param named origins that the user allowed, as `originOf` gives them.
 * @param beyond the port is open to other machines, and who asks must show a token besides. Then any
 *   IP address will do as a Host, with any port (a container's is often mapped to another): no name
 *   was looked up for it that could have been made to point here.
 */
export function refusal(
  headers: IncomingHttpHeaders,
  port: number,
  named: readonly string[] = [],
  beyond = false,
  scheme: "http" | "https" = "http",
): string | null {
  const host = headers.host?.toLowerCase() ?? "";
  const usual = scheme === "http" ? 80 : 443;
  const suffix = port === usual ? ["", `:${usual}`] : [`:${port}`];
  const own = HOSTS.flatMap((name) => suffix.map((end) => name + end));
  const isOwn = own.includes(host) || (beyond && isByAddress(host));
  // A proxy may hand on the Host that it was asked for, or say its target's: ours.
  const origins = isOwn
    ? [`${scheme}://${host}`, ...named]
    : named.filter((origin) => hostsOf(origin).includes(host));
  if (origins.length === 0) {
    const got = headers.host ?? "";
    return (
      `This playground answers only as ${scheme}://localhost:${port}: expected the header Host to be ` +
      `one of ${[...own, ...named.flatMap(hostsOf)].join(", ")}, got '${got}'.` +
      advice(originOf(`https://${got}`))
    );
  }
  const { origin } = headers;
  if (origin !== undefined && !origins.includes(origin.toLowerCase())) {
    return (
      "This playground answers only its own page: expected the header Origin to be " +
      `${origins.join(" or ")}, got '${origin}'.${advice(originOf(origin))}`
    );
  }
  if (isForeign(headers) && !isVisit(headers)) {
    const address = [...named, `${scheme}://localhost:${port}`].join(" or ");
    return (
      "This playground answers only its own page: another site made this request " +
      `(Sec-Fetch-Site: ${headers["sec-fetch-site"]}). Type ${address} into the address bar instead.`
    );
  }
  return null;
}

/** Whether a browser says that another site is behind this request, or led there. */
export function isForeign(headers: IncomingHttpHeaders): boolean {
  const site = headers["sec-fetch-site"];
  return site === "cross-site" || site === "same-site";
}

/**
 * Whether a browser goes there to show what it gets. That site sees nothing of it; and what changes
 * anything is a POST, which brings its Origin.
 */
function isVisit(headers: IncomingHttpHeaders): boolean {
  return headers["sec-fetch-mode"] === "navigate" && headers.origin === undefined;
}

/** Whether a Host is an IP address or localhost, whatever the port. */
function isByAddress(host: string): boolean {
  const name = host.replace(/:\d+$/, "");
  return name === "localhost" || isIP(name.replace(/^\[(.*)\]$/, "$1")) !== 0;
}

/** The origin that a user means, as a browser sends it; null: this is none. */
export function originOf(text: string): string | null {
  if (!/^https?:\/\/[^/?#@\s]+\/?$/i.test(text) || !URL.canParse(text)) return null;
  const { origin, hostname } = new URL(text);
  return hostname.includes("*") ? null : origin;
}

/** What stands in the header Host for this origin: browsers leave the usual port out. */
function hostsOf(origin: string): string[] {
  const { protocol, host, port } = new URL(origin);
  return port === "" ? [host, `${host}:${protocol === "https:" ? 443 : 80}`] : [host];
}

function advice(origin: string | null): string {
  if (origin === null) return "";
  return (
    " If that is how you reach it yourself, through a proxy or a tunnel, start it with " +
    `--allow-origin ${origin} (the address as your browser shows it).`
  );
}
