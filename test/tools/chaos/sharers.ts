/**
 * A workload of clients that read and write shared keys and record a history for the
 * linearizability checker.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Action, Operation, Outcome, Value } from "@raftarium/linearizability";
import type { RaftClient } from "@raftarium/client";
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";
import { ACTIONS, actionOf, remember } from "../../e2e/processes/actions.ts";
import { carryOut } from "./carry-out.ts";

const KEYS = 4;
/**
 * The clients switch to new keys at this interval, so that no key has too many operations to check.
 */
const KEYS_MS = 20_000;
/** One operation in this many picks a random epoch, to read keys that are no longer written. */
const BACK_ONE_IN = 10;
const REST_MS = 40;
const REST_AFTER_REFUSAL_MS = 200;
/** The timeout of one operation, so that an unresponsive node does not block its client. */
const PATIENCE_MS = 1000;
const PATIENCE_AT_THE_END_MS = 10_000;

export class Sharers {
  readonly operations: Operation[] = [];
  readonly #clients: readonly RaftClient[];
  readonly #nowNs: () => number;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];

  /**
   * @param clients one client per node, which never fails over to another node
   * @param nowNs the clock of the history
   */
  constructor(clients: readonly RaftClient[], seed: number, nowNs: () => number) {
    this.#clients = clients;
    this.#nowNs = nowNs;
    this.#loops = clients.map((client, index) =>
      this.#work(client, index + 1, createRandom(seed + index)),
    );
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  /**
   * Reads every key once more through every node, stopping at a node's first failed read. Returns
   * the number of nodes with a failed read.
   */
  async readAll(): Promise<number> {
    const keys = new Set(this.operations.flatMap(({ action }) => keyOf(action)));
    const answered = await Promise.all(
      this.#clients.map(async (client, index) => {
        for (const key of keys) {
          const asked = actionOf("get", key, "", null);
          const answer = await this.#record(client, index + 1, asked, PATIENCE_AT_THE_END_MS);
          if (answer.outcome !== "ok") return false;
        }
        return true;
      }),
    );
    return answered.filter((all) => !all).length;
  }

  async #work(client: RaftClient, hostId: number, random: Random): Promise<void> {
    const seen = new Map<string, Value>();
    let unanswered: string | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const epoch = Math.floor(this.#nowNs() / 1e6 / KEYS_MS);
      const back = random.integer(1, BACK_ONE_IN) === 1 ? random.integer(0, epoch) : epoch;
      const drawn = ACTIONS[random.integer(0, ACTIONS.length - 1)]!;
      // After a failed operation, read the same key: that is when a node is most likely to return
      // stale data.
      const key: string = unanswered ?? `shared-${back}-${random.integer(0, KEYS - 1)}`;
      const kind = unanswered !== null || back !== epoch ? "get" : drawn;
      const asked = actionOf(kind, key, `${hostId}.${round}`, seen.get(key) ?? null);
      const { action, outcome } = await this.#record(client, hostId, asked);
      unanswered = outcome === "ok" ? null : key;
      if (outcome === "ok") remember(seen, action);
      await pause(outcome === "ok" ? REST_MS : REST_AFTER_REFUSAL_MS);
    }
  }

  async #record(
    client: RaftClient,
    hostId: number,
    asked: Action,
    timeoutMs = PATIENCE_MS,
  ): Promise<{ action: Action; outcome: Outcome }> {
    const call = this.#nowNs();
    const answer = await carryOut(client, asked, timeoutMs);
    this.operations.push({ client: hostId, ...answer, call, return: this.#nowNs() });
    return answer;
  }
}

function keyOf(action: Action): readonly string[] {
  return "key" in action ? [action.key] : [];
}
