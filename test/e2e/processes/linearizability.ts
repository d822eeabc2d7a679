/**
 * Runs clients on shared keys, records their operations with timestamps, and checks that the
 * history is linearizable.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { checkLinearizable, formatHistory, historyPage } from "@raftarium/linearizability";
import type { Action, FaultBand, Operation, Outcome, Value } from "@raftarium/linearizability";
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";
import { expect } from "vitest";
import { REPORTS_DIRECTORY } from "../../support/reports.ts";
import { ACTIONS, actionOf, recordSeenValue } from "./actions.ts";
import {
  RpcError,
  base64Of,
  textOf,
  type RequestOptions,
  type KeyValueClient,
} from "./playground.ts";
import { eventually } from "./spawn.ts";

const KEY_COUNT = 4;
/**
 * The delay between a client's operations. It keeps the history short enough to check in about a
 * second.
 */
const DELAY_MS = 40;
const DELAY_AFTER_ERROR_MS = 200;
/**
 * The request timeout. After a timeout the outcome is unknown, so the client continues under a new
 * client id.
 */
const TIMEOUT_MS = 1000;
const LONG_TIMEOUT_MS = 10_000;
const CHECK_MS_MAX = 30_000;

interface ActionResult {
  readonly action: Action;
  readonly outcome: Outcome;
}

interface OpenBand extends FaultBand {
  to: number | null;
}

/**
 * A workload on shared keys with one client per node. Each client keeps using its node even while
 * that node is down.
 */
