/**
 * Clients that share keys and write down what they asked, when, and the answers; and the
 * judge of that: is there an order that explains all of it?
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { checkLinearizable, formatHistory, historyPage } from "@raftarium/linearizability";
import type { Action, FaultBand, Operation, Outcome, Value } from "@raftarium/linearizability";
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";
import { expect } from "vitest";
import { REPORTS } from "../../support/reports.ts";
import { ACTIONS, actionOf, remember } from "./actions.ts";
import { Refusal, base64Of, textOf, type AskOptions, type KeyValueClient } from "./playground.ts";
import { eventually } from "./spawn.ts";

const KEYS = 4;
/** Rests keep the history short, so that the check of it is a matter of a second. */
const REST_MS = 40;
const REST_AFTER_REFUSAL_MS = 200;
/** Who asks a node that answers nothing gives up, and goes on as somebody else. */
const PATIENCE_MS = 1000;
const PATIENCE_AT_THE_END_MS = 10_000;
const CHECK_MS_MAX = 30_000;

interface Answered {
  readonly action: Action;
  readonly outcome: Outcome;
}

interface OpenBand extends FaultBand {
  to: number | null;
}

/** One client for each node; it asks that node only, whatever becomes of the node. */
export class SharingClients {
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

  /** @param name of the history, and the beginning of its keys: nobody else may write those. */
  constructor(client: KeyValueClient, name: string, nodeIds: readonly string[]) {
    this.#client = client;
    this.#name = name;
    this.#nodeIds = nodeIds;
    this.#keys = Array.from({ length: KEYS }, (_, index) => `${name}-shared-${index}`);
    this.#loops = nodeIds.map((nodeId, index) => this.#work(nodeId, createRandom(index)));
  }

  /** Nanoseconds since the creation, by a clock that nobody sets. */
  #now(): number {
    return Number(process.hrtime.bigint() - this.#startNs);
  }

