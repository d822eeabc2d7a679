/**
 * Failover behind one address. The address may be a load balancer, where a new connection takes the
 * place of the next endpoint.
 */
import { RpcError, Status } from "@raftarium/protocol/rpc";
import { spawn, waitFor, type Coroutine } from "./coroutine.ts";
import type { Timers } from "./timers.ts";

/** One connection to an endpoint, and thus to one node. */
export interface Channel {
  /** The request headers that send a call over this connection, even after it was replaced. */
  readonly pinHeaders: Readonly<Record<string, string>>;
  /** True if responses may queue behind the events of watches. */
  readonly isBusy: boolean;
  /** True if no request can be sent now, as after a GOAWAY or at the limit of streams. */
  readonly refusesRequests?: boolean;
  /**
   * Sends later calls over a new connection, while those in flight finish on this one. Replacements
   * are delayed by a backoff, of which an urgent one waits only the minimum.
   */
  replace(isUrgent?: boolean): void;
  /**
   * Calls `listener` when repeatable work should leave this connection, usually because it is silent
   * while another one responds. Returns a function that removes the listener.
   */
  onAbandoned(listener: () => void): () => void;
}

export const ABANDONED = new RpcError(Status.UNAVAILABLE, "the node stopped responding");

/**
 * Runs an attempt that is safe to repeat, and replaces its connection after `stallMs`. Unlike a
 * timeout, this ends the attempt only at a silent node, so a slow or large response still arrives.
 */
export function untilAbandoned<Value>(
  timers: Timers,
  channel: Channel,
  stallMs: number,
  attempt: Coroutine<Value>,
): Coroutine<Value> {
  return waitFor((resolve, reject) => {
    const finish = <Result>(settle: (result: Result) => void, result: Result): void => {
      cancel();
      stopListening();
      settle(result);
    };
    const cancel = timers.after(stallMs, () => channel.replace());
    const stopListening = channel.onAbandoned(() => finish(reject, ABANDONED));
    spawn(
      attempt,
      (value) => finish(resolve, value),
      (error) => finish(reject, error),
    );
  });
}
