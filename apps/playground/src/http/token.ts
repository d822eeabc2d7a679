/**
 * The access token that protects a gateway with credentials or remote users. It is generated at each
 * start and included in the printed URL. Opening that URL sets a cookie and redirects to the URL
 * without the token. The cookie is HttpOnly and SameSite=Lax, so scripts cannot read it, and the
 * only cross-site requests that carry it are links that the user follows. Programs send the token
 * in the Authorization header.
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { queryParametersOf } from "@raftarium/protocol/shown-source";

const TOKEN_BYTES = 24;
const PARAMETER = "token";

export type AccessToken = ReturnType<typeof createAccessToken>;

/**
 * Creates an access token, random by default. If `isSecure` is true, browsers send its cookie over
 * HTTPS only.
 */
export function createAccessToken(
  isSecure = false,
  text: string = randomBytes(TOKEN_BYTES).toString("base64url"),
) {
  const expected = digestOf(text);
  // Compare digests, which have a fixed length, so that the comparison takes constant time.
  const isToken = (given: string): boolean => timingSafeEqual(digestOf(given), expected);
  // Cookies are shared by all ports of a host, so each playground needs its own cookie name.
  const cookie = `raftarium-${expected.toString("hex").slice(0, 8)}`;
  return {
    text,
    /** Returns null if the headers carry the token, or else an error message. */
    check({ authorization = "", cookie: cookies = "" }: IncomingHttpHeaders): string | null {
      const sent = cookies
        .split("; ")
        .filter((each) => each.startsWith(`${cookie}=`))
        .map((each) => each.slice(cookie.length + 1));
      if ([...sent, authorization.replace(/^Bearer /i, "")].some(isToken)) return null;
      return (
        "This playground requires its access token: open the full URL that it printed at " +
        "startup. Programs must send the header Authorization: Bearer TOKEN."
      );
    },
    /**
     * Exchanges a valid token in the URL for a cookie, and redirects. Returns false if the request
     * has no such token.
     */
    exchange({ method, url = "/" }: IncomingMessage, response: ServerResponse): boolean {
      const [path = "/"] = url.split("?");
      const parameters = queryParametersOf(url);
      const given = parameters.get(PARAMETER);
      if (method !== "GET" || given === null || !isToken(given)) return false;
      parameters.delete(PARAMETER);
      const rest = parameters.size === 0 ? "" : `?${parameters.toString()}`;
      response.writeHead(303, {
        // Strip leading slashes, because a location that starts with two would redirect to another
        // host.
        location: `/${path.replace(/^[/\\]+/, "")}${rest}`,
        "set-cookie": `${cookie}=${text}; Path=/; HttpOnly; SameSite=Lax${isSecure ? "; Secure" : ""}`,
        "cache-control": "no-store",
        "referrer-policy": "no-referrer",
      });
      response.end();
      return true;
    },
  };
}

/** Returns the URL with the token as a query parameter. */
export function withToken(address: string, { text }: AccessToken): string {
  return `${address}/?${PARAMETER}=${text}`;
}

function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
