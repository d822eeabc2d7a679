/**
 * Bundles the playground of `pnpm start`, which then loads in less than half the time. The package's
 * command cannot replace it, because that lacks `--node-timing` and `--bug`.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { COMMONJS_BANNER, COMPACT_BUILD_OPTIONS } from "../../apps/playground/src/local/bundle.ts";

const MAIN = join(import.meta.dirname, "../../apps/playground/src/main.ts");

/** Lets each module find the checkout's files and build tools as it does when it runs from its source. */
const keepLocations: Plugin = {
  name: "keep-locations",
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const url = JSON.stringify(pathToFileURL(path).href);
      const meta = `({ url: ${url}, resolve: (file) => new URL(file, ${url}).href })`;
      const source = readFileSync(path, "utf8");
      // The banner of the node's bundle is a string that contains this expression.
      const contents = source.replaceAll(/import\.meta(?!\.url \?\?)/g, () => meta);
      return { contents, loader: "ts" };
    });
    bundler.onResolve({ filter: /^(esbuild|vite)$/ }, ({ path, importer }) => ({
      path: pathToFileURL(createRequire(importer).resolve(path)).href,
      external: true,
    }));
  },
};

/** Returns the path of the bundle. */
export async function bundlePlaygroundIn(directory: string): Promise<string> {
  const outfile = join(directory, "playground.mjs");
  await build({
    entryPoints: [MAIN],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    ...COMPACT_BUILD_OPTIONS,
    banner: { js: COMMONJS_BANNER },
    plugins: [keepLocations],
  });
  return outfile;
}
