/** Tests the default data and cache directories. */
import { spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

const PRINT = `
import { CACHE_DIR, DATA_DIR } from ${JSON.stringify(new URL("directories.ts", import.meta.url).href)};
import { homeDirectoryOrNull } from ${JSON.stringify(new URL("../../../packages/server/src/config/paths.ts", import.meta.url).href)};
console.log(JSON.stringify([DATA_DIR, CACHE_DIR, homeDirectoryOrNull()]));
`;

test("an empty HOME is no home directory, and leaves an absolute XDG directory in use", ({
  skip,
}) => {
  skip(process.platform !== "linux", "only Linux uses the XDG variables");
  const env = { HOME: "", TMPDIR: tmpdir(), XDG_DATA_HOME: "/srv" };
  const args = ["--input-type=module", "--eval", PRINT];
  const { stdout } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  const cache = join(tmpdir(), `raftarium-${process.getuid!()}`, "cache");
  expect(JSON.parse(stdout)).toEqual(["/srv/raftarium", cache, null]);
});
