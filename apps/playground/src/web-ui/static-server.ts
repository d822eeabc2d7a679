/** Serves the built web UI as static files. */
import { existsSync, readdirSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import compression from "@polka/compression";
import { queryParametersOf, uiDataSourceOf } from "@raftarium/protocol/shown-source";
import sirv from "sirv";
import type { WebUi } from "../assets.ts";

/** The web UI's directory in the repository. */
export const WEB_UI_DIRECTORY = "apps/web";

/**
 * Returns the Content Security Policy for a URL. All resources must be same-origin, except for blob
 * and data images. A real cluster must not be framed, to prevent clickjacking. Recordings and
 * simulations control nothing, so they may be embedded, for example in slides.
 */
export function contentSecurityPolicy(url: string): readonly string[] {
  const mayBeFramed = uiDataSourceOf(queryParametersOf(url)) !== "cluster";
  return [
    "default-src 'self'",
    "img-src 'self' blob: data:",
    "object-src 'none'",
    "base-uri 'none'",
    "form-action 'self'",
    `frame-ancestors ${mayBeFramed ? "*" : "'none'"}`,
  ];
}

/** The file name prefix of each font family of the web UI. */
export const FONT_FILES = {
  Newsreader: "newsreader-latin-wght-normal",
  Inter: "inter-latin-wght-normal",
  "JetBrains Mono": "jetbrains-mono-latin-wght-normal",
} as const;

function fontsIn(dist: string): Record<string, readonly string[]> {
  const assets = join(dist, "assets");
  const names = existsSync(assets) ? readdirSync(assets) : [];
  const files = Object.entries(FONT_FILES).map(([family, prefix]) => [
    family,
    names.filter((name) => name.startsWith(prefix)).map((name) => `/assets/${name}`),
  ]);
  return Object.fromEntries(files.filter(([, addresses]) => addresses?.length !== 0));
}

/** Serves the files in `dist`, and index.html for every path that has no extension. */
export function staticWebUi(dist: string): WebUi {
  const serve = sirv(dist, {
    // Look up files at each request, because a rebuild may replace them.
    dev: true,
    etag: true,
    single: true,
    // Paths that contain `%` never fall back to index.html, because URL-decoding them may fail.
    ignores: /%/,
    setHeaders(response, path) {
      // Files in assets/ have a content hash in their name, so they never change.
      if (path.startsWith("/assets/")) {
        response.setHeader("cache-control", "public, max-age=31536000, immutable");
      }
      // The server's own type for text names no encoding.
      if (path.endsWith(".txt")) response.setHeader("content-type", "text/plain; charset=utf-8");
      response.setHeader("referrer-policy", "no-referrer");
      response.setHeader("vary", "Accept-Encoding");
    },
  });
  // Browsers may be on slow connections, such as tunnels. A higher level would delay local ones.
  const compress = compression({ level: 4 });
  return {
    handle(request, response) {
      if (request.method !== "GET" && request.method !== "HEAD") {
        response.setHeader("allow", "GET, HEAD");
        response.writeHead(405).end();
        return;
      }
      // Ignore range requests: they are not needed, and sirv fails on an invalid range.
      delete request.headers.range;
      // index.html is served at any depth, and loads this script by a relative URL.
      if (request.url?.endsWith("/refused.js") === true) request.url = "/refused.js";
      response.setHeader(
        "content-security-policy",
        contentSecurityPolicy(request.url ?? "").join("; "),
      );
      compress(request, response, () => serve(request, response, () => notFound(response)));
    },
    close: async () => {},
    fonts: fontsIn(dist),
  };
}

export function notFound(response: ServerResponse): void {
  response.writeHead(404, { "content-type": "text/plain; charset=utf-8" });
  response.end("Not found. The web UI is at /, if its build succeeded.\n");
}
