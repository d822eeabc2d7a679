/** Tests a state machine on disk (examples/sqlite) in a process that is killed again and again. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { bundledCommand } from "./bundled-command.ts";

const urlOf = (path: string): string => new URL(`../../../${path}`, import.meta.url).href;
const LIBRARY = new URL("lib/server.js", pathToFileURL(await bundledCommand())).href;

/**
 * The program under test. It reports one document's revision and the number of restores, at startup
 * and after each write. It kills itself at the point that its argument names: `snapshot`, `restore`
 * or `restored`.
 */
const PROGRAM = `
import { startNode } from "${LIBRARY}";
import { documents } from "${urlOf("examples/sqlite/documents.mjs")}";
process.on("disconnect", () => process.exit());
const reach = (moment) => moment === process.argv[2] && process.kill(process.pid, "SIGKILL");
let restores = 0;
function create() {
  const machine = documents("documents.db").create();
  return {
    ...machine,
    snapshot: () => machine.snapshot().map((row) => (reach("snapshot"), row)),
    restore(index) {
      restores += 1;
      const restoring = machine.restore(index);
      return { ...restoring, end: () => (reach("restore"), restoring.end(), reach("restored")) };
    },
  };
}
const node = await startNode({
  id: 1, listen: "127.0.0.1:0", peers: [{ id: 1, address: "127.0.0.1:0" }], dataDir: "data",
  timing: { requestTimeoutMs: 120000 }, limits: { snapshotEntries: 5 },
  stateMachine: { name: "documents", create },
});
const bytes = Buffer.from('{"key":"a","text":"b"}');
const report = (answer) =>
  process.send({ revision: JSON.parse(Buffer.from(answer))?.revision ?? 0, restores });
report(await node.query(bytes));
for (;;) {
  report(await node.propose(bytes));
  if (node.status().snapshotIndex === 0) await node.snapshot();
}`;

interface Report {
  readonly revision: number;
  readonly restores: number;
}

test("every acknowledged write is applied exactly once across SIGKILL, even during a snapshot or a restore", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftarium-sqlite-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  writeFileSync(join(cwd, "main.mjs"), PROGRAM);
  let acknowledged = 0;
  /**
   * Runs the program until it is killed, and returns its first report. `until` is a number of
   * writes, or the name of the point at which the program kills itself.
   */
  const run = async (until: number | string): Promise<Report | undefined> => {
    const child = fork("main.mjs", [String(until)], { cwd, execArgv: ["--no-warnings"] });
    const reports: Report[] = [];
    child.on("message", (report: Report) => {
      if (reports.push(report) > Number(until)) child.kill("SIGKILL");
    });
    expect(await once(child, "close")).toEqual([null, "SIGKILL"]);
    const [first] = reports;
    if (first === undefined) return undefined;
    // The write in flight may have been committed, and so may one whose report was not sent.
    expect(first.revision - acknowledged).toBeOneOf([0, 1, 2]);
    acknowledged = reports.at(-1)!.revision;
    return first;
  };
  const deleteDatabase = (): void => {
    for (const suffix of ["", "-wal", "-shm"]) rmSync(join(cwd, `documents.db${suffix}`));
  };
  await run(40);
  await run("snapshot");
  expect(await run(23)).toMatchObject({ restores: 0 });
  deleteDatabase();
  expect([await run("restore"), await run("restored")]).toEqual([undefined, undefined]);
  expect(await run(1)).toMatchObject({ restores: 0 });
});
