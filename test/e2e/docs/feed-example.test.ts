/** Tests the projection and the event stream of examples/feed on real nodes. */
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer, get, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { createEventSource } from "eventsource-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { defineStateMachine, startCluster } from "../../../apps/raftarium/libraries/server.ts";
import { decodeEvent, encodeEvent } from "../../../examples/feed/events.mts";
import { project } from "../../../examples/feed/projection.mts";
import { streamEvents } from "../../../examples/feed/stream.mts";

const timing = { requestTimeoutMs: 120_000 };
const POLL = { timeout: 60_000, interval: 10 };

/** Has the types of the example's bank, which imports the package by its name. */
const bank = defineStateMachine({
  name: "bank",
  initial: () => new Map<string, bigint>(),
  apply(state, { name, cents }: { name: string; cents: bigint }) {
    state.set(name, (state.get(name) ?? 0n) + cents);
    return { account: { name, balanceCents: state.get(name)! }, confirmationCode: "" };
  },
  query: (state, _query: "accounts") =>
    Array.from(state, ([name, balanceCents]) => ({ name, balanceCents })),
});

test("the projection survives a reader, a locked file, a cut-off node and a restart", async () => {
  const timeouts = {
    requestTimeoutMs: 500,
    electionTimeoutMinMs: 4000,
    electionTimeoutMaxMs: 4500,
  };
  await using cluster = await startCluster({ stateMachine: bank, timing: timeouts });
  const patient = { timeoutMs: 60_000 };
  const leader = await cluster.leader(patient);
  const { id } = cluster.nodes.find((node) => node !== leader)!;
  const deposit = () => leader.propose({ name: "ann", cents: 1n }, patient);
  using log = vi.spyOn(console, "error").mockImplementation(() => {});
  const expectError = (text: string) =>
    expect.poll(() => log.mock.calls.join(), POLL).toContain(text);
  const path = join(mkdtempSync(join(tmpdir(), "projection-")), "bank.sqlite");
  const [first, second] = [new AbortController(), new AbortController()];
  onTestFinished(() => [first, second].forEach((controller) => controller.abort()));
  const projected = project(cluster.node(id), path, first.signal);
  using db = new DatabaseSync(path);
  using other = new DatabaseSync(path);
  const expectBalance = (cents: number) =>
    expect
      .poll(() => db.prepare("SELECT * FROM accounts").all(), POLL)
      .toEqual([{ name: "ann", balance_cents: cents }]);

  other.exec("BEGIN; SELECT * FROM accounts");
  await deposit();
  await expectBalance(1);
  expect(log.mock.calls.join()).not.toContain("locked");

  other.exec("COMMIT; BEGIN IMMEDIATE");
  await deposit();
  await expectError("database is locked");
  // This error arises in the middle of the projection's transaction.
  other.exec(`CREATE TRIGGER fault BEFORE INSERT ON position BEGIN SELECT RAISE(FAIL, 'fault'); END;
              COMMIT`);
  await expectError("Error: fault");
  await expectBalance(1);
  other.exec("DROP TRIGGER fault");
  await expectBalance(2);

  cluster.partition([id]);
  await deposit();
  await expectError("no leader");
  cluster.heal();
  await expectBalance(3);

  first.abort();
  await projected;
  await deposit();
  void project(await cluster.restart(id), path, second.signal);
  await expectBalance(4);
  second.abort();
});

