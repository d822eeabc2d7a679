/** Copies the sources, so that a test or a benchmark can edit them under `pnpm dev`. */
import { cpSync, existsSync, mkdtempSync, realpathSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { filesMatching } from "../../support/files.ts";

const root = join(import.meta.dirname, "../../..");

/** Returns the path of the copy, which has neither Git nor any build output. */
export function copySources(): string {
  const copy = realpathSync(mkdtempSync(join(tmpdir(), "raftarium-edited-")));
  for (const file of filesMatching("*", "{apps,packages,tools}/**", "docs/guides/*"))
    cpSync(join(root, file), join(copy, file));
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  // The links between the packages are relative, so they lead to the copies.
  for (const manifest of filesMatching("{apps,packages}/*/package.json")) {
    const modules = join(dirname(manifest), "node_modules");
    if (!existsSync(join(root, modules))) continue;
    cpSync(join(root, modules), join(copy, modules), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (path) => !/^\.|^@fontsource/.test(basename(path)),
    });
  }
  // Vite serves no font from outside the workspace.
  const fonts = "apps/web/node_modules/@fontsource-variable";
  cpSync(join(root, fonts), join(copy, fonts), {
    recursive: true,
    dereference: true,
    filter: () => true,
  });
  return copy;
}
