/** By which address the page is reached. */
import { isIP } from "node:net";

const ALL: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1" };

/** Whether it is on every address of this machine. */
export function isEverywhere(listen: string | null): boolean {
  return listen !== null && listen in ALL;
}

/** For this machine itself. */
export function hostToAsk(listen: string | null): string {
  return ALL[listen ?? "0.0.0.0"] ?? listen ?? "";
}

/** For people. */
export function pageAddress(listen: string | null, port: number, scheme = "http"): string {
  const host = listen === null || isEverywhere(listen) ? "localhost" : listen;
  return `${scheme}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}
