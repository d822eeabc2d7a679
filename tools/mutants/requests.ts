/**
 * Mutants in the request path between a client and the leader: forwarding, retries and scheduling.
 */
import type { Mutant } from "./mutant.ts";

export const REQUEST_MUTANTS: readonly Mutant[] = [
  {
    bug: "a forwarded write is sent again although it may be in the leader's log",
    packageName: "services",
    patches: [
      {
        file: "request-path/dispatcher.ts",
        from: '      if (outcome === "unknown") return request.fail(failure);\n',
        to: '      isRetryable ||= outcome === "unknown";\n',
      },
    ],
  },
  {
    bug: "a write is proposed again although it is in a deposed leader's log",
    packageName: "services",
    patches: [
      {
        file: "request-path/dispatcher.ts",
        from: 'if (outcome.kind === "unknown") return',
        to: "if (outcome.kind === null) return",
      },
    ],
  },
  {
    bug: "a write that times out while it is in the log is reported as failed",
    packageName: "services",
    patches: [
      {
        file: "request-path/dispatcher.ts",
        from: "    request.inFlight = true;\n    return false",
        to: "    return false",
      },
    ],
  },
  {
    bug: "a client reports a write as failed although an earlier attempt may have succeeded",
    packageName: "client-core",
    patches: [
      {
        file: "call-state.ts",
        from: 'if (outcome === "unknown" && this.kind !== "read") this.outcome = "unknown";',
        to: 'if (this.kind !== "read") this.outcome = outcome;',
      },
    ],
  },
  {
    bug: "a client without a session retries a write whose outcome is unknown",
    packageName: "client-core",
    patches: [
      {
        file: "call-state.ts",
        from: 'cause === "temporary" && isSafe ?',
        to: 'cause === "temporary" ?',
      },
    ],
  },
  {
    bug: "a write whose session was evicted is reported as failed after an unknown outcome",
    packageName: "client-core",
    patches: [
      {
        file: "call-state.ts",
        from: '      return this.outcome === "failed" ? "new-session" : "give-up";',
        to: '      this.outcome = "failed";\n      return "new-session";',
      },
    ],
  },
  {
    bug: "a session reuses a sequence number when its writes end out of order",
    packageName: "client-core",
    patches: [
      {
        file: "session-pool.ts",
        from: "    this.#ended[sequence - this.answeredThrough - 1] = true;",
        to:
          "    if (sequence === this.answeredThrough + 1) this.#ended[0] = true;\n" +
          "    else this.#ended.pop();",
      },
    ],
  },
  {
    bug: "a stream's backpressure flag stays set after a reconnect",
    packageName: "node",
    patches: [
      {
        file: "streams/bounded-stream.ts",
        from: "    this.#full = false;\n    this.#unwrittenBytes = 0;",
        to: "    this.#unwrittenBytes = 0;",
      },
    ],
  },
  {
    bug: "a slow command is applied in one step and blocks the event loop",
    packageName: "node",
    patches: [
      {
        file: "applier.ts",
        from: "      const step = this.#steps?.next();\n",
        to:
          "      let step = this.#steps?.next();\n" +
          "      while (step?.done === false) step = this.#steps?.next();\n",
      },
    ],
  },
  {
    bug: "a slow read never yields to the event loop",
    packageName: "services",
    patches: [
      {
        file: "request-path/cooperative-scheduler.ts",
        from: "while (this.#waiting.length > 0 && this.#usedMs < TURN_MS_MAX.value)",
        to: "while (this.#waiting.length > 0)",
      },
    ],
  },
];
