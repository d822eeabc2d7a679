/** Compares the working tree's names and types with the record of every release. `pnpm check` runs it. */
import { existsSync } from "node:fs";
import { WORKING_TREE } from "./checkout.ts";
import { listNames } from "./names.ts";
import { releaseRecords, type ReleaseRecord } from "./records.ts";
import { TypeGraph } from "./type-graph.ts";
import { findTypeBreaks } from "./types.ts";

const names = new Set(await listNames(WORKING_TREE));
using graph = new TypeGraph(WORKING_TREE);

function problemsOf(record: ReleaseRecord): string[] {
  const advice = `run pnpm release:record v${record.version}`;
  if (!existsSync(record.path())) return [`expected a record, found none; ${advice}`];
  const edited = record.editedFiles();
  if (edited.length > 0)
    return [
      `expected a generated record, found edits of ${edited.join(", ")}; undo them, or ${advice}`,
    ];
  return [
    ...record.lines("names.txt").flatMap((name) => (names.has(name) ? [] : `${name} is missing`)),
    ...findTypeBreaks(graph, record.lines("types.txt")),
  ];
}

for (const record of releaseRecords()) {
  for (const problem of problemsOf(record)) {
    process.stderr.write(`${record.version}: ${problem}\n`);
    process.exitCode = 1;
  }
}
