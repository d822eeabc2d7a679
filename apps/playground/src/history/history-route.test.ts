import type { IncomingMessage, ServerResponse } from "node:http";
import { create } from "@bufbuild/protobuf";
import { checkLinearizable, parseHistory, withDoubts } from "@raftarium/checker";
import { intentOf } from "@raftarium/kv";
import type { CommandIntent, Observation, ObservationBody } from "@raftarium/observer";
import {
  appended,
  committed as commits,
  entry,
  health,
  observer,
} from "@raftarium/observer/testing";
import {
  PutRequestSchema,
  RangeRequestSchema,
  RangeResponseSchema,
} from "@raftarium/protocol/etcd";
import { beforeEach, expect, test } from "vitest";
import { createClientHistory, type ClientHistory } from "./client-history.ts";
import { withHistory } from "./history-route.ts";

const bytes = (text: string) => Buffer.from(text);
let timeUs = 0;
let index = 0;
let history: ClientHistory;
const emit = observer();
beforeEach(() => {
  index = 0;
  history = createClientHistory(() => (timeUs += 1));
});

/** Acknowledged, and reported by a node. */
async function put(key: string, value: string): Promise<void> {
  const request = create(PutRequestSchema, { key: bytes(key), value: bytes(value) });
  await history.record("put", request, () => Promise.resolve({}));
  committed(intentOf({ kind: "put", key: bytes(key), value: bytes(value) }));
}
const getNothing = (key: string) =>
  history.record("range", create(RangeRequestSchema, { key: bytes(key) }), () =>
    Promise.resolve(create(RangeResponseSchema, {})),
  );

/** undefined: the node reports only that there is something. */
function committed(intent: CommandIntent | undefined): void {
  index += 1;
  const run = { firstIndex: index, count: 1, term: 1 };
  const body: ObservationBody =
    intent === undefined
      ? { kind: "entries-omitted", runs: [run] }
      : appended({ ...entry(index), intent });
  history.observe([emit(1, body), emit(1, commits(index))]);
}

/** What the page's gateway answers. */
function ask(url: string, recorded: readonly Observation[] = []): Promise<string> {
  const page = { handle: () => {}, close: () => Promise.resolve() };
  const gateway = withHistory(page, history, { recorded: () => recorded });
  return new Promise((resolve) => {
    const response = { writeHead: () => {}, end: resolve };
    gateway.handle(
      { method: "GET", url } as IncomingMessage,
      response as unknown as ServerResponse,
    );
  });
}

test("a value that is gone although nobody took it away is found", async () => {
  await put("x", "1");
  await getNothing("x");
  expect(await ask("/history.html")).toContain("<h1>Not linearizable</h1>");
});

test("says what it did not judge, and that a stale serializable read is allowed, and why", async () => {
  expect(await ask("/history.html")).toContain("so nothing was checked");
  await put("x", "1");
  expect(await ask("/history.html")).toContain("Every response is consistent");
  const request = create(RangeRequestSchema, { key: bytes("x"), serializable: true });
  await history.record("range", request, () => Promise.resolve(create(RangeResponseSchema, {})));
  const page = await ask("/history.html");
  expect(page).toContain("<h1>Linearizable</h1>");
  expect(page).toContain("Every checked response is consistent with one sequential order");
  expect(page).toContain("not judged: 1 serializable read<");
  expect(page).toContain("Client 1 read x = nothing when x = &quot;1&quot; had been acknowledged");
  expect(page).toContain("stale, and allowed");
  const { notes } = parseHistory(await ask("/history.jsonl"));
  expect(notes.join(" ")).toMatch(/not judged: 1 serializable read .*stale, and allowed.*majority/);
});

test("what another deleted at a node's own port is left out, and named", async () => {
  await put("x", "1");
  committed(intentOf({ kind: "delete-range", key: bytes("x") }));
  await getNothing("x");
  await put("y", "1");
  const page = await ask("/history.html");
  expect(page).toContain("<h1>Linearizable</h1>");
  expect(page).toContain("keys left out, because others wrote them: x<");
  expect(page).toContain("1 operation of 1 client on 1 key");
  const { history: kept, notes, doubts } = parseHistory(await ask("/history.jsonl"));
  expect(kept).toMatchObject([{ action: { key: "y" } }]);
  expect(notes).toEqual(["keys left out, because others wrote them: x"]);
  expect(doubts).toEqual([]);
});

test("what is reported only after the question counts, too", async () => {
  await put("x", "1");
  await getNothing("x");
  const page = ask("/history.html");
  committed(intentOf({ kind: "delete-range", key: bytes("x") }));
  expect(await page).toContain("<h1>Linearizable</h1>");
});

test("where it is not known what others wrote, the answer is never that it is illegal", async () => {
  await put("x", "1");
  committed(undefined);
  await getNothing("x");
  const page = await ask("/history.html");
  expect(page).toContain("<h1>Unknown</h1>");
  expect(page).toContain("one entry of the log may be others' writes");
  // Whoever checks the text comes to the same verdict.
  const parsed = parseHistory(await ask("/history.jsonl"));
  const found = checkLinearizable(parsed.history);
  expect(found.verdict).toBe("illegal");
  const { verdict, sentence } = withDoubts(found, parsed.doubts);
  expect(verdict).toBe("unknown");
  expect(sentence).toContain("one entry of the log may be others' writes");
});

test("the text has the same faults as the page", async () => {
  await put("x", "1");
  const states = ["crashed", "running", "paused"] as const;
  const recorded = states.map((state) => emit(2, health(state), 1, (timeUs += 1)));
  const { faults } = parseHistory(await ask("/history.jsonl", recorded));
  expect(faults.map(({ label }) => label)).toEqual(["node 2 killed", "node 2 paused"]);
  expect(await ask("/history.html", recorded)).toContain(`"faults":${JSON.stringify(faults)}`);
});
