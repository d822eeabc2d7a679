/** The page, and what it reads: for this machine only. */
import { createReadStream } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { refusal } from "../http/origin-guard.ts";
import { listenOnLocalhost } from "../http/localhost.ts";
import type { Page } from "../gateway.ts";
import type { KeptOutput } from "./kept-output.ts";

/** A file, by its path, or what comes by standard input. */
export type Output = string | KeptOutput;

export interface Served {
  /** Opens a run at one of its moments, in seconds from its first. */
  readonly addressOf: (runId: number, atSeconds: number | null) => string;
  readonly address: string;
  /** Whether a page has read anything. */
  isLookedAt(): boolean;
  close(): Promise<void>;
}

const PATH = "/output/";

/** @param port 0: any. */
export async function serve(port: number, outputs: readonly Output[], page: Page): Promise<Served> {
  let isLookedAt = false;
  const server = createServer();
  const listening = await listenOnLocalhost(server, port);

  function answer(request: IncomingMessage, response: ServerResponse): void {
    response.setHeader("x-content-type-options", "nosniff");
    const reason = refusal(request.headers, listening.port);
    if (reason !== null) {
      response.writeHead(403, { "content-type": "text/plain; charset=utf-8" });
      response.end(`${reason}\n`);
      return;
    }
    const { url = "/" } = request;
    const output = url.startsWith(PATH) ? outputs[Number(url.slice(PATH.length))] : undefined;
    if (output === undefined) return page.handle(request, response);
    isLookedAt = true;
    if (typeof output !== "string") return output.answer(request, response);
    response.writeHead(200, { "content-type": "text/plain", "cache-control": "no-store" });
    createReadStream(output)
      .on("error", () => response.destroy())
      .pipe(response);
  }
  server.on("request", answer);

  const query = outputs.map((_, at) => `output=${PATH}${at}`).join("&");
  const address = `http://localhost:${listening.port}/?${query}`;
  return {
    address,
    addressOf: (runId, atSeconds) =>
      `${address}&run=${runId}${atSeconds === null ? "" : `&at=${atSeconds}`}`,
    isLookedAt: () => isLookedAt,
    async close() {
      await Promise.all([page.close(), listening.close()]);
    },
  };
}
