/** Implements ObserverService, which streams a node's observations. */
import type { RaftTiming } from "@raftarium/faults";
import { unaryHandler, type ServiceHandlers } from "@raftarium/grpc";
import { AGENT_VARIABLE } from "@raftarium/protocol/headers";
import type { ObserverService } from "@raftarium/protocol/observer";
import { observationToWire } from "@raftarium/protocol";
import type { HostedStateMachine } from "@raftarium/services";
import { nowUs } from "@raftarium/system/event-loop";
import { listCommands } from "./list-commands.ts";
import type { ObservationHub } from "./observation-hub.ts";

/** The description of this process that remote observers receive. */
export interface ProcessInfo {
  readonly nodeId: number;
  readonly incarnation: number;
  readonly configFile: string;
  readonly controlled: boolean;
  readonly configuredTiming: RaftTiming;
}

export function observerService(
  hub: ObservationHub,
  { nodeId, incarnation, ...process }: ProcessInfo,
  hosted: HostedStateMachine,
): ServiceHandlers<typeof ObserverService> {
  const { node } = hosted;
  return {
    observe(call) {
      const subscription = hub.subscribe({
        write: (observations) => call.write({ observations: observations.map(observationToWire) }),
      });
      call.onDrain(() => subscription.ready());
      call.onClose(() => subscription.close());
    },
    getProcess: unaryHandler(() => ({
      ...process,
      nodeId: BigInt(nodeId),
      incarnation: BigInt(incarnation),
      clusterId: BigInt(node.senderTo(nodeId).clusterId),
      directoryId: BigInt(node.senderTo(nodeId).directoryId),
      pid: globalThis.process.pid,
      agent: globalThis.process.env[AGENT_VARIABLE] ?? "",
      nowUs: BigInt(nowUs()),
    })),
    listCommands: unaryHandler((request) => listCommands(hosted, request)),
  };
}
