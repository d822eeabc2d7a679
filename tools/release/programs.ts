/** Extracts the programs of a release: its examples and its client library. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { packFolder } from "./archive.ts";
import type { Checkout } from "./checkout.ts";

/** Returns an archive with `examples/` and `client.mjs`. */
export async function recordPrograms(checkout: Checkout, folder: string): Promise<Uint8Array> {
  for (const file of checkout.find("examples/**/*.{ts,mts,mjs,yaml}"))
    cpSync(checkout.path(file), join(folder, file));
  await build({
    absWorkingDir: checkout.root,
    entryPoints: ["apps/raftarium/libraries/client.ts"],
    outfile: join(folder, "client.mjs"),
    bundle: true,
    platform: "node",
    format: "esm",
    minifyWhitespace: true,
    // A record contains only this project's code.
    external: ["@bufbuild/*", "@connectrpc/*"],
  });
  return packFolder(folder);
}
