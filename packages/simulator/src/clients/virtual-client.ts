/** A client of the cluster: it asks a node, waits, and asks again by the rules of the real one. */
import type { CallKind, Retries } from "@raftarium/node";
import type { Chance } from "../base/rng.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { Asked, Refusal, Reply } from "../environment/requests.ts";
import type { Timeline } from "../base/timeline.ts";

export interface ClientPorts {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  /** How long a request takes to the node, and the answer back. */
  readonly linkUs: () => number;
  readonly Retries: typeof Retries;
}

/** On one machine. */
export function linkTimes(chance: Chance): () => number {
  return () => 20 + chance.tail(300);
}

export interface Call {
  readonly kind: CallKind;
  readonly asked: Omit<Asked, "patienceMs">;
  /** Whom each attempt, from 1 up, asks; null: there is nobody. */
  readonly nodeOf: (attempt: number) => number | null;
  /** How many nodes take turns. */
  readonly nodeCount: number;
  readonly timeoutMs: number;
  /** A node that has not answered for so long is left for the next one, if that may do no harm. */
  readonly attemptMs: number;
  readonly retryMs: number;
  readonly attemptsMax: number;
}

/** Whom the last attempt asked, and how many there were. */
export interface Ended {
  readonly nodeId: number | null;
  readonly attempts: number;
}

const NO_NODE = "cannot ask any node: none is running; restart one";
const NO_ANSWER = "no answer came in time";

export class VirtualClient {
  readonly #ports: ClientPorts;

  constructor(ports: ClientPorts) {
    this.#ports = ports;
  }

  /** `heard` gets what is known in the end: unknown, if any of the attempts may have done it. */
  call(call: Call, heard: (reply: Reply, ended: Ended) => void): void {
    const { timeline } = this.#ports;
    const nowMs = (): number => timeline.nowUs() / 1000;
    const startedMs = nowMs();
    const deadlineMs = startedMs + call.timeoutMs;
    const { kind, nodeCount: endpointCount, retryMs, attemptMs: readAttemptMs, attemptsMax } = call;
    const times = { startedMs, deadlineMs, retryMs, readAttemptMs, connectMs: Infinity };
    const retries = new this.#ports.Retries({ kind, endpointCount, attemptsMax, ...times });
    const attempt = (): void => {
      const { attempts } = retries;
      const nodeId = call.nodeOf(attempts);
      const patienceMs = Math.min(deadlineMs - nowMs(), retries.patienceMs);
      this.#ask(nodeId, { ...call.asked, patienceMs }, (reply, isConnected) => {
        if (reply.outcome === "ok") return heard(reply, { nodeId, attempts });
        // A read changes nothing: without an answer it has failed, and that is all.
        const outcome = kind === "read" ? "failed" : reply.outcome;
        if (reply.isFinal === true) return heard({ ...reply, outcome }, { nodeId, attempts });
        const failed = { outcome, isConnected, isRemoved: reply.isRemoved === true };
        const pauseMs = retries.next(failed, nowMs());
        const last = { ...reply, outcome: retries.isDoubtful ? ("unknown" as const) : outcome };
        if (pauseMs === null) return heard(last, { nodeId, attempts });
        timeline.after(Math.round(pauseMs * 1000), attempt);
      });
    };
    attempt();
  }

  /** One attempt at one node. */
  #ask(
    nodeId: number | null,
    asked: Asked,
    end: (reply: Reply, isConnected: boolean) => void,
  ): void {
    const { timeline, fleet, linkUs } = this.#ports;
    let isOver = false;
    const settle = (reply: Reply, isConnected = true): void => {
      if (isOver) return;
      isOver = true;
      end(reply, isConnected);
    };
    const refused = (message: string): void => settle(refusal("failed", message), false);
    if (nodeId === null) return refused(NO_NODE);
    timeline.after(Math.round(asked.patienceMs * 1000), () =>
      settle(refusal("unknown", NO_ANSWER)),
    );
    timeline.after(linkUs(), () => {
      const isThere = fleet.find(nodeId)?.ask(asked, null, (reply) => {
        const lost = `node ${nodeId} ended before it answered`;
        timeline.after(linkUs(), () => settle(reply ?? refusal("unknown", lost)));
      });
      if (isThere !== true) {
        refused(`cannot ask node ${nodeId}: expected it to be running, but it is not`);
      }
    });
  }
}

function refusal(outcome: Refusal["outcome"], message: string): Refusal {
  return { outcome, message, isPassing: true };
}
