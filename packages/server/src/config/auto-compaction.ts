/** How much history is kept, in etcd's words: they stand for `limits`, which have the say. */

const UNITS = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const;
/** `8h`, `1h30m`, `0.5h`: as Go reads them, down to milliseconds. */
const DURATION = /^(\d+(\.\d+)?(h|ms|m|s))+$/;
const WHOLE = /^\d+$/;

/** `10` is ten hours, or ten revisions. */
export function isRetention(text: string): boolean {
  return WHOLE.test(text) || DURATION.test(text);
}

interface Limits {
  readonly historyRevisionsMax: number;
  readonly historyMsMin: number;
}

interface Asked {
  readonly autoCompactionMode?: "periodic" | "revision" | undefined;
  readonly autoCompactionRetention?: string | undefined;
}

/** What it means, nothing if nothing is said; text: what is wrong with it. */
export function limitsOf(asked: Asked): Partial<Limits> | string {
  const { autoCompactionMode: mode = "periodic", autoCompactionRetention: text } = asked;
  if (text === undefined) {
    if (asked.autoCompactionMode === undefined) return {};
    return "autoCompactionRetention: expected how much is kept, beside autoCompactionMode, got nothing";
  }
  // As in etcd: then only its clients compact, and want of memory.
  if (/^0+$/.test(text)) return { historyRevisionsMax: 1, historyMsMin: Number.MAX_SAFE_INTEGER };
  if (mode === "periodic") return { historyRevisionsMax: 1, historyMsMin: msOf(text) };
  return WHOLE.test(text)
    ? { historyRevisionsMax: Number(text), historyMsMin: 0 }
    : `autoCompactionRetention: expected a number of revisions, got ${JSON.stringify(text)}`;
}

function msOf(text: string): number {
  if (WHOLE.test(text)) return Number(text) * UNITS.h;
  const parts = text.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|s)/g);
  return Math.round(
    [...parts].reduce((sum, [, amount, unit]) => {
      return sum + Number(amount) * UNITS[unit as keyof typeof UNITS];
    }, 0),
  );
}
