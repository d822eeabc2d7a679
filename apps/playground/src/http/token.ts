/**
 * Beyond this machine only those are answered who have the token, which is made at each start. The
 * printed address has it: whoever opens that gets it as a cookie, and goes on to the same address
 * without it. No script can read the cookie, and browsers send it for our own pages and for links that
 * a person follows, as from a mail, but for nothing else that another site's page asks for (Lax).
 * Programs send the token in the header Authorization.
 */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { parametersOf } from "@raftarium/protocol/shown-source";

const TOKEN_BYTES = 24;
const PARAMETER = "token";

export type Token = ReturnType<typeof createToken>;

/** @param isSecure browsers send the cookie by https only */
export function createToken(
  isSecure = false,
  text: string = randomBytes(TOKEN_BYTES).toString("base64url"),
) {
  const expected = digestOf(text);
  // Digests are compared, since they all have one length: the time that it takes gives nothing away.
  const isToken = (given: string): boolean => timingSafeEqual(digestOf(given), expected);
  // A browser keeps cookies by host: those of playgrounds on other ports are there, too.
  const cookie = `raftarium-${expected.toString("hex").slice(0, 8)}`;
  return {
    text,
    /** Null if a request with these headers brings it; else a sentence that says what to do. */
    refusal({ authorization = "", cookie: cookies = "" }: IncomingHttpHeaders): string | null {
      const sent = cookies
        .split("; ")
        .filter((each) => each.startsWith(`${cookie}=`))
        .map((each) => each.slice(cookie.length + 1));
      if ([...sent, authorization.replace(/^Bearer /i, "")].some(isToken)) return null;
      return (
        "This playground answers only who has its token: open the address that it printed when it " +
        "started, up to its end. Programs send the header Authorization: Bearer TOKEN."
      );
    },
    /** Answers a request for the printed address; false: it is for something else. */
    exchange({ method, url = "/" }: IncomingMessage, response: ServerResponse): boolean {
      const [path = "/"] = url.split("?");
      const parameters = parametersOf(url);
      const given = parameters.get(PARAMETER);
      if (method !== "GET" || given === null || !isToken(given)) return false;
      parameters.delete(PARAMETER);
      const rest = parameters.size === 0 ? "" : `?${parameters.toString()}`;
      response.writeHead(303, {
        // With two slashes at the beginning it would name another host.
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

/** The address with the token, to be opened once. */
export function withToken(address: string, { text }: Token): string {
  return `${address}/?${PARAMETER}=${text}`;
}

function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
