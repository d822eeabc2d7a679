/**
 * Implements NodeControlService, through which a playground injects faults and steps the node. It
 * is served only with `--playground` or `attach.control`.
 */
import { status as Status } from "@grpc/grpc-js";
import {
  CodecError,
  clientSettingsFromWire,
  linkFromWire,
  messageIdFromWire,
  sitesFromWire,
  timingFromWire,
} from "@raftarium/protocol";
import { StepAction, type NodeControlService, type StepRequest } from "@raftarium/protocol/control";
import { StatusError, unaryHandler, type ServiceHandlers } from "@raftarium/grpc";
import type { RaftTiming as WireTiming } from "@raftarium/protocol/observer";
import {
  validateHostFault,
  FaultError,
  SPEED_MAX,
  SPEED_MIN,
  validateTiming,
  type RaftTiming,
} from "@raftarium/faults";
import type { StepAction as GateAction } from "@raftarium/transport";
import { HOST_FAULTS, pickHostFaults, type HostFaults } from "@raftarium/observer";
import type { NodeServices } from "@raftarium/services";
import type { NodeControls } from "./controls.ts";
import type { NodeStepper } from "./stepping.ts";

const NO_CLIENT_GATE = new StatusError(
  Status.FAILED_PRECONDITION,
  "cannot inject a client fault: expected a node that a playground started",
);

/**
 * Returns the service's handlers. An error that one of them throws becomes the call's gRPC status.
 */
export function controlService(
  controls: NodeControls,
  services: Pick<NodeServices, "expireTokens">,
): ServiceHandlers<typeof NodeControlService> {
  return {
    configure: unaryHandler(async (request) => {
      const { speed, frozen, links, sites, extraDelayMs, timing = null } = request;
      checkRange("the speed", speed, SPEED_MIN, SPEED_MAX);
      checkRange("the extra delay", extraDelayMs, 0, Number.MAX_VALUE);
      checkRange("the round trip", sites?.roundTripMs ?? 0, 0, Number.MAX_VALUE);
      const host = pickHostFaults(request satisfies Pick<typeof request, keyof HostFaults>);
      for (const fault of HOST_FAULTS) {
        decodeOrReject(() =>
          validateHostFault(`set the ${fault.kind}`, fault, fault.fromFields(host)),
        );
      }
      const clients = decodeOrReject(() => request.clients.map(clientSettingsFromWire));
      if (clients.length > 0 && controls.clientGate === undefined) throw NO_CLIENT_GATE;
      decodeOrReject(() =>
        controls.configure({
          speed,
          frozen,
          links: links.map(linkFromWire),
          ...(sites && { sites: sitesFromWire(sites) }),
          ...(extraDelayMs > 0 && { extraDelayMs }),
          ...host,
          timing: timing === null ? null : checkedTiming(timing),
        }),
      );
      await controls.clientGate?.configure(clients);
      return {};
    }),
    resetClient: unaryHandler(async ({ clientId }) => {
      if (controls.clientGate === undefined) throw NO_CLIENT_GATE;
      await controls.clientGate.reset(clientId);
      return {};
    }),
    expireTokens: unaryHandler(({ issuedBeforeMs }) => {
      checkRange("the time", issuedBeforeMs, 0, Number.MAX_SAFE_INTEGER);
      services.expireTokens(issuedBeforeMs);
      return {};
    }),
    step: unaryHandler(async (request) => {
      step(controls.stepping, request);
      await controls.stepping.settled();
      return {};
    }),
    campaign: unaryHandler(({ endedTerm }) => {
      controls.campaign(endedTerm === undefined ? null : Number(endedTerm));
      return {};
    }),
    transferLeadership: unaryHandler(({ nodeId }) => {
      controls.transferLeadership(Number(nodeId));
      return {};
    }),
    takeSnapshot: unaryHandler(() => {
      controls.takeSnapshot();
      return {};
    }),
    copy: unaryHandler(() => ({ memory: controls.copy() })),
  };
}

function step(stepping: NodeStepper, { action, messageId, passUs }: StepRequest): void {
  if (action === StepAction.PASS) return stepping.pass(Number(passUs));
  if (action === StepAction.DELIVER_RELAYED) return stepping.deliverRelayed();
  if (action === StepAction.FIRE_TIMER) {
    if (stepping.fireTimer()) return;
    const text = "cannot fire the timer: expected a node that may campaign or leads";
    throw new StatusError(Status.FAILED_PRECONDITION, text);
  }
  const verb = VERBS[action];
  if (verb === undefined) {
    throw invalid("cannot step: expected an action (deliver, drop, duplicate, hold, fire timer)");
  }
  if (messageId === undefined) {
    throw invalid(`cannot ${verb} a message: expected message_id to be set, got nothing`);
  }
  const id = decodeOrReject(() => messageIdFromWire(messageId));
  if (stepping.message(id, verb)) return;
  throw new StatusError(
    Status.NOT_FOUND,
    `cannot ${verb} message ${id.source}/${id.incarnation}/${id.sequence}: ` +
      "expected a message that is held at this node's link gate",
  );
}

function checkedTiming(wire: WireTiming): RaftTiming {
  const timing = timingFromWire(wire);
  validateTiming(timing);
  return timing;
}

/** Maps each step action that applies to a message to the link gate's action. */
const VERBS: { readonly [Action in StepAction]?: GateAction } = {
  [StepAction.DELIVER]: "deliver",
  [StepAction.DROP]: "drop",
  [StepAction.DUPLICATE]: "duplicate",
  [StepAction.COPY]: "copy",
  [StepAction.HOLD]: "hold",
};

function checkRange(name: string, found: number, min: number, max: number): void {
  if (found >= min && found <= max) return;
  throw invalid(`cannot set ${name}: expected ${min} to ${max}, got ${found}`);
}

function invalid(text: string): StatusError {
  return new StatusError(Status.INVALID_ARGUMENT, text);
}

function decodeOrReject<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    if (error instanceof CodecError || error instanceof FaultError) throw invalid(error.message);
    throw error;
  }
}