test("the event stream publishes any value, and resumes at another node after the leader's crash", async () => {
  const echo = defineStateMachine({
    name: "echo",
    initial: () => ({}),
    apply: (_state, command: unknown) => command,
    query: () => "all",
  });
  await using cluster = await startCluster({ stateMachine: echo, timing });
  let node = await cluster.leader();
  using log = vi.spyOn(console, "error").mockImplementation(() => {});
  const server = createServer((request, response) => {
    void streamEvents(
      {
        node,
        query: undefined,
        publish(record) {
          if (record.kind === "reloaded") return { value: record.answer };
          return record.kind === "applied" && record.result !== "private"
            ? { value: record.result }
            : null;
        },
      },
      request,
      response,
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { headers, body } = await fetch(url);
  await body!.cancel();
  expect(headers.get("x-accel-buffering")).toBe("no");
  const events: unknown[] = [];
  const source = createEventSource({
    url,
    onMessage: ({ data }) => events.push(decodeEvent(data)),
  });
  onTestFinished(() => source.close());
  await expect.poll(() => events, POLL).toHaveLength(1);

  const values = [
    undefined,
    [1n, Number.NaN, -0, "two\nlines\r\uD800"],
    new Map([[new Date(0), new Set([Uint8Array.of(1)])]]),
    JSON.parse('{"__proto__":{"id":1}}') as unknown,
  ];
  for (const value of ["private", ...values]) await node.propose(value);
  await expect.poll(() => events, POLL).toHaveLength(1 + values.length);
  await cluster.crash(node);
  node = cluster.nodes[0]!;
  await node.propose("later");
  const expected = ["all", ...values, "later"].map((value) => ({ value }));
  await expect.poll(() => events, POLL).toStrictEqual(expected);
  expect(log.mock.calls).toEqual([[expect.stringContaining("the node has stopped")]]);
  source.close();
});

test("the event stream starts no feed for a browser that has left during the check of its user", async () => {
  await using cluster = await startCluster({ stateMachine: bank, nodes: 1, timing });
  const node = await cluster.leader();
  using commands = vi.spyOn(node, "commands");
  await using server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const browser = get(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const [request, response] = (await once(server, "request")) as [IncomingMessage, ServerResponse];
  browser.on("error", () => {}).destroy();
  await once(response, "close");
  await streamEvents({ node, query: "accounts" as const, publish: () => null }, request, response);
  expect(commands).not.toHaveBeenCalled();
});

test("the event stream buffers one event for a browser that stops reading, and then continues", async () => {
  await using cluster = await startCluster({ stateMachine: bank, nodes: 1, timing });
  const node = await cluster.leader();
  // Together, the events exceed the kernel's buffers.
  const [count, padding] = [20, "x".repeat(2 ** 20)];
  const publish = vi.fn(() => ({ padding }));
  const server = createServer((request, response) => {
    void streamEvents({ node, query: "accounts" as const, publish }, request, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const accepted = once(server, "connection");
  const request = get(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const [response] = (await once(request, "response")) as [IncomingMessage];
  await expect.poll(() => publish, POLL).toHaveBeenCalled();
  for (let at = 1; at < count; at += 1) await node.propose({ name: "ann", cents: 1n });
  const [connection] = (await accepted) as [Socket];
  expect(connection.writableLength).toBeLessThan(2 * padding.length);
  response.resume();
  await expect.poll(() => publish, POLL).toHaveBeenCalledTimes(count);
  response.destroy();
  await new Promise((resolve) => connection.once("close", resolve));
});

test("the page reconnects with its cursor after 30 s without a heartbeat or a response", async () => {
  const status = { value: "" };
  const [bodies, cursors] = [[] as ReadableStreamDefaultController[], [] as unknown[]];
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  vi.stubGlobal("document", { querySelector: () => status });
  // Only the first request gets a response.
  vi.stubGlobal("fetch", async (_url: string, { headers, signal }: RequestInit) => {
    if (cursors.push(new Headers(headers).get("last-event-id")) > 1) {
      await once(signal!, "abort");
      signal!.throwIfAborted();
    }
    signal!.addEventListener("abort", () => bodies[0]!.error(signal!.reason));
    return new Response(new ReadableStream({ start: (body) => void bodies.push(body) }));
  });
  // The compiler would follow a literal path, and give all tests this file's library for browsers.
  await import(new URL("../../../examples/feed/browser.mts", import.meta.url).href);
  const event = `id: 7\ndata: ${encodeEvent({ isComplete: false, accounts: [] })}\n\n`;
  for (const text of [event, ":\n\n", ":\n\n"]) {
    bodies[0]!.enqueue(Buffer.from(text));
    await vi.advanceTimersByTimeAsync(29_000);
  }
  expect([status.value, cursors]).toEqual(["Connected", [null]]);
  await vi.advanceTimersByTimeAsync(5000);
  expect([status.value, cursors]).toEqual(["Reconnecting", [null, "7"]]);
  await vi.advanceTimersByTimeAsync(32_000);
  expect(cursors).toEqual([null, "7", "7"]);
});
