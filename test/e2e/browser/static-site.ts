/** Builds the static site (`pnpm build:static`) and serves it from a plain file server. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { CONTENT_TYPES } from "./recorded-page.ts";

/**
 * The base path of the site. A subdirectory verifies that the site does not depend on being served
 * from the root.
 */
export const BASE_PATH = "/some/where/";

/** Starts an HTTP server that serves only the static files in `directory`. */
function serve(directory: string): Promise<Server> {
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url ?? "/", "http://localhost");
    const name = pathname.replace(/\/$/, "/index.html").slice(BASE_PATH.length);
    const respond = async () => {
      if (!pathname.startsWith(BASE_PATH)) throw new Error("outside");
      const body = await readFile(join(directory, name));
      response
        .writeHead(200, { "content-type": CONTENT_TYPES[extname(name)] ?? "text/plain" })
        .end(body);
    };
    respond().catch(() => response.writeHead(404).end());
  });
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => resolve(server));
  });
}

export interface Site {
  /** The directory that contains the built files. */
  readonly directory: string;
  readonly url: string;
  close(): void;
}

/** Runs `pnpm build:static`. */
export async function buildSiteIn(directory: string, { manual = false } = {}): Promise<void> {
  const script = join(import.meta.dirname, "../../../apps/web/bin/build-static.ts");
  const args = [
    script,
    "--out",
    directory,
    "--url",
    "https://example.org/raft",
    ...(manual ? [] : ["--no-manual"]),
  ];
  const { stderr } = await promisify(execFile)(process.execPath, args);
  if (stderr !== "") throw new Error(`expected the static site to build, got: ${stderr}`);
}

/** Builds and serves the site. `BUILT_SITE` may name a shared build, which lacks the manual. */
export async function buildSite({ manual = false } = {}): Promise<Site> {
  const shared = manual ? undefined : process.env["BUILT_SITE"];
  const directory = shared ?? mkdtempSync(join(tmpdir(), "raftarium-public-"));
  if (shared === undefined) await buildSiteIn(directory, { manual });
  return serveSite(directory, shared !== undefined);
}

/** Serves a directory, which `close` deletes unless it is shared. */
export async function serveSite(directory: string, isShared = false): Promise<Site> {
  const server = await serve(directory);
  return {
    directory,
    url: `http://localhost:${(server.address() as AddressInfo).port}${BASE_PATH}`,
    close() {
      server.close();
      if (!isShared) rmSync(directory, { recursive: true, force: true });
    },
  };
}
