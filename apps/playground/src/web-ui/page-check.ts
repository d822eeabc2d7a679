/** Whether the page is there: it is asked for as a browser would. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { get as getSecurely } from "node:https";
import { text } from "node:stream/consumers";

/** On a busy machine the page may have to be compiled first. */
const ANSWER_MS_MAX = 60_000;

export interface Asked {
  readonly host: string;
  readonly port: number;
  readonly scheme?: "http" | "https";
  /** Null: none is needed. */
  readonly token: string | null;
}

/** Resolves once the page and what it names has come; rejects with a sentence if something doesn't. */
export async function askForPage(asked: Asked): Promise<void> {
  const page = await ask(asked, "/");
  const named = [...page.matchAll(/(?:src|href)="(\/[^"]+)"/g)].map(([, path = ""]) => path);
  await Promise.all(named.map((path) => ask(asked, path)));
}

async function ask({ host, port, token, scheme = "http" }: Asked, path: string): Promise<string> {
  const headers = {
    host: `localhost:${port}`,
    accept: "text/html,*/*",
    ...(token !== null && { authorization: `Bearer ${token}` }),
  };
  // No agent: it might go by way of a proxy.
  const wanted = { host, port, path, headers, timeout: ANSWER_MS_MAX, agent: false } as const;
  // The certificate is for those who come by its names, and this process knows that it asks itself.
  const asking =
    scheme === "http" ? get(wanted) : getSecurely({ ...wanted, rejectUnauthorized: false });
  asking.on("timeout", () => asking.destroy(new Error("nothing for a minute")));
  let found: string;
  try {
    const [response] = (await once(asking, "response")) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode === 200) return body;
    found = `${response.statusCode}: ${body.trim().slice(0, 500)}`;
  } catch (error) {
    found = (error as Error).message;
  }
  throw new Error(`the page can't be seen: expected ${path} to be answered with it, got ${found}`);
}
