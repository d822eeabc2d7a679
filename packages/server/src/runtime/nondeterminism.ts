/**
 * Warns if a node's first commands read the clock or random numbers. A single node would otherwise notice
 * that only when it replays its log. `apply` gets the real values, so entries keep their meaning.
 */
import crypto from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { StateMachine } from "@raftarium/node";
import { interceptCalls, replaceProperty } from "@raftarium/system/intercept";

const CODE = "RAFTARIUM_NONDETERMINISM";
export const CHECKED_COMMANDS = 100;
/** Each inspected call needs a stack trace, so a command that loops must not inspect them all. */
const INSPECTIONS_PER_COMMAND_MAX = 50;

const USE_RANDOM = "use context.random, or put the value into the command";
const USE_INSTANT =
  "use Temporal.Instant.fromEpochMilliseconds(context.timeMs) and a fixed time zone";

interface CallSite {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** The call sites that any node of this process has inspected. */
const inspected = new Set<string>();
/** The calls that were reported, each with its line. */
const reported = new Set<string>();

export function warnOfNondeterminism(machine: StateMachine): void {
  const apply = machine.apply.bind(machine);
  let count = 0;
  machine.apply = (...args) => {
    if ((count += 1) === CHECKED_COMMANDS) machine.apply = apply;
    const stop = interceptGlobals();
    try {
      return apply(...args);
    } finally {
      stop();
    }
  };
}

/**
 * Returns a function that restores the globals. Named imports of `node:crypto` are not observed, because
 * `syncBuiltinESMExports` would also make the host's mocks of all built-in modules permanent.
 */
function interceptGlobals(): () => void {
  let isActive = true;
  const reporter = (call: string, advice: string, isCall?: (site: CallSite) => boolean) => {
    let count = 0;
    return function report(): void {
      if (!isActive || (count += 1) > INSPECTIONS_PER_COMMAND_MAX) return;
      // A hook for stack traces may use these globals too.
      isActive = false;
      const site = callSiteOf(report);
      const key = JSON.stringify([call, site]);
      if (!inspected.has(key) && (isCall === undefined || (site !== null && isCall(site))))
        warn(call, site, advice);
      inspected.add(key);
      isActive = true;
    };
  };
  const random = (owner: object) => (key: string) =>
    interceptCalls(owner, key, reporter(`${key}()`, USE_RANDOM));
  const realDate = Date;
  const reportDate = reporter("new Date()", "use new Date(context.timeMs)", readsClock);
  // A wrapper would break comparisons such as `value.constructor === Date`, so only the lookup is observed.
  const getDate = (): DateConstructor => {
    reportDate();
    return realDate;
  };
  // Node.js has `Temporal` from version 26.
  const temporalNow = (globalThis as { Temporal?: { Now?: object } }).Temporal?.Now ?? {};
  const restores = [
    ...Object.getOwnPropertyNames(temporalNow).map((key) =>
      interceptCalls(temporalNow, key, reporter(`Temporal.Now.${key}()`, USE_INSTANT)),
    ),
    interceptCalls(Date, "now", reporter("Date.now()", "use context.timeMs")),
    interceptCalls(Math, "random", reporter("Math.random()", "use context.random.fraction()")),
    ...["randomUUID", "getRandomValues"].map(random(crypto.webcrypto)),
    ...["randomUUID", "randomBytes", "randomInt", "randomFillSync"].map(random(crypto)),
    replaceProperty(globalThis, "Date", { get: getDate, set: assignDate }),
  ];
  // An `apply` that installs its own `Date` gets the ordinary property back.
  function assignDate(value: DateConstructor): void {
    restores.pop()!();
    globalThis.Date = value;
  }
  return () => {
    isActive = false;
    for (const restore of restores) restore();
  };
}

/** Returns the place that has called the interceptor of `report`, or null if the stack does not say. */
function callSiteOf(report: () => void): CallSite | null {
  const holder = { stack: "" };
  Error.captureStackTrace(holder, report);
  const stack = typeof holder.stack === "string" ? holder.stack : "";
  const [, frame] = stack.matchAll(/^\s*at (?:.*? \()?(.+):(\d+):(\d+)\)?$/gm);
  if (frame === undefined) return null;
  const [, file = "", line, column] = frame;
  const path = file.startsWith("file:///") ? fileURLToPath(file) : file;
  return { file: path, line: Number(line), column: Number(column) };
}

/** Returns true if the source calls `Date` without arguments at this place. */
function readsClock({ file, line, column }: CallSite): boolean {
  try {
    const lines = readFileSync(file, "utf8").split("\n");
    // The position may be that of the enclosing statement, and a minified line contains many statements.
    const source = [0, -1, 1, -2, 2]
      .map((offset) => lines[line - 1 + offset] ?? "")
      .map((text) =>
        text.slice(Math.max(0, column - 100), column + 100).replace(/(^|\s)\/\/.*/, ""),
      )
      .find((text) => /\bDate\b/.test(text));
    return /\bDate\(\s*\)|\bnew Date[^\w($ ]/.test(source ?? "");
  } catch {
    // Evaluated code has no file.
    return false;
  }
}

function warn(call: string, site: CallSite | null, advice: string): void {
  const place = site === null ? "" : ` at ${site.file}:${site.line}`;
  if (reported.has(call + place)) return;
  reported.add(call + place);
  process.emitWarning(
    `apply calls ${call}${place}, which gives another value on each node and after each restart; ` +
      `${advice}. The context is the third argument of apply`,
    {
      code: CODE,
      detail: `If the value never affects the state, run Node.js with --disable-warning=${CODE}.`,
    },
  );
}