export class SharedKeyClients {
  readonly #client: KeyValueClient;
  readonly #name: string;
  readonly #nodeIds: readonly string[];
  readonly #keys: readonly string[];
  readonly #startNs = process.hrtime.bigint();
  readonly #operations: Operation[] = [];
  readonly #faults: OpenBand[] = [];
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];
  #clientCount = 0;

  /**
   * @param name the name of the history and the prefix of its keys. No other client may write those
   *   keys.
   */
  constructor(client: KeyValueClient, name: string, nodeIds: readonly string[]) {
    this.#client = client;
    this.#name = name;
    this.#nodeIds = nodeIds;
    this.#keys = Array.from({ length: KEY_COUNT }, (_, index) => `${name}-shared-${index}`);
    this.#loops = nodeIds.map((nodeId, index) => this.#runClient(nodeId, createRandom(index)));
  }

  /** Returns the nanoseconds since construction, on a monotonic clock. */
  #now(): number {
    return Number(process.hrtime.bigint() - this.#startNs);
  }

  #newClient(): number {
    this.#clientCount += 1;
    return this.#clientCount;
  }

  async #runClient(nodeId: string, random: Random): Promise<void> {
    const seen = new Map<string, Value>();
    let client = this.#newClient();
    let keyToRecheck: string | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      // After an unsuccessful operation, read the same key: this is when a node is most likely to
      // be stale.
      const key: string = keyToRecheck ?? this.#keys[random.integer(0, KEY_COUNT - 1)]!;
      const kind = keyToRecheck === null ? ACTIONS[random.integer(0, ACTIONS.length - 1)]! : "get";
      const request = actionOf(kind, key, `${nodeId}.${round}`, seen.get(key) ?? null);
      const { action, outcome } = await this.#send(client, request, nodeId, TIMEOUT_MS);
      keyToRecheck = outcome === "ok" ? null : key;
      if (outcome === "ok") recordSeenValue(seen, action);
      if (outcome === "unknown") client = this.#newClient();
      const delayMs = outcome === "ok" ? DELAY_MS : DELAY_AFTER_ERROR_MS;
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
  }

  #send(client: number, request: Action, nodeId: string, timeoutMs: number): Promise<ActionResult> {
    return this.#record(client, () => tryAction(this.#client, request, { nodeId, timeoutMs }));
  }

  async #record(client: number, send: () => Promise<ActionResult>): Promise<ActionResult> {
    const call = this.#now();
    const result = await send();
    this.#operations.push({ client, ...result, call, return: this.#now() });
    return result;
  }

  get #successCount(): number {
    return this.#operations.filter(({ outcome }) => outcome === "ok").length;
  }

  /** Waits until `count` more operations have succeeded. */
  waitForOperations(count: number): Promise<true> {
    const goal = this.#successCount + count;
    return eventually(`${count} more successful operations`, () => this.#successCount >= goal);
  }

  /** Overwrites every shared key through the given node, and expects each write to succeed. */
  async overwriteAll(nodeId: string): Promise<void> {
    const client = this.#newClient();
    for (const key of this.#keys) {
      const request = actionOf("put", key, `over.${nodeId}.${client}.${key}`, null);
      const { outcome } = await this.#send(client, request, nodeId, LONG_TIMEOUT_MS);
      expect(outcome, `a write of ${key} at node ${nodeId}`).toBe("ok");
    }
  }

  /**
   * Reads every shared key `times` times concurrently through `client`, each read under a new
   * client id. Returns the number of successful reads.
   */
  async readConcurrently(client: KeyValueClient, times: number): Promise<number> {
    const keys = Array.from({ length: times }, () => this.#keys).flat();
    const result = await Promise.all(
      keys.map((key) => {
        const request = actionOf("get", key, "", null);
        return this.#record(this.#newClient(), () =>
          tryAction(client, request, { timeoutMs: LONG_TIMEOUT_MS }),
        );
      }),
    );
    return result.filter(({ outcome }) => outcome === "ok").length;
  }

  /**
   * Marks the start of a fault in the history visualization. Returns a function that marks the
   * fault's end.
   */
  markFault(label: string): () => void {
    const band: OpenBand = { label, from: this.#now(), to: null };
    this.#faults.push(band);
    return () => void (band.to = this.#now());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  /**
   * Reads every key from every node once more, then checks the history. Call this after `stop()`,
   * when all nodes are healthy.
   */
  async expectLinearizable(): Promise<void> {
    await Promise.all(this.#nodeIds.map((nodeId) => this.#readAll(nodeId)));
    await expectLinearizable({
      name: this.#name,
      operations: this.#operations,
      faults: this.#faults,
    });
  }

  async #readAll(nodeId: string): Promise<void> {
    const client = this.#newClient();
    for (const key of this.#keys) {
      const request = actionOf("get", key, "", null);
      const { outcome } = await this.#send(client, request, nodeId, LONG_TIMEOUT_MS);
      expect(outcome, `the final read of ${key} at node ${nodeId}`).toBe("ok");
    }
  }
}

async function tryAction(
  client: KeyValueClient,
  request: Action,
  options: RequestOptions,
): Promise<ActionResult> {
  try {
    return { action: await executeAction(client, request, options), outcome: "ok" };
  } catch (error) {
    // After a connection error the outcome of the request is unknown.
    return { action: request, outcome: error instanceof RpcError ? error.outcome : "unknown" };
  }
}

async function executeAction(
  client: KeyValueClient,
  action: Action,
  options: RequestOptions,
): Promise<Action> {
  switch (action.kind) {
    case "get": {
      const { kvs = [] } = await client.kv<{ kvs?: readonly { value?: string }[] }>(
        "Range",
        { key: base64Of(action.key) },
        options,
      );
      const [found] = kvs;
      return { ...action, value: found === undefined ? null : textOf(found.value ?? "") };
    }
    case "put":
      await client.kv("Put", { key: base64Of(action.key), value: base64Of(action.value) }, options);
      return action;
    case "delete":
      await client.kv("DeleteRange", { key: base64Of(action.key) }, options);
      return action;
    case "cas": {
      const { expected } = action;
      const key = base64Of(action.key);
      const comparison =
        expected === null
          ? { target: "VERSION", version: "0" }
          : { target: "VALUE", value: base64Of(expected) };
      const body = {
        compare: [{ key, result: "EQUAL", ...comparison }],
        success: [{ requestPut: { key, value: base64Of(action.value) } }],
      };
      const { succeeded = false } = await client.kv<{ succeeded?: boolean }>("Txn", body, options);
      return { ...action, swapped: succeeded };
    }
    case "txn":
      throw new Error("expected a single-key action, got a txn");
  }
}

interface RecordedHistory {
  /** The name used in the report files that are written if the check fails. */
  readonly name: string;
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultBand[];
  /** The directory for the report files. */
  readonly directory?: string;
}

/**
 * Throws unless the history is found to be linearizable. On failure, writes the history and its
 * HTML visualization to files and names them in the error.
 */
export async function expectLinearizable({
  name,
  operations,
  faults,
  directory = join(import.meta.dirname, "../../..", REPORTS_DIRECTORY),
}: RecordedHistory): Promise<void> {
  const history = operations.toSorted((left, right) => left.call - right.call);
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
  const result = checkLinearizable(history, { thorough: true, isOutOfTime });
  if (result.verdict === "ok") return;
  await mkdir(directory, { recursive: true });
  const file = join(directory, `history-${name}.jsonl`);
  const htmlFile = join(directory, `history-${name}.html`);
  const lines = history.map((_, index) => index + 1);
  await writeFile(file, formatHistory(history, faults));
  await writeFile(htmlFile, historyPage({ title: name, history, result, faults, lines }));
  const [relativeFile, relativeHtmlFile] = [file, htmlFile].map((path) => relative("", path));
  throw new Error(
    `expected a linearizable history of ${history.length} operations; the verdict is ` +
      `${result.verdict}: ${result.sentence}\n` +
      `history: ${relativeFile}\nvisualization: ${relativeHtmlFile}\n` +
      `to check it again: pnpm raft-client check-history ${relativeFile}`,
  );
}
