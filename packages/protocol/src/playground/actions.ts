/** Converts fault actions to RPCs on a live cluster, for the web UI and the command-line client. */
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { rpcNameOf, type ActionOf, type RpcAction, type LongLivedClient } from "@raftarium/faults";
import type { StopCondition } from "@raftarium/observer";
import { MembershipService } from "../gen/raftarium/machine/v1/machine_pb.ts";
import {
  PlaygroundService,
  RunUntilRequestSchema,
  SetClientFaultRequestSchema,
  SetClientRequestSchema,
  type SetClientFaultRequest,
  type RunUntilRequest,
  type SetClientRequest,
} from "../gen/raftarium/playground/v1/playground_pb.ts";
import { MessageConverter } from "../base/mirror.ts";

export interface ActionCall {
  readonly method: DescMethodUnary;
  readonly request: MessageInitShape<DescMessage>;
}

const mirror = new MessageConverter("kind");
const METHODS = { ...PlaygroundService.method, ...MembershipService.method };

export function rpcCallOfAction(action: RpcAction): ActionCall {
  const method = METHODS[rpcNameOf(action.kind)];
  const request = mirror.toWire(method.input, fieldsOf(action)) as ActionCall["request"];
  return { method, request };
}

/**
 * Returns the request fields for an action: its own fields, merged with those of the nested object
 * named after its kind.
 */
function fieldsOf(action: RpcAction): object {
  switch (action.kind) {
    case "partition":
    case "sites":
      return { ...action, groups: action.groups.map((nodeIds) => ({ nodeIds })) };
    case "client":
      return { ...action.client, nodeId: action.client.nodeId ?? 0 };
    case "timing":
      return { keepExtraDelay: false, ...action };
    case "step":
      return { nodeId: 0, ...action.step, action: action.step.what };
    default: {
      const fields: Readonly<Record<string, unknown>> = action;
      return { ...fields, ...(fields[action.kind] as object | undefined) };
    }
  }
}

/**
 * Converts a SetClientRequest to a plain object. Throws CodecError if the client action is
 * unspecified or unknown.
 */
export function clientFromWire(wire: SetClientRequest): LongLivedClient {
  const client = mirror.toPlain(SetClientRequestSchema, wire) as LongLivedClient;
  return { ...client, nodeId: client.nodeId || null };
}

export const [runUntilToWire, runUntilFromWire] = mirror.both<
  { readonly condition: StopCondition },
  RunUntilRequest
>(RunUntilRequestSchema);

export const [, clientFaultFromWire] = mirror.both<
  Omit<ActionOf<"client-fault">, "kind">,
  SetClientFaultRequest
>(SetClientFaultRequestSchema);
