/** Runs the slow tests of examples/your-own-program: a whole drill, and a build of etcd's Go client. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { startChildProcess, stopChildProcess } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

const root = join(import.meta.dirname, "../../..");
const example = join(root, "examples/your-own-program");
const goTest = testUnless(missingCommand("go", "-C", example, "mod", "download"));
const pythonTest = testUnless(missingCommand("python3", "-c", "import aetcd"));

pythonTest("watch.py passes the whole drill without a warning", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-watch-drill-"));
  const report = join(directory, "report.json");
  const options = ["--strict", "--json", report, "--recording", join(directory, "drill.jsonl.gz")];
  const command = ["python3", join(example, "watch.py")];
  const args = [join(root, "apps/drill/src/main.ts"), ...options, "--", ...command];
  const drill = startChildProcess(process.execPath, args, root, process.env);
  onTestFinished(() => stopChildProcess(drill));
  expect(await drill.ended, drill.output()).toBe(0);
  const { scenarios } = JSON.parse(readFileSync(report, "utf8")) as { scenarios: unknown[] };
  expect(scenarios).toContainEqual(expect.objectContaining({ name: "compaction", status: "ok" }));
});

goTest("election.go keeps its elected leader across a Raft leader crash", async () => {
  const program = join(mkdtempSync(join(tmpdir(), "raftarium-election-")), "election");
  const built = spawnSync("go", ["build", "-o", program, "election.go"], {
    cwd: example,
    encoding: "utf8",
  });
  expect(built.stderr).toBe("");
  const cluster = await startStableCluster(3);
  onTestFinished(() => cluster.close());
  const start = () => {
    const env = { ...process.env, ETCD_ENDPOINTS: cluster.addresses.join(",") };
    const running = startChildProcess(program, [], root, env);
    onTestFinished(() => stopChildProcess(running));
    return running;
  };
  const first = start();
  await expect.poll(() => first.output()).toContain(" leading");
  const second = start();
  await expect.poll(() => second.output()).toContain("campaigning");
  const { id } = await cluster.leader();
  await cluster.kill(id);
  await cluster.electLeader();
  cluster.start(id);
  expect(second.output()).not.toContain(" leading");
  first.child.kill("SIGINT");
  await expect.poll(() => second.output()).toContain(" leading");
  expect(first.output().match(/campaigning/g)).toHaveLength(1);
});
