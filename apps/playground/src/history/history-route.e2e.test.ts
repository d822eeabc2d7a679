/** Tests the routes that serve and check the client history. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { create } from "@bufbuild/protobuf";
import { checkLinearizable, parseHistory, downgradeIfIncomplete } from "@raftarium/linearizability";
import { intentOf } from "@raftarium/kv";
import type { CommandIntent, Observation, ObservationBody } from "@raftarium/observer";
import {
  appended,
  committed as commits,
  entry,
  health,
  createObservationStamper,
} from "@raftarium/observer/testing";
import {
  PutRequestSchema,
  RangeRequestSchema,
  RangeResponseSchema,
} from "@raftarium/protocol/etcd";
import { beforeEach, expect, test } from "vitest";
import { createClientHistory, type ClientHistory } from "./client-history.ts";
import { withHistoryRoutes } from "./history-route.ts";

const bytes = (text: string) => Buffer.from(text);
let timeUs = 0;
let index = 0;
let history: ClientHistory;
const emit = createObservationStamper();
beforeEach(() => {
  index = 0;
  history = createClientHistory(() => (timeUs += 1));
});

/** Records a successful put in the history, and emits the observations that report its commit. */
async function put(key: string, value: string): Promise<void> {
  const request = create(PutRequestSchema, { key: bytes(key), value: bytes(value) });
  await history.record("put", request, () => Promise.resolve({}));
  committed(intentOf({ kind: "put", key: bytes(key), value: bytes(value) }));
}
const getNothing = (key: string) =>
  history.record("range", create(RangeRequestSchema, { key: bytes(key) }), () =>
    Promise.resolve(create(RangeResponseSchema, {})),
  );

/** Emits the commit of one entry. If `intent` is undefined, the entry's contents are omitted. */
function committed(intent: CommandIntent | undefined): void {
  index += 1;
  const run = { firstIndex: index, count: 1, term: 1 };
  const body: ObservationBody =
    intent === undefined
      ? { kind: "entries-omitted", runs: [run] }
      : appended({ ...entry(index), intent });
  history.observe([emit(1, body), emit(1, commits(index))]);
}

/** Sends a GET request to the history routes and returns the body. */
function get(url: string, recorded: readonly Observation[] = []): Promise<string> {
  const page = { handle: () => {}, close: () => Promise.resolve() };
  const gateway = withHistoryRoutes(page, history, { recorded: () => recorded });
  return new Promise((resolve) => {
    const response = { writeHead: () => {}, end: resolve };
    gateway.handle(
      { method: "GET", url } as IncomingMessage,
      response as unknown as ServerResponse,
    );
  });
}

test("the history page reports a lost write as not linearizable", async () => {
  await put("x", "1");
  await getNothing("x");
  expect(await get("/history.html")).toContain("<h1>Not linearizable</h1>");
});

test("the history lists unchecked requests and explains why a stale serializable read is allowed", async () => {
  expect(await get("/history.html")).toContain("so nothing was checked");
  await put("x", "1");
  expect(await get("/history.html")).toContain("so nothing was checked");
  expect(await get("/history.html")).toContain("<h1>Unknown</h1>");
  await getNothing("y");
  expect(await get("/history.html")).toContain("Every response is consistent");
  const request = create(RangeRequestSchema, { key: bytes("x"), serializable: true });
  await history.record("range", request, () => Promise.resolve(create(RangeResponseSchema, {})));
  const page = await get("/history.html");
  expect(page).toContain("<h1>Linearizable</h1>");
  expect(page).toContain("Every checked response is consistent with one sequential order");
  expect(page).toContain("not checked: 1 serializable read<");
  expect(page).toContain("Client 1 read x = nothing when x = &quot;1&quot; had been acknowledged");
  expect(page).toContain("stale, and allowed");
  const { notes } = parseHistory(await get("/history.jsonl"));
  expect(notes.join(" ")).toMatch(
    /not checked: 1 serializable read .*stale, and allowed.*majority/,
  );
});

test("a key that an external client deleted is excluded from the history, and the history page says so", async () => {
  await put("x", "1");
  committed(intentOf({ kind: "delete-range", key: bytes("x") }));
  await getNothing("x");
  await put("y", "1");
  const page = await get("/history.html");
  expect(page).toContain("<h1>Unknown</h1>");
  expect(page).toContain("keys excluded because of external writes: x<");
  expect(page).toContain("1 operation of 1 client on 1 key");
  const { history: kept, notes, doubts } = parseHistory(await get("/history.jsonl"));
  expect(kept).toMatchObject([{ action: { key: "y" } }]);
  expect(notes).toEqual(["keys excluded because of external writes: x"]);
  expect(doubts).toEqual([]);
});

test("the history check accounts for an external write that is reported after the check was requested", async () => {
  await put("x", "1");
  await getNothing("x");
  const page = get("/history.html");
  committed(intentOf({ kind: "delete-range", key: bytes("x") }));
  expect(await page).toContain("<h1>Unknown</h1>");
});

test("the verdict is unknown instead of illegal if an entry with unknown contents was committed", async () => {
  await put("x", "1");
  committed(undefined);
  await getNothing("x");
  const page = await get("/history.html");
  expect(page).toContain("<h1>Unknown</h1>");
  expect(page).toContain("one entry of the log may be external writes");
  // Checking the JSON lines file gives the same verdict.
  const parsed = parseHistory(await get("/history.jsonl"));
  const found = checkLinearizable(parsed.history);
  expect(found.verdict).toBe("illegal");
  const { verdict, sentence } = downgradeIfIncomplete(found, parsed.doubts);
  expect(verdict).toBe("unknown");
  expect(sentence).toContain("one entry of the log may be external writes");
});

test("history.jsonl and history.html contain the same faults", async () => {
  await put("x", "1");
  const states = ["crashed", "running", "paused"] as const;
  const recorded = states.map((state) => emit(2, health(state), 1, (timeUs += 1)));
  const { faults } = parseHistory(await get("/history.jsonl", recorded));
  expect(faults.map(({ label }) => label)).toEqual(["node 2 killed", "node 2 paused"]);
  expect(await get("/history.html", recorded)).toContain(`"faults":${JSON.stringify(faults)}`);
});
