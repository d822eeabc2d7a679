/** The check by which embedded nodes and test machines refuse the arguments that they would ignore. */
import { formatValue } from "./display.ts";

/**
 * Describes an extra argument or an unknown option. Returns null if there is none.
 *
 * @param extra the arguments after the method's last parameter
 * @param names the options that the method has
 */
export function findArgumentProblem(
  extra: readonly unknown[],
  options?: unknown,
  names: readonly string[] = [],
): string | null {
  const unexpected = extra.find((argument) => argument !== undefined);
  if (unexpected !== undefined) return `expected no further argument, got ${describe(unexpected)}`;
  if (options === undefined) return null;
  if (!isOptions(options, names))
    return `expected options such as { ${names.join(", ")} }, got ${describe(options)}`;
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown === undefined) return null;
  return `expected only the options { ${names.join(", ")} }, got ${formatValue(unknown)}`;
}

/** A signal, a promise or a list has no unknown key, but none of the options either. */
function isOptions(value: unknown, names: readonly string[]): value is object {
  if (typeof value !== "object" || value === null) return false;
  return readTag(value) === "Object" || names.some((name) => name in value);
}

/** Unlike `instanceof`, the tag also fits the objects of a test runner's realm. */
const readTag = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

const describe = (value: unknown): string =>
  readTag(value) === "AbortSignal" ? "an AbortSignal" : formatValue(value);
