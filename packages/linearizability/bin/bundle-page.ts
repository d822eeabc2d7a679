/**
 * Bundles page/ into the script that `historyPage` inlines. Run by `pnpm generate`. An argument
 * replaces the output directory.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";

const directory = join(import.meta.dirname, "..");
const { outputFiles } = await build({
  entryPoints: [join(directory, "page/main.ts")],
  bundle: true,
  minify: true,
  format: "iife",
  target: "es2024",
  charset: "utf8",
  write: false,
});
const script = JSON.stringify(outputFiles[0]!.text.trim());
writeFileSync(
  join(process.argv[2] ?? join(directory, "src/gen"), "picture-script.ts"),
  `/** Generated from page/ by \`pnpm generate\`. Do not edit. */\nexport const PICTURE_SCRIPT =\n  ${script};\n`,
);
