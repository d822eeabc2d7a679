/** Lays out the output of three nodes in the ways in which people store it. */
import { createReader, verdictOf, type Run } from "@raftarium/see";
import { expect } from "vitest";

const NODE_IDS = [0, 1, 2];

/** Returns the node that has printed a line, or null for the test runner. */
function findNode(line: string): number | null {
  const found = /(?:"node":|^\[)(\d)/.exec(line);
  return found === null ? null : Number(found[1]);
}

/** Returns one file for each node. The files of `markedIds` also get the test runner's lines. */
export function splitByNode(output: string, markedIds: readonly number[]): string[] {
  const lines = output.split(/(?<=\n)/);
  return NODE_IDS.map((id) =>
    lines.filter((line) => (findNode(line) ?? (markedIds.includes(id) && id)) === id).join(""),
  );
}

export function readRuns(files: readonly string[]): readonly Run[] {
  const reader = createReader({ sources: files.length });
  for (const [source, text] of files.entries()) reader.read(text, source);
  reader.end();
  return reader.runs();
}

function summarize(files: readonly string[]): string {
  const runs = readRuns(files);
  const reason = runs.flatMap(({ skipped }) => skipped)[0]?.reason;
  return `${verdictOf(runs)}: ${reason ?? runs.filter((run) => run.outcome === "passed").length}`;
}

export function expectLayoutsOfCorrectRuns(output: string, runCount: number): void {
  const [marked, unmarked] = [splitByNode(output, NODE_IDS), splitByNode(output, [])];
  const pass = `no violation: ${runCount}`;
  const newCluster = "inconclusive: a new cluster starts, but no new test was announced";
  const joined = "inconclusive: the logs of several nodes one after another, as cat joins them";
  const layouts = {
    "one file": [[output], pass],
    "one file without markers": [[output.replaceAll(/^(?!.*"node":).*\n/gm, "")], newCluster],
    "a file for each node": [marked, pass],
    "markers in one node's file": [splitByNode(output, [1]), pass],
    "no markers": [unmarked, newCluster],
    "no markers or clocks": [unmarked.map((text) => text.replaceAll('"us":', '"x":')), newCluster],
    joined: [[marked.join("")], joined],
    "joined without markers": [[unmarked.join("")], joined],
    "two of three joined": [[marked.slice(0, 2).join(""), marked[2]!], joined],
  } as const;
  for (const [name, [files, expected]] of Object.entries(layouts))
    expect(summarize(files), name).toBe(expected);
}
