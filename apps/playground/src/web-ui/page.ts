/** Serves the built page. */
import { existsSync, readdirSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { parametersOf, shownSource } from "@raftarium/protocol/shown-source";
import sirv from "sirv";
import type { Page } from "../gateway.ts";

/** Where the page lives in the repository. */
export const WEB = "apps/web";

/**
 * Scripts, styles and everything else from our own origin only; pictures may be the page's own, too.
 * Nobody may frame a real cluster: strangers could lay it under a visitor's clicks. A recording and a
 * simulation have nothing to press that matters, and belong into slides.
 */
export function policyFor(url: string): readonly string[] {
  const isHarmless = shownSource(parametersOf(url)) !== "cluster";
  return [
    "default-src 'self'",
    "img-src 'self' blob: data:",
    "object-src 'none'",
    "base-uri 'none'",
    "form-action 'self'",
    `frame-ancestors ${isHarmless ? "*" : "'none'"}`,
  ];
}

/** The typefaces of the page, by family: how their files' names begin. */
export const FONT_FILES = {
  Newsreader: "newsreader-latin-wght-normal",
  Inter: "inter-latin-wght-normal",
  "JetBrains Mono": "jetbrains-mono-latin-wght-normal",
} as const;

function fontsIn(dist: string): Record<string, readonly string[]> {
  const assets = join(dist, "assets");
  const names = existsSync(assets) ? readdirSync(assets) : [];
  const files = Object.entries(FONT_FILES).map(([family, begin]) => [
    family,
    names.filter((name) => name.startsWith(begin)).map((name) => `/assets/${name}`),
  ]);
  return Object.fromEntries(files.filter(([, addresses]) => addresses?.length !== 0));
}

/** Serves the files in `dist`, and index.html for every path that has no extension. */
export function staticPage(dist: string): Page {
  const serve = sirv(dist, {
    // Looks for the files at each request, since a newer page may replace them.
    dev: true,
    etag: true,
    gzip: true,
    single: true,
    // What can't be decoded is no path of the page's.
    ignores: /%/,
    setHeaders(response, path) {
      // Vite names what is in assets/ after its contents: it never changes.
      if (path.startsWith("/assets/")) {
        response.setHeader("cache-control", "public, max-age=31536000, immutable");
      }
      response.setHeader("referrer-policy", "no-referrer");
    },
  });
  return {
    handle(request, response) {
      if (request.method !== "GET" && request.method !== "HEAD") {
        response.setHeader("allow", "GET, HEAD");
        response.writeHead(405).end();
        return;
      }
      // Parts of files are not needed here, and sirv fails if a range makes no sense.
      delete request.headers.range;
      response.setHeader("content-security-policy", policyFor(request.url ?? "").join("; "));
      serve(request, response, () => notFound(response));
    },
    close: async () => {},
    fonts: fontsIn(dist),
  };
}

export function notFound(response: ServerResponse): void {
  response.writeHead(404, { "content-type": "text/plain; charset=utf-8" });
  response.end("There is nothing here. The page is at /, if it could be built.\n");
}
