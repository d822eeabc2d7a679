/** Validates lists of actions from external sources, such as URLs and files. */
import type * as z from "zod/mini";
import type { TimedAction } from "./action.ts";
import { actions } from "./action-shape.ts";
import { refuse } from "./fault-error.ts";

type Json = Readonly<Record<PropertyKey, unknown>>;

function wantedBy(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case "invalid_type":
      return issue.expected;
    case "invalid_value":
      return oneOf(issue.values);
    case "invalid_union":
      return "options" in issue ? oneOf(issue.options) : "another value";
    case "too_small":
      return `${issue.inclusive === false ? "more than" : "at least"} ${issue.minimum}`;
    case "too_big":
      return `at most ${issue.maximum}`;
    default:
      return "another value";
  }
}

function oneOf(values: readonly unknown[]): string {
  return values.length === 1 ? String(values[0]) : `one of ${values.join(", ")}`;
}

/**
 * Validates a list of actions. Throws FaultError with the position of the first invalid or
 * out-of-order action.
 */
export function readActions(found: unknown): readonly TimedAction[] {
  const read = actions.safeParse(found);
  if (!read.success) {
    const [issue] = read.error.issues;
    const path = issue?.path ?? [];
    const value = path.reduce<unknown>((inner, name) => (inner as Json | null)?.[name], found);
    const place = path.length === 0 ? "it" : path.join(".");
    const wanted = issue === undefined ? "another value" : wantedBy(issue);
    refuse(
      "read a list of actions",
      `${place} to be ${wanted}`,
      JSON.stringify(value) ?? "nothing",
    );
  }
  for (const [at, { atUs }] of read.data.entries()) {
    const before = read.data[at - 1]?.atUs ?? 0;
    if (atUs < before) refuse(`read action ${at}`, `at_us of ${before} or more`, atUs);
  }
  return read.data;
}
