/** Tests the fallback to a downloaded Node.js, using a fake npm. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { PACKAGES, isVersionAtLeast } from "./runtime.ts";

/** A fake npm that installs a fake Node.js, which prints its arguments. */
const NPM = `#!/bin/sh
for package; do :; done
bin="node_modules/\${package%@*}/bin"
mkdir -p "$bin"
cat > "$bin/node" <<'END'
#!/bin/sh
echo "newer: $*"
[ "$1" = --version ] || exit 7
END
chmod +x "$bin/node"
`;
const FAILING_NPM = `#!/bin/sh
echo "npm error code E403" >&2
echo "npm error 403 Forbidden by policy" >&2
exit 1
`;
const RUN = `
import { rerunOnNewerNode } from ${JSON.stringify(new URL("runtime.ts", import.meta.url).href)};
rerunOnNewerNode("99.1");
`;

const NO_DOWNLOAD = "the command does not download Node.js on Windows";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-runtime-"));
  mkdirSync(join(directory, "bin"));
});

function start(npm: string) {
  writeFileSync(join(directory, "bin/npm"), npm, { mode: 0o755 });
  const args = ["--input-type=module", "--eval", RUN, "--", "simulate", "--seeds", "1"];
  const PATH = [join(directory, "bin"), process.env["PATH"]].join(delimiter);
  const env = { ...process.env, PATH, HOME: directory, XDG_CACHE_HOME: join(directory, "cache") };
  // Node.js warns about type stripping before 24.3.
  return spawnSync(process.execPath, ["--disable-warning=ExperimentalWarning", ...args], {
    env,
    encoding: "utf8",
  });
}

test("a newer Node.js is downloaded once and runs the same command line", ({ skip }) => {
  skip(process.platform === "win32", NO_DOWNLOAD);
  const first = start(NPM);
  expect(first.stderr).toMatch(
    /^Node\.js [\d.]+ is too old for Raftarium\. Downloading \d+\S+ with npm \(only once\)\.\n$/,
  );
  expect(first).toMatchObject({ stdout: "newer: simulate --seeds 1\n", status: 7 });
  expect(start(FAILING_NPM)).toMatchObject({ stdout: first.stdout, stderr: "", status: 7 });
});

test("a failed Node.js download exits with 1 and prints npm's error", ({ skip }) => {
  skip(process.platform === "win32", NO_DOWNLOAD);
  const { status, stderr } = start(FAILING_NPM);
  expect(status).toBe(1);
  expect(stderr).toMatch(
    /expected Node.js 99.1 or newer .*; npm cannot download .*: 403 Forbidden/,
  );
});

test("the download for Linux is the version that a checkout tests", () => {
  const [name, version] = PACKAGES["linux-x64"]!;
  const manifest = new URL("../../../packages/system/package.json", import.meta.url);
  expect(readFileSync(manifest, "utf8")).toContain(`"${name}": "${version}"`);
});

test.each([
  ["22.13", "22.13.0", true],
  ["22.13", "22.9.0", false],
  ["22.13", "100.0.0", true],
])("isVersionAtLeast(%s, %s) returns %s", (required, found, expected) => {
  expect(isVersionAtLeast(required, found)).toBe(expected);
});
