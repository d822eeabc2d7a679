/** The page straight from its sources, by Vite, with hot reload over a websocket of our port. */
import { EventEmitter } from "node:events";
import { realpathSync } from "node:fs";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { join } from "node:path";
import { buildDirectory } from "./build-directory.ts";
import type { Page } from "../gateway.ts";
import { isForeign } from "../http/origin-guard.ts";
import { FONT_FILES, notFound, WEB, policyFor } from "./page.ts";

/** Hot reload needs inline scripts and styles, and a websocket. */
const DEV_POLICY = [
  "script-src 'self' 'unsafe-inline'",
  "style-src 'self' 'unsafe-inline'",
  "connect-src 'self' ws: wss:",
  // Vite uses a worker to ask whether its server is back.
  "worker-src 'self' blob:",
];

/** Opens a file in the user's editor, for the page that Vite shows when a module fails. */
const EDITOR = /^\/+__open-in-editor/i;

/**
 * Nothing of Vite's answers another site, not even where a browser goes there to show what it gets:
 * some of its addresses do something when they are asked for. A link to the page itself still works,
 * since from here the browser goes on by itself, as from our own page.
 *
 * @returns whether it was answered.
 */
export function refuseForeign(
  { url = "/", headers }: IncomingMessage,
  response: ServerResponse,
): boolean {
  // Browsers say where a request comes from on safe addresses only.
  const isEditor = EDITOR.test(url) && headers["sec-fetch-site"] !== "same-origin";
  if (!isForeign(headers) && !isEditor) return false;
  const isPage = /^\/(?:\?|$)/.test(url);
  response.writeHead(403, {
    "content-type": "text/plain; charset=utf-8",
    "cache-control": "no-store",
    ...(isPage && { refresh: `0; url=${url}` }),
  });
  response.end("The development server answers only its own page: another site led here.\n");
  return true;
}

/** @param port ours: where the page looks for hot reload if a proxy passes no websocket on. */
export async function devPage(root: string, dataDir: string | null, port: number): Promise<Page> {
  // React's own development version takes several times as long for what it draws. Who works on the page
  // and wants its warnings sets this to 'development'.
  process.env["NODE_ENV"] ??= "production";
  const { createServer } = await import("vite");
  // Vite listens for upgrades here; only those that the gateway let pass are handed on.
  const upgrades = new EventEmitter();
  const vite = await createServer({
    root: join(root, WEB),
    configLoader: "native",
    cacheDir: buildDirectory(join(root, WEB, "node_modules/.vite"), dataDir),
    appType: "spa",
    clearScreen: false,
    logLevel: "warn",
    // The gateway has checked the host, and CORS is what we don't want.
    server: {
      middlewareMode: true,
      port,
      hmr: { server: upgrades as Server },
      allowedHosts: true,
      cors: false,
    },
  });
  // Vite names files outside its root by their path as it is, and decodes what it is asked for.
  const named = `/@fs${realpathSync(root)}/`;
  const meant = named.replaceAll("%", "%25");
  return {
    handle(request, response) {
      if (refuseForeign(request, response)) return;
      if (request.url?.startsWith(named) === true) {
        request.url = meant + request.url.slice(named.length);
      }
      response.setHeader(
        "content-security-policy",
        [...policyFor(request.url ?? ""), ...DEV_POLICY].join("; "),
      );
      vite.middlewares(request, response, () => notFound(response));
    },
    upgrade(request, socket, head) {
      upgrades.emit("upgrade", request, socket, head);
    },
    close: () => vite.close(),
    fonts: Object.fromEntries(
      Object.entries(FONT_FILES).map(([family, name]) => [
        family,
        [`/node_modules/@fontsource-variable/${name.split("-latin")[0]}/files/${name}.woff2`],
      ]),
    ),
  };
}
