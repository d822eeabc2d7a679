/** `pnpm bench --interfaces`: measures the work around the server, and prints a Markdown table. */
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { WORKING_TREE } from "../../release/checkout.ts";
import { buildLibrary } from "../embedded/measure.ts";
import { PROMOTED_BYTES_MAX } from "../gate.ts";
import { measureCheckHistory, measureClientStart, measurePrefixGet } from "./commands.ts";
import {
  measureBesideProposals,
  measureNewLeader,
  measurePeakMemory,
  measurePromotion,
  measureProposals,
  measureQuery,
} from "./embedded.ts";
import { measureGrading } from "./grading.ts";
import { measureLeasePuts } from "./lease.ts";
import { measureLinks } from "./links.ts";
import { measurePlayground } from "./playground.ts";
import { MissingProgramError, type RowContext } from "./row.ts";

interface Row {
  readonly work: string;
  readonly goal: string;
  readonly measure: (context: RowContext) => Promise<string>;
}

const ROWS: Readonly<Record<string, Row>> = {
  lease: {
    work: "20,000 puts on one lease, by a user who is not root",
    goal: "1.0",
    measure: measureLeasePuts,
  },
  query: { work: "A query that returns 100,000 records", goal: "100 ms", measure: measureQuery },
  start: { work: "The start of `raftarium client get`", goal: "4", measure: measureClientStart },
  prefix: {
    work: "`get --prefix` of 100,000 keys",
    goal: "1.5, with 155 MB",
    measure: measurePrefixGet,
  },
  history: {
    work: "`check-history`, 100,000 operations on 100 keys",
    goal: "2; on one register, 0.5",
    measure: measureCheckHistory,
  },
  grading: { work: "Grading 300 links with five exercises", goal: "10 s", measure: measureGrading },
  links: {
    work: "Opening a link to a simulated run",
    goal: "2, 5 and 10 s when idle",
    measure: measureLinks,
  },
  playground: {
    work: "The waits under `pnpm dev`",
    goal: "none",
    measure: measurePlayground,
  },
  proposals: {
    work: "Embedded proposals, 1,000 in flight",
    goal: "1.5",
    measure: measureProposals,
  },
  promotion: {
    work: "Garbage in a leader's old generation",
    goal: `${PROMOTED_BYTES_MAX} bytes`,
    measure: measurePromotion,
  },
  memory: {
    work: "The peak memory of embedded nodes, with commands of 64 KiB",
    goal: "none",
    measure: measurePeakMemory,
  },
  jobs: {
    work: "Proposals that each enqueue a job",
    goal: "none",
    measure: (context) => measureBesideProposals("jobs", context),
  },
  feed: {
    work: "Proposals with a feed at each node",
    goal: "none",
    measure: (context) => measureBesideProposals("feed", context),
  },
  leader: {
    work: "From an election to the first commit of a large definition",
    goal: "none",
    measure: measureNewLeader,
  },
};

export async function measureInterfaces(
  directory: string,
  only: string,
  log: (line: string) => void,
): Promise<object> {
  const selected = Object.entries(ROWS).filter(([name]) => name.includes(only));
  if (selected.length === 0)
    throw new Error(`--only: expected one of ${Object.keys(ROWS).join(", ")}, got ${only}`);
  await buildLibrary(directory);
  // The command reads its version from the manifest.
  copyFileSync(WORKING_TREE.path("package.json"), join(directory, "package.json"));
  log("\n| Work | Result | Goal |\n| --- | --- | --- |");
  const rows = [];
  for (const [name, { work, goal, measure }] of selected) {
    const context = { directory: join(directory, name), dist: join(directory, "dist") };
    mkdirSync(context.directory);
    const result = await measure(context).catch((error: unknown) => {
      if (error instanceof MissingProgramError) return `not measured, because ${error.message}`;
      throw error;
    });
    log(`| ${work} | ${result} | ${goal} |`);
    rows.push({ name, work, result, goal });
  }
  return { rows };
}
