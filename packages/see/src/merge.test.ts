/** Tests the merging of one source per node when the nodes' clocks are skewed. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { createReader, type RaftLogReader } from "./reader.ts";
import { PrintedCluster } from "./testing/cluster.ts";

/** Splits the output into one source per node, each with its own clock offset. */
function split({ lines }: PrintedCluster, shiftsUs: readonly number[]): readonly string[] {
  return shiftsUs.map((shiftUs, node) =>
    lines
      .map((line) => JSON.parse(line) as { readonly node: number; readonly us: number })
      .filter((event) => event.node === node)
      .map((event) => `${JSON.stringify({ ...event, us: event.us + shiftUs })}\n`)
      .join(""),
  );
}

/** Feeds the reader small chunks of whichever source it requests next. */
function feed(reader: RaftLogReader, texts: readonly string[]): void {
  const offsets = texts.map(() => 0);
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
    const from = offsets[source] ?? 0;
    reader.read(texts[source]?.slice(from, from + 50) ?? "", source);
    offsets[source] = from + 50;
    if (from + 50 >= (texts[source]?.length ?? 0)) reader.end(source);
  }
}

test.each([
  [0, 0, 0],
  [0, 3_600_000_000, -5_000_000],
  [7_000_000, 0, 300],
])("clock offsets of %i, %i and %i µs do not change the merged order", (...shiftsUs) => {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [1]);
  cluster.replicate(2, [[1, "x=1"]], [1]);
  cluster.elect(0, 2, [1]);
  const reader = createReader({ sources: 3 });
  feed(reader, split(cluster, shiftsUs));
  const [run, ...others] = reader.runs();
  expect(others).toEqual([]);
  expect(run?.findings.map(({ sentence }) => spansToText(sentence))).toEqual([
    expect.stringMatching(/^Node 1 votes for node 0 in term 2, although/),
    "Node 0 leads term 2 without index 1, which was committed in term 1. " +
      "Node 1 voted for it although its log is more up to date.",
  ]);
  // Clock skew must not appear as idle time in the run.
  expect((run?.lastUs ?? 0) - (run?.firstUs ?? 0)).toBeLessThan(1_000_000);
});

test.each([
  ["its address and a skewed clock", true, 5_000_000],
  ["only the addresses of its peers", false, 0],
])("requests to addresses are merged in order if each node prints %s", (_, hasOwn, skewUs) => {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [0, 1]);
  cluster.replicate(2, [[1, "x=1"]], [0, 1]);
  const addresses = [0, 1, 2].map((node) => `localhost:${5000 + node}`);
  const texts = split(cluster, [skewUs, skewUs, 0]).map((text, node) => {
    const peers = JSON.stringify(addresses.toSpliced(node, 1));
    const own = hasOwn ? `,"address":"${addresses[node]}"` : "";
    return text
      .replace('"peers":3', `"peers":${peers}${own}`)
      .replaceAll(/"(to|from)":([01]),"message"/g, '"$1":"localhost:500$2","message"');
  });
  const received: number[] = [];
  const reader = createReader({
    sources: 3,
    onObservation({ body }) {
      if (body.kind === "message-received") received.push(Number(body.message.reply));
    },
  });
  feed(reader, texts);
  expect(reader.runs()).toMatchObject([{ findings: [], skipped: [] }]);
  expect(received).toEqual([0, 1, 0, 1, 0, 1, 0, 1]);
});