  #newClient(): number {
    this.#clientCount += 1;
    return this.#clientCount;
  }

  async #work(nodeId: string, random: Random): Promise<void> {
    const seen = new Map<string, Value>();
    let client = this.#newClient();
    let unanswered: string | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      // Who was not answered looks what has become of it: that is when a node may know too little.
      const key: string = unanswered ?? this.#keys[random.integer(0, KEYS - 1)]!;
      const kind = unanswered === null ? ACTIONS[random.integer(0, ACTIONS.length - 1)]! : "get";
      const asked = actionOf(kind, key, `${nodeId}.${round}`, seen.get(key) ?? null);
      const { action, outcome } = await this.#ask(client, asked, nodeId, PATIENCE_MS);
      unanswered = outcome === "ok" ? null : key;
      if (outcome === "ok") remember(seen, action);
      if (outcome === "unknown") client = this.#newClient();
      const restMs = outcome === "ok" ? REST_MS : REST_AFTER_REFUSAL_MS;
      await new Promise((resolve) => setTimeout(resolve, restMs));
    }
  }

  #ask(client: number, asked: Action, nodeId: string, timeoutMs: number): Promise<Answered> {
    return this.#record(client, () => carryOut(this.#client, asked, { nodeId, timeoutMs }));
  }

  async #record(client: number, ask: () => Promise<Answered>): Promise<Answered> {
    const call = this.#now();
    const answer = await ask();
    this.#operations.push({ client, ...answer, call, return: this.#now() });
    return answer;
  }

  get #answered(): number {
    return this.#operations.filter(({ outcome }) => outcome === "ok").length;
  }

  /** Waits until so many more operations are answered. */
  more(count: number): Promise<true> {
    const goal = this.#answered + count;
    return eventually(`${count} more answered operations`, () => this.#answered >= goal);
  }

  /** Writes each of the shared keys once more, at this node; it must take them. */
  async overwriteAll(nodeId: string): Promise<void> {
    const client = this.#newClient();
    for (const key of this.#keys) {
      const asked = actionOf("put", key, `over.${nodeId}.${client}.${key}`, null);
      const { outcome } = await this.#ask(client, asked, nodeId, PATIENCE_AT_THE_END_MS);
      expect(outcome, `a write of ${key} at node ${nodeId}`).toBe("ok");
    }
  }

  /**
   * Asks for each shared key through another client, so many times at once, each time as somebody
   * else. Resolves with how many were answered, and not refused.
   */
  async askAtOnce(client: KeyValueClient, times: number): Promise<number> {
    const keys = Array.from({ length: times }, () => this.#keys).flat();
    const answer = await Promise.all(
      keys.map((key) => {
        const asked = actionOf("get", key, "", null);
        return this.#record(this.#newClient(), () =>
          carryOut(client, asked, { timeoutMs: PATIENCE_AT_THE_END_MS }),
        );
      }),
    );
    return answer.filter(({ outcome }) => outcome === "ok").length;
  }

  /** For the picture: something is wrong from now on, until what is handed back is called. */
  fault(label: string): () => void {
    const band: OpenBand = { label, from: this.#now(), to: null };
    this.#faults.push(band);
    return () => void (band.to = this.#now());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  /** When all have stopped and all nodes are well: each node is asked for each key once more. */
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
      const asked = actionOf("get", key, "", null);
      const { outcome } = await this.#ask(client, asked, nodeId, PATIENCE_AT_THE_END_MS);
      expect(outcome, `node ${nodeId}, asked for ${key} when all was well`).toBe("ok");
    }
  }
}

async function carryOut(
  client: KeyValueClient,
  asked: Action,
  options: AskOptions,
): Promise<Answered> {
  try {
    return { action: await answerOf(client, asked, options), outcome: "ok" };
  } catch (error) {
    // A connection that broke says nothing of what became of the request.
    return { action: asked, outcome: error instanceof Refusal ? error.outcome : "unknown" };
  }
}

async function answerOf(
  client: KeyValueClient,
  action: Action,
  options: AskOptions,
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
      const is =
        expected === null
          ? { target: "VERSION", version: "0" }
          : { target: "VALUE", value: base64Of(expected) };
      const body = {
        compare: [{ key, result: "EQUAL", ...is }],
        success: [{ requestPut: { key, value: base64Of(action.value) } }],
      };
      const { succeeded = false } = await client.kv<{ succeeded?: boolean }>("Txn", body, options);
      return { ...action, swapped: succeeded };
    }
    case "txn":
      throw new Error("expected an action of one key, got a txn");
  }
}

interface Recorded {
  /** Of the files, should it come to that. */
  readonly name: string;
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultBand[];
  /** Where the files go. */
  readonly directory?: string;
}

/**
 * Fails unless some order explains the history. Then the history and its picture are written for
 * whoever wants to know why, and the message says where.
 */
export async function expectLinearizable({
  name,
  operations,
  faults,
  directory = join(import.meta.dirname, "../../..", REPORTS),
}: Recorded): Promise<void> {
  const history = operations.toSorted((left, right) => left.call - right.call);
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
  const result = checkLinearizable(history, { thorough: true, isOutOfTime });
  if (result.verdict === "ok") return;
  await mkdir(directory, { recursive: true });
  const file = join(directory, `history-${name}.jsonl`);
  const picture = join(directory, `history-${name}.html`);
  const lines = history.map((_, index) => index + 1);
  await writeFile(file, formatHistory(history, faults));
  await writeFile(picture, historyPage({ title: name, history, result, faults, lines }));
  const [shownFile, shownPicture] = [file, picture].map((path) => relative("", path));
  throw new Error(
    `expected an order that explains ${history.length} operations; the verdict is ` +
      `${result.verdict}: ${result.sentence}\n` +
      `the history: ${shownFile}\nits picture: ${shownPicture}\n` +
      `to check it again: pnpm raft-client check-history ${shownFile}`,
  );
}
