/** Classifies the errors of a user's code where they are caught. */
import type { Violation } from "@raftarium/checker";
import { MISSING_METHOD, isProgrammingError } from "@raftarium/state-machine";
import { formatThrownValue, type MachineError } from "./machine.ts";

/** A violation by a user's state machine. */
export interface MachineViolation extends Violation, Pick<MachineError, "exhaustion"> {
  /** The message of the invariant or the exception, without the command that caused it. */
  readonly detail?: string;
}

/** The complete messages of the RangeErrors with which V8 reports that a value is too large. */
const ENGINE_LIMITS = new Set([
  "Invalid string length",
  "Array buffer allocation failed",
  "Map maximum size exceeded",
  "Set maximum size exceeded",
  "Maximum BigInt size exceeded",
]);
const NODE_LIMITS = new Set(["ERR_STRING_TOO_LONG", "ERR_MEMORY_ALLOCATION_FAILED"]);
const SYSTEM_LIMITS = new Set(["ENOMEM", "ENOSPC", "EMFILE"]);
/** A chain of causes may be circular. */
const CAUSES_MAX = 5;

/** Matches the stack frames of Node.js, of dependencies, and of Raftarium in a checkout. */
const FOREIGN_FRAME =
  /[ (]node:|\bnode_modules\b|\/(?:packages\/(?:node|machine-testing|sim-environment|simulator|state-machine|bytes)|apps\/simulate)\/src\//;
/** Omits the folder and the module's instance, so that a replay on any host has the same report. */
const FRAME = /^ +at .*[/\\]([^/\\?]+)(?:\?.*)?(:\d+):\d+\)?$/;

export function classifyError(error: unknown): MachineError {
  const text = formatThrownValue(error);
  return {
    text,
    isBug: isProgrammingError(text),
    location: locationOf(error),
    exhaustion: exhaustionOf(error),
  };
}

export function formatMachineError({ text, location }: MachineError): string {
  return location === undefined ? text : `${text} (at ${location})`;
}

/** Returns the remedy for a programming error in `apply`. */
export function adviceFor({ text }: MachineError): string {
  return MISSING_METHOD.test(text)
    ? "The state's Maps and Sets are proxies that do not support this call, so use their own has, get, set or add"
    : "To reject a command on purpose, check it and throw an error of your own";
}

export function exhaustionOf(error: unknown): string | undefined {
  for (const each of causesOf(error)) {
    const { name, message, code = "" } = each as Error & { code?: string };
    if (name === "RangeError" && ENGINE_LIMITS.has(message)) return message;
    if (NODE_LIMITS.has(code) || (SYSTEM_LIMITS.has(code) && "syscall" in each)) return code;
  }
  return undefined;
}

export function locationOf(error: unknown): string | undefined {
  return causesOf(error)
    .flatMap(({ stack }) => String(stack).split("\n"))
    .find((line) => FRAME.test(line) && !FOREIGN_FRAME.test(line))
    ?.replace(FRAME, "$1$2");
}

/** Returns an error, followed by its causes. */
function causesOf(error: unknown): Error[] {
  const errors: Error[] = [];
  for (let each = error; each instanceof Error && errors.length < CAUSES_MAX; each = each.cause)
    errors.push(each);
  return errors;
}
