/** Validates lists of actions from external sources, such as URLs and files. */
import type * as z from "zod/mini";
import type { TimedAction } from "./action.ts";
import { timedActionsSchema } from "./action-schema.ts";
import { throwFaultError } from "./fault-error.ts";

type Json = Readonly<Record<PropertyKey, unknown>>;

function describeExpected(issue: z.core.$ZodIssue): string {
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
export function readActions(input: unknown): readonly TimedAction[] {
  const result = timedActionsSchema.safeParse(input);
  if (!result.success) {
    const [issue] = result.error.issues;
    const path = issue?.path ?? [];
    const value = path.reduce<unknown>((inner, name) => (inner as Json | null)?.[name], input);
    const location = path.length === 0 ? "it" : path.join(".");
    const expected = issue === undefined ? "another value" : describeExpected(issue);
    throwFaultError(
      "read a list of actions",
      `${location} to be ${expected}`,
      JSON.stringify(value) ?? "nothing",
    );
  }
  for (const [index, { atUs }] of result.data.entries()) {
    const previousUs = result.data[index - 1]?.atUs ?? 0;
    if (atUs < previousUs)
      throwFaultError(`read action ${index}`, `atUs of ${previousUs} or more`, atUs);
  }
  return result.data;
}
