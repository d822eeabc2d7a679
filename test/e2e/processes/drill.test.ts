/** Tests `pnpm drill` with real processes: one finding and its link, bad programs, and signals. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, test, type TestContext } from "vitest";
import type { Observation } from "@raftarium/observer";
import { stopChildProcess, eventually, startChildProcess, type RunningProcess } from "./spawn.ts";

const root = join(import.meta.dirname, "../../..");
/** The user's directory, from which pnpm is called. */
const directory = mkdtempSync(join(tmpdir(), "raftarium-drill-"));

/**
 * Starts `pnpm drill` as pnpm would. `options` is split at spaces, and `command` is appended to it.
 */
function drill(
  { onTestFinished }: TestContext,
  options: string,
  ...command: string[]
): RunningProcess {
  const main = join(root, "apps/drill/src/main.ts");
  const env = { ...process.env, INIT_CWD: directory, npm_lifecycle_event: "drill" };
  const running = startChildProcess(
    process.execPath,
    [main, ...options.split(" "), ...command],
    root,
    env,
  );
  onTestFinished(() => stopChildProcess(running));
  return running;
}

const read = (file: string): string => readFileSync(join(directory, file), "utf8");

/** Returns the parent of each running process. */
function parents(): ReadonlyMap<number, number> {
  const table = execFileSync("ps", ["-A", "-o", "pid=,ppid=,state="], { encoding: "utf8" });
  const rows = [...table.matchAll(/(\d+) +(\d+) +[^Z ]/g)];
  return new Map(rows.map(([, pid, parent]) => [Number(pid), Number(parent)]));
}

test.concurrent("the drill finds the example's bug, and the link to the finding opens after the run", async (context) => {
  const example = readFileSync(join(root, "examples/drill/service.mjs"), "utf8");
  // Longer timeouts keep the lease alive on a busy host. The drill waits one TTL for a new lease.
  const patient = example.replace("TTL: 5", "TTL: 15").replace("timeout(1500)", "timeout(20_000)");
  writeFileSync(join(directory, "service.mjs"), patient);
  const files = "--json out/bug.json --junit out/bug.xml --recording out/bug.jsonl.gz";
  const running = drill(context, `--only lease-revoked --wait 3 ${files} -- node service.mjs`);
  expect(await running.ended, running.output()).toBe(1);
  expect(running.output()).toMatch(/FAIL {2}registration-lost: .*services\/orders\/1/);
  expect(read("out/bug.xml")).toContain('<failure type="registration-lost"');
  const { findings } = JSON.parse(read("out/bug.json")) as { findings: { url: string }[] };
  expect(findings).toMatchObject([{ kind: "registration-lost", scenario: "lease-revoked" }]);

  const viewer = drill(context, "--port 0 --open out/bug.jsonl.gz");
  const origin = await eventually("the viewer", () => /http:[^?]+/.exec(viewer.output())?.[0]);
  const { search, searchParams } = new URL(findings[0]!.url);
  expect(await (await fetch(origin + search)).text()).toContain("<title>");
  const recording = await fetch(new URL(searchParams.get("recording")!, origin));
  const lines = String(gunzipSync(await recording.arrayBuffer()))
    .trim()
    .split("\n");
  const bodies = lines.flatMap((line) => (JSON.parse(line) as Partial<Observation>).body ?? []);
  const recorded = bodies.filter(({ kind }) => kind === "client-finding");
  expect(recorded[Number(searchParams.get("finding")) - 1]).toMatchObject({
    finding: { kind: "registration-lost" },
  });
  expect(bodies).toContainEqual(expect.objectContaining({ text: "registered services/orders/1" }));
});

// These tests run one at a time, while the test above waits for its scenario.
const IN_TURN = { concurrent: false };
describe.concurrent("bad input and signals", () => {
  test("a missing program is a usage error, and no report is written", IN_TURN, async (context) => {
    const running = drill(context, "--json missing.json -- ./orders");
    expect(await running.ended).toBe(64);
    expect(running.output()).toContain(`${join(directory, "orders")}, got no such file`);
    expect(existsSync(join(directory, "missing.json"))).toBe(false);
  });

  test(
    "a drill of a program that exits at once is inconclusive and reports the program's output",
    IN_TURN,
    async (context) => {
      const script = 'test "$1" = "$ETCD_ENDPOINTS" && echo "cannot reach $1" >&2; exit 3';
      const running = drill(context, "--json exits.json -- sh -c", script, "sh", "{endpoints}");
      expect(await running.ended, running.output()).toBe(2);
      expect(JSON.parse(read("exits.json"))).toMatchObject({
        verdict: "inconclusive",
        findings: [],
        problems: [
          {
            message: expect.stringContaining("(exit code 3)"),
            output: [expect.stringMatching(/^cannot reach (127\.0\.0\.1:\d+,?){3}$/)],
          },
        ],
      });
    },
  );

  test(
    "a drill of a program that floods its output and never connects is inconclusive",
    IN_TURN,
    async (context) => {
      const running = drill(context, "--connect-timeout 1 --verbose -- yes");
      expect(await running.ended, running.output()).toBe(2);
      expect(running.output()).toContain("sent no request within 1 s");
      expect(running.output()).toMatch(/discarded [\d,]+ bytes/);
      expect(running.output().length).toBeLessThan(50_000);
    },
  );

  test.for([
    ["SIGINT", 130],
    ["SIGKILL", "SIGKILL"],
  ] as const)(
    "%s leaves no process and no earlier report",
    IN_TURN,
    async ([signal, exit], context) => {
      // Only Linux has setsid(1), and the /proc file system through which the drill finds a
      // daemonized child.
      const setsid = process.platform === "linux" ? "setsid" : "";
      const script = `(${setsid} sh -c 'echo daemon $$; exec sleep 600' &); sleep 600`;
      for (const file of ["old.json", "old.xml"]) writeFileSync(join(directory, file), "passed");
      const running = drill(context, "--json old.json --junit old.xml --verbose -- sh -c", script);
      const daemon = await eventually(
        "the daemon",
        () => /daemon (\d+)/.exec(running.output())?.[1],
      );
      const family = new Set([running.pid, Number(daemon)]);
      const table = parents();
      for (const pid of family)
        for (const [child, parent] of table) if (parent === pid) family.add(child);
      // The processes are the drill, the daemon, the program, three nodes and two watchdogs.
      expect(family.size).toBeGreaterThanOrEqual(8);

      running.child.kill(signal);
      expect(await running.ended, running.output()).toBe(exit);
      expect(JSON.parse(read("old.json"))).toMatchObject({ verdict: "inconclusive" });
      expect(read("old.xml")).toMatch(/<error message="The drill .*was interrupted/);
      await context.expect
        .poll(() => [...parents().keys()].filter((pid) => family.has(pid)), { interval: 200 })
        .toEqual([]);
    },
  );
});
