/** Lets a test decide when real nodes hold an election, so that a slow host causes none. */
import { Metadata, type Client } from "@grpc/grpc-js";
import { callUnary } from "@raftarium/grpc";
import { NodeControlService, StepAction } from "@raftarium/protocol/control";
import { ATTACH_HEADER } from "@raftarium/protocol/headers";
import { CONNECTION_FAILED, retryOn } from "./spawn.ts";

/** Timeouts that outlast the stalls of an overloaded host. Fewer heartbeats save CPU time. */
export const STABLE_TIMING = {
  heartbeatMs: 150,
  electionTimeoutMinMs: 10_000,
  electionTimeoutMaxMs: 12_000,
  requestTimeoutMs: 30_000,
} as const;

/** The `attach.token` of the nodes whose timers a test fires. */
export const CONTROL_TOKEN = "token-of-the-test-fixtures";

export function controlMetadata(): Metadata {
  const metadata = new Metadata();
  metadata.set(ATTACH_HEADER, CONTROL_TOKEN);
  return metadata;
}

/** Advances a node's clock until its election timeout expires, which also ends its leader lease. */
export async function fireTimer(client: Client): Promise<void> {
  const request = { action: StepAction.FIRE_TIMER };
  try {
    await callUnary(client, NodeControlService.method.step, request, {
      metadata: controlMetadata(),
    });
  } catch (error) {
    // A node that is not a voter has no timer.
    if (!String(error).includes("expected a node that may campaign")) throw error;
  }
}

export interface NodeState {
  readonly id: number;
  readonly term: number;
  /** The leader that the node knows, or 0. */
  readonly leaderId: number;
}

export interface ElectionNodes {
  /** Returns the states of the running nodes whose ids are not in `except`. */
  states(except: readonly number[]): Promise<readonly NodeState[]>;
  fireTimer(id: number): Promise<void>;
}

/** A wait for a leader may include the startup of all nodes. */
const DEADLINE_MS = 180_000;
/** Each timer fires this much later than the previous one, so that a slow election can finish. */
const BACKOFF_STEP_MS = 75;

/**
 * Tracks the term that a test expects. The methods that return a leader's id wait until all running
 * nodes follow it, apart from those in `except`, which the test has paused or cut off.
 */
export class Elections {
  readonly #nodes: ElectionNodes;
  #term = 0;
  #isTermChecked = true;

  constructor(nodes: ElectionNodes) {
    this.#nodes = nodes;
  }

  /** Returns the leader of the expected term. Rejects if another term has begun. */
  leader(except: readonly number[] = []): Promise<number> {
    return this.#waitForLeader("all running nodes to follow the leader", except, 0, (states) =>
      this.checkTerms(states.map(({ term }) => term)),
    );
  }

  /** Fires the nodes' election timers in turn, for as long as none of them is the leader. */
  elect(except: readonly number[] = []): Promise<number> {
    let firedCount = 0;
    let dueMs = 0;
    return this.#waitForLeader("the election of a leader", except, 0, async (states) => {
      const next = states[firedCount % states.length];
      if (next === undefined || leaderOf(states) !== undefined || performance.now() < dueMs) return;
      await this.#nodes.fireTimer(next.id);
      firedCount += 1;
      dueMs = performance.now() + firedCount * BACKOFF_STEP_MS;
    });
  }

  /** Returns the leader of a later term that the nodes begin themselves, as in a transfer. */
  successor(except: readonly number[] = []): Promise<number> {
    return this.#waitForLeader(`a leader after term ${this.#term}`, except, this.#term + 1);
  }

  /** Stops checking terms, for a test that causes elections and cannot wait for each one. */
  allow(): void {
    this.#isTermChecked = false;
  }

  checkTerms(terms: readonly number[]): void {
    const highest = Math.max(...terms);
    if (!this.#isTermChecked || highest <= this.#term) return;
    throw new Error(
      `expected term ${this.#term} to continue, found term ${highest}; ` +
        "a test that ends a term must call electLeader() or successor()",
    );
  }

  async #waitForLeader(
    description: string,
    except: readonly number[],
    termMin: number,
    onPoll?: (states: readonly NodeState[]) => Promise<void> | void,
  ): Promise<number> {
    const { id, term } = await retryOn(
      CONNECTION_FAILED,
      description,
      async () => {
        const states = await this.#nodes.states(except);
        await onPoll?.(states);
        const leader = leaderOf(states);
        if (leader === undefined || leader.term < termMin) return undefined;
        return (
          states.every((node) => node.leaderId === leader.id && node.term === leader.term) && leader
        );
      },
      DEADLINE_MS,
    );
    this.#term = term;
    return id;
  }
}

function leaderOf(states: readonly NodeState[]): NodeState | undefined {
  const highest = Math.max(...states.map(({ term }) => term));
  return states.find(({ id, term, leaderId }) => id === leaderId && term === highest);
}
