/** Measures how busy the host is during a drill. */
import { cpus, loadavg } from "node:os";

const SAMPLE_MS = 5000;

/** Returns the one-minute load average divided by the number of CPU cores. */
export function currentHostLoad(): number {
  // In a container, the load average and the core count both describe the whole host.
  return loadavg()[0]! / Math.max(1, cpus().length);
}

/** Samples the load until `signal` aborts. Returns a function that returns the mean so far. */
export function startHostLoadSampling(signal: AbortSignal): () => number {
  let [sum, count] = [0, 1];
  const timer = setInterval(() => {
    sum += currentHostLoad();
    count += 1;
  }, SAMPLE_MS).unref();
  signal.addEventListener("abort", () => clearInterval(timer));
  return () => Math.round(((sum + currentHostLoad()) / count) * 10) / 10;
}
