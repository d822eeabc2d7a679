/**
 * Knobs are thresholds that the simulator varies, as in FoundationDB. A short run would never reach
 * their production values. Nothing else may change them.
 */
export interface Knob {
  readonly name: string;
  /** The current value. Read it at each use, and not while a module loads. */
  readonly value: number;
  /** The values that a seed may choose. The last one is the closest to the production value. */
  readonly simulatedValues: readonly number[];
}

/** Values by the name of their knob. */
export type KnobValues = Readonly<Record<string, number>>;

const registry: (Knob & { value: number })[] = [];

/**
 * Declares a knob with its production value. Call it only at the top level of a module.
 *
 * @__NO_SIDE_EFFECTS__
 */
export function knob(name: string, value: number, simulatedValues: readonly number[]): Knob {
  const created = { name, value, simulatedValues };
  registry.push(created);
  return created;
}

/** Returns the knobs of all loaded modules, sorted by name. */
export function listKnobs(): readonly Knob[] {
  const byName = new Map(registry.map((each) => [each.name, each]));
  return [...byName.keys()].toSorted().map((name) => byName.get(name)!);
}

/** Changes knobs for the duration of a synchronous function. */
export function withKnobs<Result>(values: KnobValues, run: () => Result): Result {
  const saved = registry.map((each) => [each, each.value] as const);
  for (const each of registry) each.value = values[each.name] ?? each.value;
  try {
    return run();
  } finally {
    for (const [each, value] of saved) each.value = value;
  }
}
