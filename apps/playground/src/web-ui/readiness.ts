/** Checks that the web UI is being served, by fetching it as a browser would. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { get as getSecurely } from "node:https";
import { text } from "node:stream/consumers";

/** The request timeout, which allows for compiling the web UI on a busy host. */
const RESPONSE_MS_MAX = 60_000;

export interface ReadinessCheckTarget {
  readonly host: string;
  readonly port: number;
  readonly scheme?: "http" | "https";
  /** The access token, or null if none is required. */
  readonly token: string | null;
}

/** Fetches the web UI and the assets that it references. Rejects if any of them is not served. */
export async function verifyWebUi(target: ReadinessCheckTarget): Promise<void> {
  const page = await fetchText(target, "/");
  const assetPaths = [...page.matchAll(/(?:src|href)="(\/[^"]+)"/g)].map(([, path = ""]) => path);
  await Promise.all(assetPaths.map((path) => fetchText(target, path)));
}

async function fetchText(
  { host, port, token, scheme = "http" }: ReadinessCheckTarget,
  path: string,
): Promise<string> {
  const headers = {
    host: `localhost:${port}`,
    accept: "text/html,*/*",
    ...(token !== null && { authorization: `Bearer ${token}` }),
  };
  // Bypass Node.js's global HTTP agent, which might use a proxy.
  const requestOptions = {
    host,
    port,
    path,
    headers,
    timeout: RESPONSE_MS_MAX,
    agent: false,
  } as const;
  // Skip certificate verification: the process connects to itself, by an address that the
  // certificate need not list.
  const request =
    scheme === "http"
      ? get(requestOptions)
      : getSecurely({ ...requestOptions, rejectUnauthorized: false });
  request.on("timeout", () => request.destroy(new Error("no response for a minute")));
  let failure: string;
  try {
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode === 200) return body;
    failure = `${response.statusCode}: ${body.trim().slice(0, 500)}`;
  } catch (error) {
    failure = (error as Error).message;
  }
  throw new Error(
    `the web UI is not being served: expected status 200 for ${path}, got ${failure}`,
  );
}
