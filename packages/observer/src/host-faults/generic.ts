/** Lets code handle all host faults alike, without naming one. */
import { HOST_FAULT_DESCRIPTORS } from "./descriptors.ts";
import type { HostFaultDescriptor, HostFaultKind, HostFaults } from "./descriptors.ts";

/** The parameters of a host fault of any kind. */
export type FaultParameters = Readonly<Record<string, number | boolean>>;

export interface AnyHostFault extends HostFaultDescriptor<HostFaultKind, FaultParameters> {
  readonly kind: HostFaultKind;
}

/** All descriptors. The cast is safe as long as each one receives only its own parameters. */
export const HOST_FAULTS = Object.entries(HOST_FAULT_DESCRIPTORS).map(
  ([kind, descriptor]) => ({ ...descriptor, kind }) as unknown as AnyHostFault,
);

function fieldsOf(parametersOf: (fault: AnyHostFault) => FaultParameters): HostFaults {
  const fields = HOST_FAULTS.map((fault) => fault.toFields(parametersOf(fault)));
  return Object.assign({}, ...fields) as HostFaults;
}

export const NO_HOST_FAULTS = fieldsOf(({ none }) => none);

/** Copies a fault's parameters out of an object that has other fields too, such as a request. */
export function pickParameters({ none }: AnyHostFault, source: object): FaultParameters {
  const entries = Object.entries({ ...none, ...source });
  return Object.fromEntries(entries.filter(([name]) => name in none));
}

/** Copies the host faults out of a view or a message. An absent field means that there is no fault. */
export function pickHostFaults(source: {
  readonly [Name in keyof HostFaults]?: HostFaults[Name] | undefined;
}): HostFaults {
  const present = Object.entries(source).filter(([, value]) => value !== undefined);
  const fields = { ...NO_HOST_FAULTS, ...Object.fromEntries(present) };
  return fieldsOf((fault) => pickParameters(fault, fault.fromFields(fields)));
}

/** Returns true if the fault is set to exactly these parameters on the host. */
export function isSetTo(
  host: HostFaults,
  fault: AnyHostFault,
  parameters: FaultParameters,
): boolean {
  const current = fault.fromFields(host);
  return Object.keys(fault.none).every((name) => current[name] === parameters[name]);
}

export function activeHostFaults(host: HostFaults): readonly AnyHostFault[] {
  return HOST_FAULTS.filter((fault) => !isSetTo(host, fault, fault.none));
}

/** Builds the rows of a table that is indexed by observation kind, one for each host fault. */
export function byHostFaultChange<Row>(rowOf: (fault: AnyHostFault) => Row) {
  const rows = HOST_FAULTS.map((fault) => [`${fault.kind}-changed`, rowOf(fault)]);
  return Object.fromEntries(rows) as Record<`${HostFaultKind}-changed`, Row>;
}
