/** Tests the verdicts on output from which a helper of release 0.6.0 may have dropped data. */
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

/** A value of `life` in the format of each helper. */
const LIVES = {
  go: "18f63a2b9c0d1e2f-1",
  java: 912_345_678_901,
  python: "3fa85f645717",
  typescript: 0.25,
  "no helper": 1,
};

function verdictOn(text: string, helper: keyof typeof LIVES = "go"): string {
  const life = `"life":${JSON.stringify(LIVES[helper])}`;
  return verdictOf(runsOf(text.replaceAll('"us":', `${life},"us":`)));
}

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

test.each([
  ["go", [{}], "inconclusive"],
  ["go", ["no-op", {}], "inconclusive"],
  ["go", [7, {}, {}], "inconclusive"],
  ["go", ["\ufffd"], "inconclusive"],
  ["java", [{ key: "k", value: {} }], "inconclusive"],
  ["typescript", [["put", {}]], "inconclusive"],
  ["python", ["<raft.Put object at 0x7f01>"], "inconclusive"],
  ["go", [null, "x", { key: "k" }], "no violation"],
  ["no helper", [{}, {}], "no violation"],
] as const)("%s: the verdict on the commands %j is: %s", (helper, commands, verdict) => {
  expect(verdictOn(clusterWith(...commands).text, helper)).toBe(verdict);
});

test("an empty command passes if the start event declares the output lossless", () => {
  const text = clusterWith({}).text.replaceAll('"peers"', '"lossless":true,"peers"');
  expect(verdictOn(text)).toBe("no violation");
});

test("a violation that does not depend on the dropped commands is still reported", () => {
  const cluster = clusterWith({});
  cluster.state(1, { log: [] });
  expect(verdictOn(cluster.text)).toBe("violation");
});

test.each(["java.nio.HeapByteBuffer[pos=# lim=1 cap=1]", "Optional[raft.Put@7a#]"])(
  "a difference in the text %s proves nothing",
  (text) => {
    const cluster = new PrintedCluster();
    for (const node of [0, 1])
      cluster.print("applied", node, { index: 1, command: text.replace("#", String(node)) });
    expect(verdictOn(cluster.text, "java")).toBe("inconclusive");
  },
);

test("a run whose messages are all empty is inconclusive", () => {
  const text = clusterWith("x").text.replaceAll(/"message":.*/g, '"message":{}}');
  expect(verdictOn(text)).toBe("inconclusive");
});

test("a correct run is not blamed if only its replies are empty", () => {
  const text = clusterWith("x").text.replaceAll(/\{"Term":1,"\w+":true\}/g, "{}");
  expect(verdictOn(text)).toBe("inconclusive");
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
  expect(verdictOn(cluster.text, "java")).toBe("no violation");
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
