/**
 * Redirects the clock and `Math.random` to the simulator while a user's state machine runs. Replicas
 * then see different values, as on real hosts, and a seed that exposes this can be replayed.
 */
import type { VirtualHost } from "@raftarium/simulator";

let current: VirtualHost | null = null;
let isInstalled = false;

export function runOn<Value>(host: VirtualHost, run: () => Value): Value {
  const outer = current;
  current = host;
  try {
    return run();
  } finally {
    current = outer;
  }
}

/**
 * Replaces the global functions with ones that behave as usual outside `runOn`. Call it before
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
      const time = args.length === 0 && current !== null ? [current.nowMs("new Date()")] : args;
      return Reflect.construct(target, time, newTarget) as Date;
    },
    apply: (target) => new target(current?.nowMs("Date()") ?? real.now()).toString(),
  });
}
