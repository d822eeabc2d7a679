/** Tests that each line of the web UI's event feed is true at its timestamp and never changes. */
import { createFold, type ClusterView } from "@raftarium/observer";
import { createFeed, type FeedLine } from "@raftarium/narration";
import { simulate } from "@raftarium/simulator";
import { expect, test } from "vitest";

function textOf({ words }: FeedLine): string {
  return words.map(({ text }) => text).join("");
}

/** Returns true if what a line of the event feed says about one node matches the cluster view. */
type Check = (view: ClusterView, nodeId: number, found: readonly number[]) => boolean;

const nodeOf = (view: ClusterView, nodeId: number) =>
  view.nodes.find((node) => node.nodeId === nodeId)!;

/** Returns the term of a node's entry at an index, or undefined if the view lacks that entry. */
const termAt = (view: ClusterView, nodeId: number, index: number) =>
  nodeOf(view, nodeId).entries.find((entry) => entry.index === index)?.term;

const CLAIMS: readonly (readonly [RegExp, Check])[] = [
  [
    / accepted node (\d+) as the leader of term (\d+)$/,
    (view, nodeId, [leaderId, term]) => {
      const node = nodeOf(view, nodeId);
      return node.leaderId === leaderId && node.term === term;
    },
  ],
  [
    / voted for node (\d+) in term (\d+)$/,
    (view, nodeId, [votedFor, term]) => {
      const node = nodeOf(view, nodeId);
      return node.votedFor === votedFor && node.term === term;
    },
  ],
  [
    / stored index(?:es \d+ to)? (\d+)/,
    (view, nodeId, [index]) => nodeOf(view, nodeId).durableIndex >= index!,
  ],
  [
    / committed index(?:es \d+ to)? (\d+)/,
    (view, nodeId, [index]) => nodeOf(view, nodeId).commitIndex >= index!,
  ],
];

function problemsOf(view: ClusterView, line: FeedLine): string[] {
  const text = textOf(line);
  const problems: string[] = [];
  for (const [claim, holds] of CLAIMS) {
    const found = claim.exec(text)?.slice(1).map(Number);
    if (found === undefined) continue;
    for (const nodeId of line.nodeIds) {
      if (!holds(view, nodeId, found)) problems.push(`${text}: not true for node ${nodeId}`);
    }
    const terms = new Set(line.nodeIds.map((nodeId) => termAt(view, nodeId, found[0]!)));
    terms.delete(undefined);
    if (text.includes(" stored ") && terms.size > 1) problems.push(`${text}: several entries`);
  }
  const [, copies, voters] = /: on (\d+) of (\d+) disks/.exec(text) ?? [];
  if (Number(copies) > Number(voters) || Number(copies) * 2 <= Number(voters)) {
    problems.push(`${text}: no majority`);
  }
  if (text.startsWith("All nodes ") && line.nodeIds.length < view.nodes.length) problems.push(text);
  return problems;
}

/**
 * Returns the text and term of the last log entry that a line of the event feed mentions, or null
 * if the line mentions none.
 */
function entryOf(view: ClusterView, line: FeedLine): { words: string; term: number } | null {
  const [words, index] = / stored index(?:es \d+ to)? (\d+).*$/.exec(textOf(line)) ?? [];
  if (words === undefined) return null;
  const term = termAt(view, line.nodeIds[0]!, Number(index));
  return term === undefined ? null : { words, term };
}

/** Runs a seed, and returns the problems in its feed and the number of lines checked. */
function checkSeed(seed: number): { readonly problems: readonly string[]; readonly count: number } {
  const feed = createFeed();
  const folding = createFold();
  const described = new Map<string, string>();
  const termOf = new Map<string, number>();
  const problems: string[] = [];
  let nowUs = 0;
  /**
   * Checks the event feed. Call this after all observations with the same timestamp have been
   * processed.
   */
  const checkFeed = (): void => {
    for (const line of feed.lines()) {
      const moment = `${line.id} at ${line.atUs}`;
      const before = described.get(moment);
      if (before === textOf(line) && line.atUs < nowUs) break;
      if (before !== undefined && line.atUs < nowUs)
        problems.push(`${before} became ${textOf(line)}`);
      if (line.atUs === nowUs) {
        problems.push(...problemsOf(folding.snapshot(), line));
        const entry = entryOf(folding.snapshot(), line);
        if (entry !== null && (termOf.get(entry.words) ?? entry.term) !== entry.term)
          problems.push(`${textOf(line)}: the same text described a different entry earlier`);
        if (entry !== null) termOf.set(entry.words, entry.term);
      }
      described.set(moment, textOf(line));
    }
  };
  simulate({
    seed,
    nodeCount: 5,
    seconds: 4,
    onObservation(observation) {
      if (observation.timeUs > nowUs) checkFeed();
      nowUs = Math.max(nowUs, observation.timeUs);
      feed.take(observation);
      folding.apply(observation);
    },
  });
  checkFeed();
  return { problems, count: described.size };
}

/**
 * Seed 20 covers two nodes that cast the same vote, where the first has moved to another term
 * before the second votes.
 */
const SEEDS = [1, 2, 3, 4, 5, 6, 20];

test("each feed line is true at its timestamp and does not change afterward", () => {
  const counts: number[] = [];
  for (const seed of SEEDS) {
    const { problems, count } = checkSeed(seed);
    expect(problems.slice(0, 12), `seed ${seed}`).toEqual([]);
    counts.push(count);
  }
  expect(Math.max(...counts)).toBeGreaterThan(100);
});
