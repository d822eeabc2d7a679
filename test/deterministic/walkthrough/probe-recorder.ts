/** Records which node passes a probe, and at which virtual time. */
import type { WalkthroughRun } from "../../../packages/lessons/src/testing/walkthrough-run.ts";

let current: WalkthroughRun | undefined;
const timesUs = new Map<string, number[]>();

/** Forgets the previous run, and records until the returned function is called. */
export function recordProbes(run: WalkthroughRun): () => void {
  current = run;
  timesUs.clear();
  return () => void (current = undefined);
}

export function reportProbe(id: string, nodeId = current?.steppingId): void {
  if (current === undefined) return;
  const key = `${nodeId} ${id}`;
  if (!timesUs.has(key)) timesUs.set(key, []);
  timesUs.get(key)!.push(current.nowUs);
}

export function hasPassed(id: string, nodeId: number, fromUs: number, toUs: number): boolean {
  return timesUs.get(`${nodeId} ${id}`)?.some((atUs) => fromUs <= atUs && atUs <= toUs) === true;
}
