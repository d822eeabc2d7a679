/**
 * A Vite plugin that builds the variants of Raft that lack one rule. The module `virtual:variants`
 * exports a loader for each, so that a variant is a patched copy of the source in a chunk of its own.
 */
import { readFile, realpath } from "node:fs/promises";
import { join, posix } from "node:path";
import { REMOVABLE_RULES, VARIANTS, type RemovableRule } from "@raftarium/simulator/variants";
import { transformWithOxc, type Plugin } from "vite";

const LOADERS = "virtual:variants";
/** The prefix of a patched file's module id. The rule and the path within `src` follow it. */
const PREFIX = "virtual:variant/";
const PACKAGES = join(import.meta.dirname, "../../../packages");

/** The component of each package that the simulator replaces, and the file that exports it. */
const COMPONENTS = {
  raft: { file: "raft.ts", name: "createRaft" },
  node: { file: "sessions/with-sessions.ts", name: "withSessions" },
} as const;

function loaderOf(rule: RemovableRule): string {
  const { bug, packageName } = VARIANTS[rule];
  const { file, name } = COMPONENTS[packageName];
  const load = `(await import("${PREFIX}${rule}/${file}")).${name}`;
  return `"${rule}": async () => ({ description: ${JSON.stringify(bug)}, ${name}: ${load} })`;
}

/** Returns the patched file that a resolved id names, or null for any other id. */
function parseId(id: string | undefined) {
  if (id?.startsWith(`\0${PREFIX}`) !== true) return null;
  const [rule, ...rest] = id.slice(PREFIX.length + 1).split("/") as [RemovableRule, ...string[]];
  if (!REMOVABLE_RULES.includes(rule) || rest.some((part) => /^\.|\\/.test(part))) return null;
  const file = rest.join("/");
  return { rule, file, path: join(PACKAGES, VARIANTS[rule].packageName, "src", file) };
}

function patched(source: string, rule: RemovableRule, file: string): string {
  return VARIANTS[rule].patches
    .filter((patch) => patch.file === file)
    .reduce((text, { from, to }) => {
      const parts = text.split(from);
      if (parts.length === 2) return parts.join(to);
      throw new Error(
        `cannot build the variant '${rule}': expected ${file} to contain this once, found it ` +
          `${parts.length - 1} times: ${from}; update the patch in the simulator's variants.ts`,
      );
    }, source);
}

export function variantsPlugin(): Plugin {
  return {
    name: "raft-variants",
    enforce: "pre",
    async resolveId(source, importer) {
      if (source === LOADERS || source.startsWith(PREFIX)) return `\0${source}`;
      const parent = parseId(importer);
      if (parent === null || source.startsWith("\0")) return null;
      // Other packages are shared with the correct implementation.
      if (!source.startsWith(".")) return this.resolve(source, await realpath(parent.path));
      return `\0${PREFIX}${parent.rule}/${posix.join(posix.dirname(parent.file), source)}`;
    },
    async load(id) {
      if (id === `\0${LOADERS}`) return `export default {${REMOVABLE_RULES.map(loaderOf).join()}};`;
      const found = parseId(id);
      if (found === null) return null;
      const { rule, file, path } = found;
      const source = patched(await readFile(path, "utf8"), rule, file);
      return { code: (await transformWithOxc(source, path)).code, moduleType: "js" };
    },
  };
}
