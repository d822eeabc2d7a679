/** Retries the steps of a membership change, for embedded nodes, pods and the playground. */

/** The result of an attempt that must be repeated. */
export class Retry {
  /** The error that the operator must learn about, or null if waiting is enough. */
  readonly problem: string | null;

  constructor(problem: string | null = null) {
    this.problem = problem;
  }
}

/** A call's failure. `code` is the name of its gRPC status, such as `unavailable`. */
interface CallFailure {
  readonly outcome: string | null;
  readonly code: string;
  readonly message: string;
}

/**
 * Returns true if the cluster has refused a call for a reason that waiting does not end. A learner
 * that is behind, or that has just been promoted, is no such reason.
 */
export function isPermanentRefusal({ outcome, code, message }: CallFailure): boolean {
  const isTemporary = code === "unavailable" || message.includes("can only promote a learner");
  return outcome === "failed" && !isTemporary;
}

/**
 * Calls `attempt` until it throws, or returns something other than a `Retry`.
 *
 * @param report receives each distinct problem once.
 */
export async function retryChange<T>(
  intervalMs: number,
  attempt: () => Promise<T | Retry>,
  report?: (problem: string) => void,
): Promise<T> {
  const reported = new Set<string>();
  for (;;) {
    const result = await attempt();
    if (!(result instanceof Retry)) return result;
    if (result.problem !== null && !reported.has(result.problem)) {
      reported.add(result.problem);
      report?.(result.problem);
    }
    await new Promise((resolve) => {
      setTimeout(resolve, intervalMs);
    });
  }
}
