/**
 * Redirects the clock and `Math.random` to the simulator while a user's state machine runs. Replicas
 * then see different values, as on real hosts, and a seed that exposes this can be replayed. Calls
 * that depend on the time zone or the locale are reported, but return their usual results.
 */
import { createTemporalClock } from "@raftarium/state-machine";
import type { VirtualHost } from "@raftarium/machine-testing";
import { interceptCalls } from "@raftarium/system/intercept";

let current: VirtualHost | null = null;
let isInstalled = false;

export function runOnVirtualHost<Value>(host: VirtualHost, run: () => Value): Value {
  const outer = current;
  current = host;
  try {
    return run();
  } finally {
    current = outer;
  }
}

/**
 * Replaces the global functions with ones that behave as usual outside `runOnVirtualHost`. Call it before
 * importing the user's module, which may keep references to them.
 */
export function installVirtualHost(): void {
  if (isInstalled) return;
  isInstalled = true;
  const real = {
    random: Math.random,
    now: Date.now,
    elapsed: performance.now.bind(performance),
  };
  Math.random = () => current?.random("Math.random()") ?? real.random();
  Date.now = () => current?.nowMs("Date.now()") ?? real.now();
  performance.now = () => current?.nowMs("performance.now()") ?? real.elapsed();
  globalThis.Date = new Proxy(Date, {
    construct(target, args, newTarget) {
      if (args.length > 1 || isLocalTime(args[0]))
        current?.readLocale("new Date() with a local time");
      const time = args.length === 0 && current !== null ? [current.nowMs("new Date()")] : args;
      return Reflect.construct(target, time, newTarget) as Date;
    },
    apply: (target) => new target(current?.nowMs("Date()") ?? real.now()).toString(),
  });
  redirectTemporal();
  watchLocale();
}

function redirectTemporal(): void {
  const clock = createTemporalClock(
    (name) => current?.nowMs(`Temporal.Now.${name}()`) ?? Date.now(),
  );
  if (clock === null) return;
  const { Now } = Reflect.get(globalThis, "Temporal") as { Now: object };
  Object.assign(Now, clock);
  watch(Now, "timeZoneId", "Temporal.Now.timeZoneId()");
}

/** Returns true for a text that `Date` reads in the host's time zone. A date alone is read as UTC. */
function isLocalTime(text: unknown): boolean {
  return typeof text === "string" && !/^[+-]?[\d-]+$|(?:Z|GMT|UTC|[+-]\d\d:?\d\d)$/.test(text);
}

const LOCAL_DATE_METHODS =
  /^(?:[gs]et(?:FullYear|Month|Date|Day|Hours|Minutes)|getTimezoneOffset|to(?:Date|Time)?String)$/;

/** Reports the calls of a method for which `isLocal` returns true. */
function watch(
  owner: object,
  name: string,
  caller: string,
  isLocal?: (args: unknown[]) => boolean,
): void {
  interceptCalls(owner, name, (args) => {
    if (isLocal?.(args) !== false) current?.readLocale(caller);
  });
}

function lacksZone([locale, options]: unknown[]): boolean {
  return (
    locale === undefined || (options as { timeZone?: string } | undefined)?.timeZone === undefined
  );
}

function watchLocale(): void {
  for (const name of Object.getOwnPropertyNames(Date.prototype)) {
    const caller = `Date's ${name}(), which depends on the time zone`;
    if (LOCAL_DATE_METHODS.test(name)) watch(Date.prototype, name, caller);
    else if (name.startsWith("toLocale")) watch(Date.prototype, name, caller, lacksZone);
  }
  watch(Date, "parse", "Date.parse() with a local time", ([text]) => isLocalTime(text));
  watch(Intl, "DateTimeFormat", "Intl.DateTimeFormat without a locale or a time zone", lacksZone);
  watch(
    String.prototype,
    "localeCompare",
    "localeCompare() without a locale",
    (args) => args[1] === undefined,
  );
  watch(
    Number.prototype,
    "toLocaleString",
    "toLocaleString() without a locale",
    (args) => args[0] === undefined,
  );
}
