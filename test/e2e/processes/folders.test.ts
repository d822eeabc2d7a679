/**
 * A checkout in a folder whose name means something in an address, started by a user without a home
 * directory.
 */
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { HOMELESS } from "./homeless.ts";
import { mountTest } from "./mounts.ts";
import { playgroundOf, type Playground } from "./playground.ts";
import { run } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
const parent = mkdtempSync(join(tmpdir(), "raftarium-folders-"));

/**
 * The checkout appears in the folder, too, but only to this playground; what others have built of the
 * page is hidden from it.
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
  const command = ["env", `NODE_OPTIONS=${HOMELESS.NODE_OPTIONS}`, process.execPath, ...main];
  const inside = ["--mount", "sh", "-c", SCRIPT, "sh", root, folder, ...command];
  return playgroundOf(run("unshare", inside));
}

mountTest("in folders named 'c#' and '100%25' the page is there, and what it imports", async () => {
  const playgrounds = await Promise.all([start("c#"), start("100%25", "--dev")]);
  try {
    for (const { running } of playgrounds) expect(running.output()).not.toContain("cannot build");
    const [, dev] = playgrounds;
    // One that imports a package of ours; as a browser resolves it.
    const module = await (await fetch(`${dev.url}/src/ui/rich-text.tsx`)).text();
    const named = [...module.matchAll(/from "(\/@fs\/[^"]+)"/g)].map(([, path = ""]) => path);
    expect(named).not.toEqual([]);
    const answers = await Promise.all(named.map((path) => fetch(new URL(path, dev.url))));
    expect(answers.map(({ status }) => status)).toEqual(named.map(() => 200));
  } finally {
    await Promise.all(playgrounds.map((playground) => playground.close()));
  }
});
