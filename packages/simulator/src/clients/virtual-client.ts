/** A simulated client that sends requests to nodes and retries with the real client's logic. */
import type { CallKind, FailureCause, Retries } from "@raftarium/node";
import type { Rng } from "../base/rng.ts";
import type { CauseMonitor } from "../causes/monitor.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { NodeRequest, NodeRejection, NodeReply } from "../environment/requests.ts";
import type { Timeline } from "../base/timeline.ts";
import type { Endpoints } from "./endpoints.ts";

export interface VirtualClientPorts {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  /** Returns the one-way latency between the client and a node. */
  readonly linkUs: () => number;
  readonly Retries: typeof Retries;
  readonly monitor?: CauseMonitor | undefined;
}

/** Returns a latency sampler for a client that runs on the same host as the nodes. */
export function createLinkLatency(rng: Rng): () => number {
  return () => 20 + rng.tail(300);
}

export interface ClientCall {
  readonly kind: CallKind;
  readonly nodeRequest: Omit<NodeRequest, "timeoutMs">;
  /** Returns the node for the given 1-based attempt, or null if no node is available. */
  readonly nodeOf: (attempt: number) => number | null;
  /** Number of nodes that the attempts rotate through. */
  readonly nodeCount: number;
  readonly timeoutMs: number;
  /** Timeout of one attempt, after which the client tries the next node if a retry is safe. */
  readonly attemptMs: number;
  readonly retryMs: number;
  readonly attemptsMax: number;
}

/** The node that received a call's last attempt, and the total number of attempts. */
export interface CallSummary {
  readonly nodeId: number | null;
  readonly attempts: number;
}

const NO_NODE = "cannot ask any node: none is running; restart one";
const NO_RESPONSE = "no answer came in time";

type CallPorts = Omit<VirtualClientPorts, "fleet"> & { readonly fleet: Endpoints };

export class VirtualClient {
  readonly #ports: CallPorts;

  constructor(ports: CallPorts) {
    this.#ports = ports;
  }

  /**
   * Performs a call with retries. If it does not succeed and any attempt may have taken effect, the
   * outcome is unknown.
   */
  call(call: ClientCall, callback: (reply: NodeReply, ended: CallSummary) => void): void {
    const { timeline } = this.#ports;
    const nowMs = (): number => timeline.nowUs() / 1000;
    const startedMs = nowMs();
    const deadlineMs = startedMs + call.timeoutMs;
    const { kind, nodeCount: endpointCount, retryMs, attemptMs: readAttemptMs, attemptsMax } = call;
    const times = { startedMs, deadlineMs, retryMs, readAttemptMs, connectMs: Infinity };
    const retries = new this.#ports.Retries({ kind, endpointCount, attemptsMax, ...times });
    let wasUnknown = false;
    const attempt = (): void => {
      const { attempts } = retries;
      const nodeId = call.nodeOf(attempts);
      const timeoutMs = Math.min(deadlineMs - nowMs(), retries.attemptTimeoutMs);
      this.#sendAttempt(nodeId, { ...call.nodeRequest, timeoutMs }, (reply, isConnected) => {
        if (reply.outcome === "ok") return callback(reply, { nodeId, attempts });
        const cause = causeOf(reply);
        const isRemoved = reply.isRemoved === true;
        const { outcome } = reply;
        const pauseMs = retries.next({ outcome, cause, isConnected, isRemoved }, nowMs());
        const giveUp = (): void => {
          // A rejection by the state machine is the definite result of all attempts, so it needs no
          // check.
          if (wasUnknown && cause !== "state-machine") this.#checkGivingUp(reply, retries.outcome);
          callback({ ...reply, outcome: retries.outcome }, { nodeId, attempts });
        };
        // A lost session does not make this attempt's outcome unknown. The node reports it as
        // unknown only because the node cannot know about earlier attempts.
        wasUnknown ||= kind !== "read" && outcome === "unknown" && cause !== "session-lost";
        if (pauseMs === null) return giveUp();
        if (wasUnknown) this.#checkRetry(kind);
        timeline.after(Math.round(pauseMs * 1000), () =>
          retries.isTooLate(pauseMs, nowMs()) ? giveUp() : attempt(),
        );
      });
    };
    attempt();
  }

  /** Checks the decision to retry a write after an attempt that may have taken effect. */
  #checkRetry(kind: CallKind): void {
    this.#ports.monitor?.probes.reach("a client retries after an unknown outcome");
    if (kind === "write") this.#report("repeats a write without a session");
  }

  /**
   * Checks the outcome that is reported for a write after an attempt that may have taken effect.
   */
  #checkGivingUp(last: NodeRejection, reported: NodeRejection["outcome"]): void {
    if (last.outcome === "failed") {
      this.#ports.monitor?.probes.reach("a client gives up after an unknown outcome and a failure");
    }
    if (reported === "failed") this.#report("reports a write as failed");
  }

  #report(decision: string): void {
    const explanation = `a client ${decision}, although an earlier attempt may have taken effect`;
    this.#ports.monitor?.report({ invariant: "request outcome", explanation, nodeIds: [] });
  }

  /** Sends one attempt to one node. */
  #sendAttempt(
    nodeId: number | null,
    nodeRequest: NodeRequest,
    end: (reply: NodeReply, isConnected: boolean) => void,
  ): void {
    const { timeline, fleet, linkUs } = this.#ports;
    let isOver = false;
    const settle = (reply: NodeReply, isConnected = true): void => {
      if (isOver) return;
      isOver = true;
      end(reply, isConnected);
    };
    const refused = (message: string): void => settle(retryableRejection("failed", message), false);
    if (nodeId === null) return refused(NO_NODE);
    timeline.after(Math.round(nodeRequest.timeoutMs * 1000), () =>
      settle(retryableRejection("unknown", NO_RESPONSE)),
    );
    timeline.after(linkUs(), () => {
      const isAccepted = fleet.find(nodeId)?.ask(nodeRequest, null, (reply) => {
        const lost = `node ${nodeId} ended before it answered`;
        timeline.after(linkUs(), () => settle(reply ?? retryableRejection("unknown", lost)));
      });
      if (isAccepted !== true) {
        refused(`cannot ask node ${nodeId}: expected it to be running, but it is not`);
      }
    });
  }
}

function causeOf({ notice, isFinal }: NodeRejection): FailureCause {
  if (notice !== undefined) return "session-lost";
  return isFinal === true ? "state-machine" : "temporary";
}

function retryableRejection(outcome: NodeRejection["outcome"], message: string): NodeRejection {
  return { outcome, message, isRetryable: true };
}
