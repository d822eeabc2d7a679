/** Checks that a node's local reads and new watches reflect a write that the same node has acknowledged. */
import { KV, Watch, type ResponseHeader } from "@raftarium/protocol/etcd";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import type { RunningNode } from "@raftarium/sim-environment/environment/process-ports";
import type { VirtualClient } from "@raftarium/sim-environment/clients/virtual-client";
import type { RunContext } from "./run-context.ts";

export interface AcknowledgedWrite {
  readonly nodeId: number;
  readonly revision: number;
  readonly callUs: number;
  /** The nodes that ran when the call began. */
  readonly incarnations: readonly (RunningNode | null)[];
}

export function checkReadYourWrite(
  run: RunContext,
  client: VirtualClient,
  write: AcknowledgedWrite,
): void {
  const { fleet, checker, rng } = run;
  const { nodeId, revision, callUs, incarnations } = write;
  const listener = {
    response({ header }: { header?: ResponseHeader | undefined }): void {
      call.cancel();
      const running = fleet.find(nodeId)?.running;
      if (!running || !incarnations.includes(running) || header!.revision >= revision) return;
      // A node that cannot apply the write stops waiting for it after half of its request timeout.
      // Its clock is ahead of the timeline during a simulated computation.
      const { host } = running.server();
      if (host.loop.nowMs() - callUs / 1000 >= host.requestTimeoutMs() / 2) return;
      const explanation = `node ${nodeId} acknowledged revision ${revision}, and then served revision ${header!.revision}`;
      checker.report({ invariant: "client answers", explanation, nodeIds: [nodeId] });
    },
    end() {},
  };
  const key = encodeAscii("alive");
  const isWatch = rng.happens(0.3);
  const call = isWatch
    ? client.open(nodeId, { method: Watch.method.watch }, listener)
    : client.open(
        nodeId,
        { method: KV.method.range, message: { key, serializable: true } },
        listener,
      );
  if (isWatch) call.send({ requestUnion: { case: "createRequest", value: { key } } });
}
