/** Interprets what a user's check of the state returns. */
import { formatValue } from "./display.ts";

/**
 * Returns the violation that `verdict` reports, or null if it reports none. Null and other objects
 * pass, because a check may end with a schema's `parse`.
 *
 * @param checkName names the check in the description
 */
export function describeViolation(checkName: string, verdict: unknown): string | null {
  if (typeof verdict === "string") return verdict;
  if (verdict instanceof Error) return verdict.message;
  const isViolation = Array.isArray(verdict) ? verdict.length > 0 : !(verdict ?? true);
  return isViolation ? `${checkName} returned ${formatValue(verdict)}` : null;
}
