/** Detects a test runner's fake timers, under which a node would wait forever. */
import { access } from "node:fs/promises";

/** Fake timers that advance by themselves get about 100 ms to fire. */
const ATTEMPTS_MAX = 50;
const PAUSE_MS = 2;

/** @throws Error if timers do not fire */
export async function requireRealTimers(): Promise<void> {
  let firedCount = 0;
  const fire = (): number => (firedCount += 1);
  const [timeout, immediate] = [setTimeout(fire, 0), setImmediate(fire)];
  // Fake timers replace every clock, but neither the file system nor `Atomics.wait`.
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    await access(".").catch(() => {});
    if (firedCount === 2) return;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, attempt === 0 ? 1 : PAUSE_MS);
  }
  clearTimeout(timeout);
  clearImmediate(immediate);
  throw new Error(
    "cannot start a node: expected real timers, found fake ones, under which no election or " +
      'timeout would ever happen; fake only the clock, as in vi.spyOn(Date, "now")',
  );
}
