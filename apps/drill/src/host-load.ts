/** Measures how busy the host is during a drill. */
import { cpus, loadavg } from "node:os";

const SAMPLE_MS = 5000;

/** Returns the load average of the last minute, for each CPU core. */
export function currentLoad(): number {
  // In a container, both figures are those of the whole host.
  return loadavg()[0]! / Math.max(1, cpus().length);
}

/** Starts sampling the load. Returns the function that stops, and returns the mean. */
export function measureLoad(): () => number {
  let [sum, count] = [0, 1];
  const timer = setInterval(() => {
    sum += currentLoad();
    count += 1;
  }, SAMPLE_MS).unref();
  return () => {
    clearInterval(timer);
    return Math.round(((sum + currentLoad()) / count) * 10) / 10;
  };
}
