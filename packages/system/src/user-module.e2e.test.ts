/** Tests `importUserModule` in a child process, because vitest replaces `import()`. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

const TYPED = "const answer: number = 42;\nexport default answer;\n";
const FILES: Readonly<Record<string, string>> = {
  "package.json": '{"type":"commonjs"}',
  "typed.ts": TYPED,
  "importer.ts": 'export { default } from "./typed.ts";',
  "required.ts": 'import type { Stats } from "node:fs";\nmodule.exports = 42 as number;',
  "node_modules/examples/typed.ts": TYPED,
  "library.mjs": 'import { createRaft } from "raftarium/raft";\nexport default typeof createRaft;',
  "throws.ts": 'export {};\nthrow new Error("no database");',
  "syntax.ts": "export {};\n\nconst = 1;",
};

test("importUserModule loads TypeScript in any kind of package, and explains its failures", () => {
  const directory = mkdtempSync(join(tmpdir(), "user-module (2) "));
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const names = [...Object.keys(FILES).slice(1), "missing.ts", "node_modules"];
  const script = `
    import { importUserModule } from ${JSON.stringify(new URL("user-module.ts", import.meta.url))};
    const results = {};
    for (const name of ${JSON.stringify(names)}) {
      results[name] = await importUserModule(name).then((m) => m.default, (e) => e.message);
    }
    console.log(JSON.stringify(results));`;
  const args = ["--no-warnings", "--input-type=module", "--eval", script];
  const output = execFileSync(process.execPath, args, { cwd: directory, encoding: "utf8" });
  expect(JSON.parse(output)).toEqual({
    "typed.ts": 42,
    "importer.ts": 42,
    "required.ts": 42,
    "node_modules/examples/typed.ts": 42,
    "library.mjs": "function",
    "throws.ts": expect.stringMatching(
      /got an error: no database \(file:.*user-module.*throws\.ts:2\)$/,
    ) as string,
    "syntax.ts": expect.stringMatching(/got an error: .* \(.*syntax\.ts:3\)$/) as string,
    "missing.ts": "expected a module at missing.ts, found no such file",
    node_modules: "expected a module at node_modules, found a directory",
  });
});
