/** All that is in this node's memory, as text, so that a simulation can go on from there. */
import { plainCopy, type NodeApi } from "@raftarium/node";
import { memoryToText } from "@raftarium/protocol/cluster-copy";
import type { LinkGate } from "@raftarium/transport";
import type { NodeConfig } from "../config/load.ts";
import type { TickSource } from "../runtime/tick-source.ts";

export interface CopyingOptions {
  readonly config: Pick<NodeConfig, "stateMachine" | "timing" | "limits">;
  readonly node: Pick<NodeApi<never>, "image">;
  readonly ticks: Pick<TickSource, "usUntil">;
  readonly gate: Pick<LinkGate, "waiting">;
}

/** At least this much is left of what is due, as it has not happened yet. */
const SOON_US = 1;

/** @throws Error saying what can't be copied, or not now. */
export function copyMemory({ config, node, ticks, gate }: CopyingOptions): string {
  const { stateMachine, timing, limits } = config;
  if (stateMachine !== "kv") {
    throw new Error(
      "expected the key-value store, which a page can run, but this cluster has a state machine of " +
        `its own (${stateMachine})`,
    );
  }
  const image = node.image();
  if (image === null) throw new Error("expected its disk to be done, but it still writes");
  const messages = gate.waiting().map(({ envelope, leftUs }) => ({
    envelope,
    leftUs: leftUs === null ? null : Math.max(SOON_US, leftUs),
  }));
  return memoryToText({
    running: {
      image,
      tickLeftUs: Math.max(SOON_US, ticks.usUntil(1)),
      tickUs: timing.tickMs * 1000,
      historyRevisionsMax: limits.historyRevisionsMax,
    },
    messages: plainCopy(messages),
  });
}
