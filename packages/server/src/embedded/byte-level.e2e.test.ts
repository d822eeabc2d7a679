/** Tests that a node contains the slips of a byte-level state machine, and gives it its own files. */
import { join } from "node:path";
import { openSession } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import type { CreateContext, StateMachine } from "@raftarium/state-machine";
import { expect, onTestFinished, test } from "vitest";
import { SLOW_HOST_TIMING, expectRaftError, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode, type ByteStateMachine } from "./index.ts";

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const { documents } = (await import(
  new URL("../../../../examples/sqlite/documents.mjs", import.meta.url).href
)) as { documents: (file?: string) => ByteStateMachine };
const PUT = Buffer.from('{"key":"a","text":"b"}');

/** Returns a machine that counts its commands. `change` replaces some of its members. */
function counter(change: (state: { count: number }) => object): ByteStateMachine {
  function create(): StateMachine {
    const state = { count: 0 };
    return {
      apply: () => ({ result: Uint8Array.of(++state.count) }),
      query: () => Uint8Array.of(state.count),
      snapshot: () => [Uint8Array.of(state.count)].values(),
      restore: () => ({ write: ([count]) => void (state.count = count!), end() {} }),
      stateHash: () => state.count,
      ...change(state),
    };
  }
  return { name: "counter", create };
}

test("a result that is not bytes is unknown on every path, and its command is applied once", async () => {
  const stateMachine = counter((state) => ({ apply: () => ({ result: `${++state.count}` }) }));
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const message = expect.stringMatching(/the command was applied, .*expected apply to return/);
  for (const node of cluster.nodes) {
    const errors = await Promise.all([1, 2].map(() => expectRaftError(node.propose(PUT))));
    for (const error of errors)
      expect(error).toMatchObject({ code: "invalid", outcome: "unknown", message });
  }
  const { client, close } = connectNodes([...cluster.endpoints]);
  onTestFinished(close);
  expect(await client.propose({ command: "a" })).toMatchObject({ outcome: "unknown", message });
  // Without a timeout, a session that retried this error would never end.
  const opened = await openSession(client);
  const session = opened.outcome === "ok" ? opened.value : expect.fail(opened.message);
  expect(await session.propose({ command: "a" }, { timeoutMs: Infinity })).toMatchObject({
    outcome: "unknown",
    message,
  });
  for (const node of cluster.nodes) expect(await node.query(PUT)).toEqual(Uint8Array.of(8));
});

test("a snapshot of strings fails, and corrected code finds the whole log", async () => {
  const options = singleNodeOptions();
  const stateMachine = counter((state) => ({
    snapshot: () => [state.count < 2 ? Uint8Array.of(state.count) : "two"].values(),
  }));
  await using node = await startNode({ ...options, stateMachine });
  await node.propose(PUT);
  await node.snapshot();
  await node.propose(PUT);
  await expect(node.backup(join(options.dataDir, "backup"))).rejects.toThrow("snapshot to yield");
  const failure = new Promise((resolve) => node.once("error", resolve));
  await expectRaftError(node.snapshot());
  expect(String(await failure)).toContain('expected snapshot to yield a Uint8Array, got "two"');
  await node.stop();
  await using corrected = await startNode({ ...options, stateMachine: counter(() => ({})) });
  expect(await corrected.query(PUT)).toEqual(Uint8Array.of(2));
});

test("each node of the SQLite example has its own database, which a restart finds again", async () => {
  const contexts: CreateContext[] = [];
  const create = (context: CreateContext) => (contexts.push(context), documents().create(context));
  const stateMachine = { name: "documents", create };
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  await cluster.node(1).propose(PUT);
  const restarted = await cluster.restart(2);
  expect(textOf(await restarted.propose(PUT))).toBe('{"revision":2}');
  expect(contexts.map(({ id }) => id).toSorted((a, b) => a - b)).toEqual([1, 2, 2, 3]);
  expect(new Set(contexts.map(({ dataDir }) => dataDir)).size).toBe(3);
});

test("a node stops before it applies a command to a database that another node has written", async () => {
  const options = singleNodeOptions();
  const stateMachine = documents(join(options.dataDir, "shared.db"));
  await using first = await startNode({ ...options, stateMachine });
  await using second = await startNode({ ...singleNodeOptions(), stateMachine });
  await first.propose(PUT);
  const { cause } = await expectRaftError(second.propose(PUT));
  expect(String(cause)).toContain("another node or a restore writes to the same files");
  expect(textOf(await first.query(PUT))).toBe('{"text":"b","revision":1}');
});
