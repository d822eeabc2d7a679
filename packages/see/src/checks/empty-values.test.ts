/** Tests the verdicts on output whose entries or messages are empty or incomplete. */
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

const verdictOn = (text: string): string => verdictOf(runsOf(text));

/** Returns a correct run that commits the commands. */
function clusterWith(...commands: readonly unknown[]): PrintedCluster {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(
    0,
    commands.map((command) => [1, command as string]),
    [1, 2],
  );
  cluster.state(1, { commit: commands.length });
  return cluster;
}

test("a run whose commands are empty objects has no violation", () => {
  expect(verdictOn(clusterWith({}, {}).text)).toBe("no violation");
});

test("a violation that does not depend on the empty commands is reported", () => {
  const cluster = clusterWith({});
  cluster.state(1, { log: [] });
  expect(verdictOn(cluster.text)).toBe("violation");
});

test("a correct run is not blamed if only its replies are empty", () => {
  const text = clusterWith("x").text.replaceAll(/\{"Term":1,"\w+":true\}/g, "{}");
  expect(verdictOn(text)).toBe("no violation");
});

test("an array of entries that was printed as {} is not counted as one entry", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.state(0, {
    log: [
      [1, "x"],
      [1, "y"],
    ],
  });
  const request = { Term: 1, PrevLogIndex: 0, PrevLogTerm: 0, Entries: {}, LeaderCommit: 0 };
  cluster.send(0, 1, request);
  cluster.send(1, 0, { Term: 1, Success: true });
  cluster.state(0, { commit: 2 });
  expect(verdictOn(cluster.text)).toBe("no violation");
});

test.each(["{}", '{"Command":"x"}', '"Entry(1, x)"'])(
  "the entry %s is not taken for a placeholder",
  (entry) => {
    const text = clusterWith("x").text.replaceAll('[1,"x"]', entry);
    expect(verdictOn(text)).toBe("inconclusive");
    // Either the earlier empty log or the commit shows that the entry is real.
    expect(verdictOn(text.replaceAll('"commit":1', '"commit":0'))).toBe("inconclusive");
    expect(verdictOn(text.replaceAll(',"from":1,"log":[]', ""))).toBe("inconclusive");
  },
);

test.each([0, 1])("a log that begins with {} in term %i has a placeholder", (term) => {
  const text = clusterWith("x")
    .text.replaceAll('"log":[[', '"log":[{},[')
    .replaceAll('"log":[]', '"log":[{}]')
    .replaceAll('"term":0', `"term":${term}`);
  expect(verdictOn(text)).toBe("no violation");
});

test.each([
  ["[0,null]", "--bind 'log="],
  ["{}", "--map NAME=term"],
])("a log that ends with the entry %s gets the advice %s", (entry, advice) => {
  const text = clusterWith("x").text.replaceAll('[1,"x"]', `$&,${entry}`);
  expect(verdictOn(text)).toBe("inconclusive");
  expect(runsOf(text)[0]?.skipped).toMatchObject([{ advice: expect.stringContaining(advice) }]);
});

test("long commands that differ only at their end are different", () => {
  const cluster = new PrintedCluster();
  for (const node of [0, 1])
    cluster.state(node, { term: 1, log: [[1, `${"x".repeat(300)}${node}`]] });
  expect(verdictOn(cluster.text)).toBe("violation");
});
