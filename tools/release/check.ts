/** Compares the working tree's names and types with the record of every release. `pnpm check` runs it. */
import { WORKING_TREE } from "./checkout.ts";
import { listNames } from "./names.ts";
import { releaseRecords, type ReleaseRecord } from "./records.ts";
import { TypeGraph } from "./type-graph.ts";
import { findTypeBreaks } from "./types.ts";

const names = new Set(await listNames(WORKING_TREE));
using graph = new TypeGraph(WORKING_TREE);

const findMissing = (released: string[]): string[] =>
  released.flatMap((name) => (names.has(name) ? [] : `${name} is missing`));

function problemsOf(record: ReleaseRecord): string[] {
  const advice = `run pnpm release:record ${record.commit}`;
  const edited = record.editedFiles();
  if (edited.length > 0)
    return [
      `expected a generated record, found edits of ${edited.join(", ")}; undo them, or ${advice}`,
    ];
  return [
    ...findMissing(record.lines("names.txt")),
    ...findTypeBreaks(graph, record.lines("types.txt")),
  ];
}

function report(version: string, problems: string[]): void {
  for (const problem of problems) {
    process.stderr.write(`${version}: ${problem}\n`);
    process.exitCode = 1;
  }
}

for (const record of releaseRecords()) report(record.version, problemsOf(record));
// The records up to this release lack the drill's scenarios, and records are never edited.
const unrecorded = WORKING_TREE.read("test/release/surface/names.txt");
report("0.4.0", findMissing(unrecorded.trimEnd().split("\n")));
