/** Tests that the build of the web UI ends with the program that started it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

test("a program that exits during the build leaves no process and no partial output", async () => {
  const root = mkdtempSync(join(tmpdir(), "raftarium-build-"));
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  mkdirSync(join(root, "apps/web"), { recursive: true });
  // This build begins its output, and then holds a connection for as long as it runs.
  writeFileSync(
    join(root, "apps/web/vite.config.mjs"),
    `import { mkdirSync } from "node:fs";
     import { connect } from "node:net";
     function config({ build }) {
       mkdirSync(build.outDir, { recursive: true });
       connect(${(server.address() as AddressInfo).port}, "127.0.0.1");
       return new Promise(() => {});
     }
     export default { plugins: [{ name: "stall", config }] };`,
  );
  const program = `
    const { ensureWebUiBuilt } = await import(${JSON.stringify(import.meta.resolve("./build.ts"))});
    process.stdin.resume().on("end", () => process.exit(1));
    await ensureWebUiBuilt(${JSON.stringify(root)}, null, console.error);`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program]);
  const [connection] = (await once(server, "connection")) as [Socket];
  await using build = connection.resume();
  const dist = join(root, "apps/web/dist");
  expect(existsSync(join(dist, `page-${child.pid}`))).toBe(true);
  child.stdin.end();
  await once(child, "exit");
  expect(readdirSync(dist)).toEqual([]);
  await expect.poll(() => build.closed).toBe(true);
});
