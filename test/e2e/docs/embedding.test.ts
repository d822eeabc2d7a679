/** Runs the projection and the event stream of the embedding guide as they are written. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { defineStateMachine, startCluster } from "../../../apps/raftarium/libraries/server.ts";
import { runExample } from "./examples.ts";
import { codeBlocks } from "./markdown.ts";

const timing = { requestTimeoutMs: 120_000 };
const POLL = { timeout: 60_000, interval: 10 };

const textOf = (name: string): string =>
  codeBlocks.find(({ annotations }) => annotations.get("example") === name)!.text;

const bank = defineStateMachine({
  name: "bank",
  initial: () => new Map<string, number>(),
  apply(state, [name, amount]: [string, number]) {
    if (amount < 0) throw new Error("negative");
    state.set(name, (state.get(name) ?? 0) + amount);
    return [[name, state.get(name)]];
  },
  query: (state) => [...state],
});

test.each(["projection", "event-stream"])("the %s takes at most 15 lines", (name) => {
  expect(textOf(name).trimEnd().split("\n").length).toBeLessThanOrEqual(15);
});

test("the projection and the event stream resume at another node after the leader's crash", async () => {
  type Project = (node: object, db: DatabaseSync, signal?: AbortSignal) => Promise<void>;
  type Stream = (node: object, request: IncomingMessage, response: ServerResponse) => Promise<void>;
  const project = await runExample<Project>("projection", {}, "project");
  const streamEvents = await runExample<Stream>("event-stream", { once }, "streamEvents");
  await using cluster = await startCluster({ stateMachine: bank, timing });
  let node = await cluster.leader();
  const server = createServer((request, response) => void streamEvents(node, request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let text = "";
  const listen = async (headers: Record<string, string>): Promise<void> => {
    const { body } = await fetch(url, { headers });
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) text += chunk;
  };
  const events = () =>
    [...text.matchAll(/^event: (.*)\ndata: (.*)\n\n/gm)].map(([, ...all]) => all.join(" "));
  using db = new DatabaseSync(":memory:");
  const rows = () => db.prepare("SELECT * FROM accounts ORDER BY name").all();

  await node.propose(["ann", 1]);
  const first = Promise.allSettled([project(node, db), listen({})]);
  await expect.poll(events, POLL).toHaveLength(1);
  await node.propose(["bob", 2]);
  await expect.poll(() => [events().length, rows().length], POLL).toEqual([2, 2]);
  await cluster.crash(node);
  expect(await first).toMatchObject([{ reason: { code: "stopped" } }, { status: "rejected" }]);

  node = cluster.nodes[0]!;
  await expect(node.propose(["ann", -1])).rejects.toThrow("negative");
  await node.propose(["ann", 4]);
  const lastId = [...text.matchAll(/^id: (.*)/gm)].at(-1)![1]!;
  const second = Promise.allSettled([project(node, db), listen({ "last-event-id": lastId })]);
  await expect
    .poll(events, POLL)
    .toEqual(['reloaded [["ann",1]]', 'applied [["bob",2]]', 'applied [["ann",5]]']);
  await expect.poll(rows, POLL).toEqual([
    { name: "ann", balance: 5 },
    { name: "bob", balance: 2 },
  ]);
  await node.stop();
  await second;
});
