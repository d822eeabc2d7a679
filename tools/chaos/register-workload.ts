/**
 * A workload of clients that read and write shared keys and record a history for the
 * linearizability checker.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Action, Operation, Outcome, Value } from "@raftarium/linearizability";
import type { RaftClient } from "@raftarium/client";
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";
import { ACTIONS, actionOf, recordSeenValue } from "../../test/e2e/processes/actions.ts";
import { executeAction } from "./execute-action.ts";

const KEYS = 4;
/**
 * The clients switch to new keys at this interval, so that no key has too many operations to check.
 */
const EPOCH_MS = 20_000;
/**
 * On average, one in this many operations picks its key from a random earlier period of the run, so
 * that keys that are no longer written are still read.
 */
const OLD_KEY_ONE_IN = 10;
const THINK_TIME_MS = 40;
const FAILURE_BACKOFF_MS = 200;
/** The timeout of one operation, so that an unresponsive node does not block its client. */
const TIMEOUT_MS = 1000;
const FINAL_READ_TIMEOUT_MS = 10_000;

export class RegisterWorkload {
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
    const succeeded = await Promise.all(
      this.#clients.map(async (client, index) => {
        for (const key of keys) {
          const request = actionOf("get", key, "", null);
          const result = await this.#record(client, index + 1, request, FINAL_READ_TIMEOUT_MS);
          if (result.outcome !== "ok") return false;
        }
        return true;
      }),
    );
    return succeeded.filter((all) => !all).length;
  }

  async #work(client: RaftClient, hostId: number, random: Random): Promise<void> {
    const seen = new Map<string, Value>();
    let failedKey: string | null = null;
    for (let round = 0; !this.#stopping.signal.aborted; round += 1) {
      const epoch = Math.floor(this.#nowNs() / 1e6 / EPOCH_MS);
      const keyEpoch = random.integer(1, OLD_KEY_ONE_IN) === 1 ? random.integer(0, epoch) : epoch;
      const randomKind = ACTIONS[random.integer(0, ACTIONS.length - 1)]!;
      // After a failed operation, read the same key: that is when a node is most likely to return
      // stale data.
      const key: string = failedKey ?? `shared-${keyEpoch}-${random.integer(0, KEYS - 1)}`;
      const kind = failedKey !== null || keyEpoch !== epoch ? "get" : randomKind;
      const request = actionOf(kind, key, `${hostId}.${round}`, seen.get(key) ?? null);
      const { action, outcome } = await this.#record(client, hostId, request);
      failedKey = outcome === "ok" ? null : key;
      if (outcome === "ok") recordSeenValue(seen, action);
      await pause(outcome === "ok" ? THINK_TIME_MS : FAILURE_BACKOFF_MS);
    }
  }

  async #record(
    client: RaftClient,
    hostId: number,
    request: Action,
    timeoutMs = TIMEOUT_MS,
  ): Promise<{ action: Action; outcome: Outcome }> {
    const call = this.#nowNs();
    const result = await executeAction(client, request, timeoutMs);
    this.operations.push({ client: hostId, ...result, call, return: this.#nowNs() });
    return result;
  }
}

function keyOf(action: Action): readonly string[] {
  return "key" in action ? [action.key] : [];
}
