/** Serializes a node's in-memory state, so that a simulation can continue from it. */
import { plainCopy, type NodeApi } from "@raftarium/node";
import { memoryToText } from "@raftarium/protocol/cluster-copy";
import type { LinkGate } from "@raftarium/transport";
import type { TickSource } from "@raftarium/services";

export interface StateDumpOptions {
  readonly config: {
    readonly stateMachine: string;
    readonly timing: { readonly tickMs: number };
    readonly limits: { readonly historyRevisionsMax: number };
  };
  readonly node: Pick<NodeApi<never>, "image">;
  readonly ticks: Pick<TickSource, "usUntil">;
  readonly gate: Pick<LinkGate, "waiting">;
}

/**
 * The minimum remaining time of a pending event. It is above 0 because the event has not happened
 * yet.
 */
const REMAINING_US_MIN = 1;

/**
 * Returns the state dump as text.
 *
 * @throws Error if the state machine is a custom one, or a disk write is in flight
 */
export function dumpState({ config, node, ticks, gate }: StateDumpOptions): string {
  const { stateMachine, timing, limits } = config;
  if (stateMachine !== "kv") {
    throw new Error(
      "expected the key-value store, which the web UI can run, but this cluster has a custom " +
        `state machine (${stateMachine})`,
    );
  }
  const image = node.image();
  if (image === null)
    throw new Error("expected the node's disk to be idle, but a write is in flight");
  const messages = gate.waiting().map(({ envelope, leftUs }) => ({
    envelope,
    leftUs: leftUs === null ? null : Math.max(REMAINING_US_MIN, leftUs),
  }));
  return memoryToText({
    running: {
      image,
      tickLeftUs: Math.max(REMAINING_US_MIN, ticks.usUntil(1)),
      tickUs: timing.tickMs * 1000,
      historyRevisionsMax: limits.historyRevisionsMax,
    },
    messages: plainCopy(messages),
  });
}
