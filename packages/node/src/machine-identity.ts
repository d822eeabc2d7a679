/** The identity of a state machine, which data directories, backups and peers are checked against. */

/**
 * Identifies a state machine: `kv` for the built-in store, `custom:NAME` for a module that exports
 * a name, and `custom` for an unnamed module. The identity excludes the module's path and source,
 * so a module can be moved and edited.
 */
export type MachineIdentity = string;

export function machineIdentity(kind: "kv" | "custom", name?: string): MachineIdentity {
  return name === undefined ? kind : `${kind}:${name}`;
}

/**
 * Returns false if the two are known to be different state machines. An unnamed module matches every
 * named one, so that a running cluster can adopt a name one node at a time.
 */
export function canShareState(a: MachineIdentity, b: MachineIdentity): boolean {
  return a === b || a.startsWith(`${b}:`) || b.startsWith(`${a}:`);
}
