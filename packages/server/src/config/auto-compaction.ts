/** Translates etcd's auto-compaction settings into the equivalent history limits. */

const UNITS = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const;
/** Matches a Go duration such as `8h`, `1h30m` or `0.5h`, with units down to milliseconds. */
const DURATION = /^(\d+(\.\d+)?(h|ms|m|s))+$/;
const WHOLE_NUMBER = /^\d+$/;

/**
 * Returns true for a duration or a whole number. A number means hours or revisions, depending on
 * the mode.
 */
export function isValidRetention(text: string): boolean {
  return WHOLE_NUMBER.test(text) || DURATION.test(text);
}

interface Limits {
  readonly historyRevisionsMax: number;
  readonly historyMsMin: number;
}

interface AutoCompactionSettings {
  readonly autoCompactionMode?: "periodic" | "revision" | undefined;
  readonly autoCompactionRetention?: string | undefined;
}

/** Returns the equivalent limits (empty if neither setting is present), or an error message. */
export function historyLimitsOf(settings: AutoCompactionSettings): Partial<Limits> | string {
  const { autoCompactionMode: mode = "periodic", autoCompactionRetention: text } = settings;
  if (text === undefined) {
    if (settings.autoCompactionMode === undefined) return {};
    return "autoCompactionRetention: expected a value, since autoCompactionMode is set, got nothing";
  }
  // As in etcd, any zero disables auto-compaction. Only clients and the memory limit then trigger
  // compactions.
  if (!/[1-9]/.test(text)) return { historyRevisionsMax: 1, historyMsMin: Number.MAX_SAFE_INTEGER };
  if (mode === "periodic") return { historyRevisionsMax: 1, historyMsMin: msOf(text) };
  return WHOLE_NUMBER.test(text)
    ? { historyRevisionsMax: Number(text), historyMsMin: 0 }
    : `autoCompactionRetention: expected a number of revisions, got ${JSON.stringify(text)}`;
}

/**
 * Returns how many past revisions a scheduled compaction keeps regardless of their age, or undefined
 * if no retention is configured.
 */
export function retainedRevisionsOf(
  config: AutoCompactionSettings & { readonly limits: Limits },
): number | undefined {
  if (config.autoCompactionRetention === undefined) return undefined;
  return config.autoCompactionMode === "revision" ? config.limits.historyRevisionsMax : 0;
}

function msOf(text: string): number {
  if (WHOLE_NUMBER.test(text)) return Number(text) * UNITS.h;
  const parts = text.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|s)/g);
  return Math.round(
    [...parts].reduce((sum, [, amount, unit]) => {
      return sum + Number(amount) * UNITS[unit as keyof typeof UNITS];
    }, 0),
  );
}
