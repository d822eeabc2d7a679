/** Derives the actions that set host faults from their descriptors, and tracks each node's faults. */
import {
  HOST_FAULTS,
  HOST_FAULT_DESCRIPTORS,
  NO_HOST_FAULTS,
  isSetTo,
  type AnyHostFault,
  type FaultParameters,
  type HostFaultChanged,
  type HostFaultKind,
  type HostFaultParameters,
  type HostFaults,
} from "@raftarium/observer";
import { throwFaultError } from "./fault-error.ts";
import { validateNumberInRange } from "./link.ts";

/** Sets one fault of a node's host. The parameters are in the field that is named after the kind. */
export type HostFaultAction = {
  [Kind in HostFaultKind]: { readonly kind: Kind; readonly nodeId: number } & Pick<
    HostFaultParameters,
    Kind
  >;
}[HostFaultKind];

export const NO_DISK_FAULT = HOST_FAULT_DESCRIPTORS.disk.none;

export function isHostFault(action: { readonly kind: string }): action is HostFaultAction {
  return action.kind in HOST_FAULT_DESCRIPTORS;
}

/** Returns the action that sets a fault. Without parameters, the action resets it. */
export function hostFaultAction(
  { kind, none }: AnyHostFault,
  nodeId: number,
  parameters = none,
): HostFaultAction {
  return { kind, nodeId, [kind]: parameters } as unknown as HostFaultAction;
}

/** Returns the descriptor and the parameters of an action. */
export function hostFaultOf(action: HostFaultAction): readonly [AnyHostFault, FaultParameters] {
  const fields: Readonly<Record<string, unknown>> = action;
  const fault = HOST_FAULTS.find(({ kind }) => kind === action.kind)!;
  return [fault, fields[action.kind] as FaultParameters];
}

/** Returns the name of the PlaygroundService RPC that sets a fault, such as `setClock`. */
export function hostFaultRpcName(kind: HostFaultKind) {
  return `set${kind[0]!.toUpperCase()}${kind.slice(1)}` as `set${Capitalize<HostFaultKind>}`;
}

/** Throws FaultError if a parameter is out of range. */
export function validateHostFault(
  operation: string,
  fault: AnyHostFault,
  parameters: FaultParameters,
): void {
  for (const [name, { range }] of Object.entries(fault.parameters)) {
    if (typeof fault.none[name] !== "number") continue;
    const value = parameters[name] as number;
    const wireName = name.replaceAll(/[A-Z]/gu, "_$&").toLowerCase();
    if (range === undefined) validateNumberInRange(operation, wireName, value, Number.MAX_VALUE);
    else if (!(value >= range[0] && value <= range[1]))
      throwFaultError(operation, `${wireName} to be from ${range.join(" to ")}`, value);
  }
}

/** Tracks the host faults of a real or simulated cluster, and reports each change. */
export function createHostFaultTable(
  onChange: (action: HostFaultAction, observation: HostFaultChanged) => void,
) {
  const hosts = new Map<number, HostFaults>();
  const of = (nodeId: number): HostFaults => hosts.get(nodeId) ?? NO_HOST_FAULTS;

  function set(nodeId: number, fault: AnyHostFault, parameters: FaultParameters): void {
    if (isSetTo(of(nodeId), fault, parameters)) return;
    hosts.set(nodeId, { ...of(nodeId), ...fault.toFields(parameters) });
    onChange(hostFaultAction(fault, nodeId, parameters), fault.toObservation(parameters));
  }

  return {
    of,
    set: (action: HostFaultAction): void => set(action.nodeId, ...hostFaultOf(action)),
    setAll: (nodeId: number, host: HostFaults): void =>
      HOST_FAULTS.forEach((fault) => set(nodeId, fault, fault.fromFields(host))),
    /** Clears the faults that end with the node's process. */
    processEnded: (nodeId: number): void => {
      for (const fault of HOST_FAULTS) {
        if (fault.afterExit) set(nodeId, fault, fault.afterExit(fault.fromFields(of(nodeId))));
      }
    },
    forget: (nodeId: number): void => void hosts.delete(nodeId),
  };
}
