/**
 * Tests the playground in a checkout whose path contains URL metacharacters, run by a user without
 * a home directory.
 */
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { NO_HOME_ENV } from "./no-home.ts";
import { mountTest } from "./mounts.ts";
import { playgroundOf, type Playground } from "./playground.ts";
import { startChildProcess } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
const parent = mkdtempSync(join(tmpdir(), "raftarium-folders-"));

/**
 * Bind-mounts the checkout at the test folder in a private mount namespace, and hides existing
 * builds of the web UI.
 */
const SCRIPT = `
mount --bind "$1" "$2" && cd "$2" || exit
for built in apps/web/dist apps/web/node_modules/.vite; do
  mkdir -p $built && mount -t tmpfs raftarium-test $built || exit
done
shift 2
exec "$@"
`;

async function start(name: string, ...flags: string[]): Promise<Playground> {
  const folder = join(parent, name);
  mkdirSync(folder);
  const main = ["apps/playground/src/main.ts", "--port", "0", "--nodes", "1", ...flags];
  const command = ["env", `NODE_OPTIONS=${NO_HOME_ENV.NODE_OPTIONS}`, process.execPath, ...main];
  const inside = ["--mount", "sh", "-c", SCRIPT, "sh", root, folder, ...command];
  return playgroundOf(startChildProcess("unshare", inside));
}

mountTest(
  "the playground serves the web UI and its imports from folders named 'c#' and '100%25'",
  async () => {
    const playgrounds = await Promise.all([start("c#"), start("100%25", "--dev")]);
    try {
      for (const { running } of playgrounds) expect(running.output()).not.toContain("cannot build");
      const [, dev] = playgrounds;
      // Fetch a module that imports a workspace package, and resolve its imports as a browser would.
      const module = await (await fetch(`${dev.url}/src/ui/rich-text.tsx`)).text();
      const importPaths = [...module.matchAll(/from "(\/@fs\/[^"]+)"/g)].map(
        ([, path = ""]) => path,
      );
      expect(importPaths).not.toEqual([]);
      const responses = await Promise.all(importPaths.map((path) => fetch(new URL(path, dev.url))));
      expect(responses.map(({ status }) => status)).toEqual(importPaths.map(() => 200));
    } finally {
      await Promise.all(playgrounds.map((playground) => playground.close()));
    }
  },
);
