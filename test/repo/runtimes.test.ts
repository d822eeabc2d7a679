/** Checks that each package compiles against the library of the runtimes that load it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { expect, test } from "vitest";
import { filesMatching } from "../support/files.ts";

const root = join(import.meta.dirname, "../..");
const folderOf = (file: string): string => file.split("/", 2).join("/");

const onlyOurModules: Plugin = {
  name: "only our modules",
  setup: (bundler) =>
    bundler.onResolve({ filter: /./ }, ({ kind, path }) =>
      kind === "entry-point" || /^(\..*\.tsx?|@raftarium\/[^?]*)$/.test(path)
        ? undefined
        : { external: true },
    ),
};

test("a package compiles against ES2026 if and only if the page does not load it", async () => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: filesMatching("apps/web/src/**/*.{ts,tsx}").filter(
      (file) => !/\.test\.|\/testing\//.test(file),
    ),
    plugins: [onlyOurModules],
    bundle: true,
    splitting: true,
    format: "esm",
    outdir: "unwritten",
    write: false,
    metafile: true,
  });
  const loaded = new Set(Object.keys(metafile.inputs).map(folderOf));
  const configurations = filesMatching("{packages,apps}/*/tsconfig.json");
  const withEs2026 = configurations.filter((file) =>
    /tsconfig\.node\.json|"ES2026"/.test(readFileSync(join(root, file), "utf8")),
  );
  expect(withEs2026).toEqual(configurations.filter((file) => !loaded.has(folderOf(file))));
});
