/** Runs a custom state machine's queries, and warns about one that blocks the node. */
import type { Steps } from "@raftarium/node";
import { decodeValue, formatValue } from "@raftarium/state-machine";
import type { HostedCustom, ServiceHost } from "../request-path/host.ts";

export type QueryHost = Pick<ServiceHost, "loop" | "electionTimeoutMaxMs" | "log">;
type Hosted = Pick<HostedCustom, "machine" | "isDefined">;

export function* runQuery(hosted: Hosted, host: QueryHost, query: Uint8Array): Steps<Uint8Array> {
  function measure<Value>(work: () => Value): Value {
    const startMs = host.loop.nowMs();
    try {
      return work();
    } finally {
      const durationMs = host.loop.nowMs() - startMs;
      if (durationMs >= host.electionTimeoutMaxMs() / 2)
        host.log?.warn(
          { warning: "RAFTARIUM_SLOW_COMMAND" },
          `the query ${describeForLog(hosted, query)} has blocked the node for ${Math.round(durationMs)} ms, ` +
            "which can cause an election; look records up by key, or divide its work among several queries",
        );
    }
  }
  const { machine } = hosted;
  const steps = measure(() => machine.queryInSteps?.(query) ?? null);
  if (steps === null) return measure(() => machine.query(query));
  try {
    for (;;) {
      const step = measure(() => steps.next());
      if (step.done === true) return step.value;
      yield;
    }
  } finally {
    // An abandoned query must still run its `finally` blocks.
    steps.return?.(query);
  }
}

/** Shows only the `type` and the size, because a query may hold secrets. */
function describeForLog({ isDefined }: Hosted, query: Uint8Array): string {
  const size = `of ${query.length} bytes`;
  try {
    const { type } = Object(isDefined && decodeValue(query)) as { readonly type?: unknown };
    return typeof type === "string" ? `${formatValue(type)} ${size}` : size;
  } catch {
    return size;
  }
}
