/** `pnpm stress`: sends expensive requests to nodes under a memory limit, and reports what they cost. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { AGING_CASES, runAgingCase } from "./aging.ts";
import { startCappedCluster } from "./capped-cluster.ts";
import { generateCases } from "./cases.ts";
import { storeInitialData, runCases, type CaseResult } from "./run.ts";

const HELP = `usage: pnpm stress [options]

Sends wide, deep, large and numerous requests of every method, over gRPC, compressed gRPC and JSON, to
nodes under a memory limit. Exits with 1 if a node dies, accepts a request beyond a limit, stalls for
too long or loses its leadership. Requires Linux and prlimit.

The "Aging" cases apply N and 10 N writes to a store without a cluster. They fail if the memory or
the CPU time per write grows by more than a fifth.

  --seed N      the seed of the generator (default 1)
  --only REGEX  run only the cases whose name matches, such as "Txn .* json"
  --nodes N     number of nodes (default 3)
  --memory MB   ulimit -d of each node, of which Node.js maps about 600 MB without using it (default 1600)
  --stall MS    most CPU time that one event loop stall may take (default 250)
  --bytes MB    most data that the concurrent calls of one case send or request (default 128)
  --calls N     most concurrent calls of one case (default 500)
  --json        print one JSON object for each case`;

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    only: { type: "string", default: "" },
    nodes: { type: "string", default: "3" },
    memory: { type: "string", default: "1600" },
    stall: { type: "string", default: "250" },
    bytes: { type: "string", default: "128" },
    calls: { type: "string", default: "500" },
    json: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function wholeNumber(name: "seed" | "nodes" | "memory" | "stall" | "bytes" | "calls"): number {
  if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
  process.stderr.write(`--${name}: expected a whole number of at least 1, got ${values[name]}\n`);
  return process.exit(64);
}

function findingsOf({ failures, stallCpuMs, leaderStayed }: CaseResult): string[] {
  const stalled = stallCpuMs > wholeNumber("stall") ? ["the stall is too long"] : [];
  return [...failures, ...stalled, ...(leaderStayed ? [] : ["the leader changed"])];
}

function describe(result: CaseResult): string {
  const { name, stallMs, stallCpuMs, peakMb, outcomes, growth = [] } = result;
  const counts = Object.entries(outcomes).map(([outcome, count]) => `${count} ${outcome}`);
  const costs = `stall ${stallMs} ms (CPU ${stallCpuMs} ms), peak ${peakMb} MB`;
  const changes = growth.map(({ cost, young, aged }) => `\n  ${cost}: ${young}, then ${aged}`);
  const findings = findingsOf(result).map((finding) => `\n  FAILED: ${finding}`);
  return `${name.padEnd(50)} ${costs.padEnd(42)} ${counts.join(", ")}${[...changes, ...findings].join("")}`;
}

function summarize(results: readonly CaseResult[]): string {
  const worst = (name: "stallMs" | "stallCpuMs" | "peakMb", unit: string): string => {
    const [result] = results.toSorted((left, right) => right[name] - left[name]);
    return `${result?.[name]} ${unit} (${result?.name})`;
  };
  return [
    `\n${results.length} cases, ${results.filter((each) => findingsOf(each).length > 0).length} failed`,
    `longest stall: ${worst("stallMs", "ms")}`,
    `most CPU time in one stall: ${worst("stallCpuMs", "ms")}`,
    `peak memory: ${worst("peakMb", "MB")}`,
    `leader changes: ${results.filter(({ leaderStayed }) => !leaderStayed).length}`,
  ].join("\n");
}

async function main(): Promise<void> {
  const scale = { bytesMax: wholeNumber("bytes") * 2 ** 20, callsMax: wholeNumber("calls") };
  const pattern = new RegExp(values.only);
  const cases = generateCases(wholeNumber("seed"), scale, (name) => pattern.test(name));
  wholeNumber("stall");
  const directory = join(process.cwd(), ".raftarium", `stress-${process.pid}`);
  const cluster = await startCappedCluster(
    wholeNumber("nodes"),
    wholeNumber("memory"),
    {},
    directory,
  );
  const results: CaseResult[] = [];
  const report = (result: CaseResult): void => {
    results.push(result);
    print(values.json ? JSON.stringify(result) : describe(result));
  };
  try {
    await storeInitialData(cluster, 50_000, 16);
    for await (const result of runCases(cluster, cases)) report(result);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
  for (const each of AGING_CASES) if (pattern.test(each.name)) report(runAgingCase(each));
  if (results.length === 0) {
    process.stderr.write(`--only: expected a pattern that matches a case, got ${values.only}\n`);
    process.exitCode = 64;
    return;
  }
  if (!values.json) print(summarize(results));
  if (results.some((result) => findingsOf(result).length > 0)) process.exitCode = 1;
}

if (values.help) print(HELP);
else await main();
