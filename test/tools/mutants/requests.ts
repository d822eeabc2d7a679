/** Bugs between a client and the leader: requests that are passed on, asked again, and held up. */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const REQUESTS: readonly Mutant[] = [
  {
    bug: "a write that was passed on is sent again, though the leader may have it in its log",
    world: worlds.ORDINARY,
    packageName: "node",
    patches: [
      {
        file: "requests/dispatcher.ts",
        from: '      if (outcome === "unknown") return request.fail(failure);\n',
        to: "      void outcome;\n",
      },
    ],
  },
  {
    bug: "a write is proposed again, though a leader that lost its office has it in its log",
    world: worlds.ORDINARY,
    packageName: "node",
    patches: [
      {
        file: "requests/dispatcher.ts",
        from: 'if (outcome.kind === "unknown") return',
        to: "if (outcome.kind === null) return",
      },
    ],
  },
  {
    bug: "a write that is in the log when its time is up is called failed",
    world: worlds.ORDINARY,
    packageName: "node",
    patches: [
      {
        file: "requests/dispatcher.ts",
        from: "    request.underWay = true;\n    write.propose",
        to: "    write.propose",
      },
    ],
  },
  {
    bug: "a client calls a write failed, though an earlier attempt may have done it",
    world: worlds.RETRIES,
    packageName: "node",
    patches: [
      {
        file: "requests/retries.ts",
        from: 'this.isDoubtful ||= outcome === "unknown";',
        to: 'this.isDoubtful = outcome === "unknown";',
      },
    ],
  },
  {
    bug: "a client sends a write again, though it has no session and the outcome is unknown",
    world: worlds.ORDINARY,
    packageName: "node",
    patches: [
      {
        file: "requests/retries.ts",
        from: 'if (isExhausted || (this.isDoubtful && kind !== "repeatable")) return null;',
        to: "if (isExhausted || kind === null) return null;",
      },
    ],
  },
  {
    bug: "a stream that was full when it broke stays full, whatever takes its place",
    world: worlds.ORDINARY,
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
    bug: "a command that takes long is carried out in one go, and nobody hears from the node meanwhile",
    world: worlds.ORDINARY,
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
    bug: "a read that takes long lets nobody else have their turn",
    world: worlds.ORDINARY,
    packageName: "node",
    patches: [
      {
        file: "requests/cooperative-scheduler.ts",
        from: "while (this.#waiting.length > 0 && this.#usedMs < TURN_MS_MAX)",
        to: "while (this.#waiting.length > 0)",
      },
    ],
  },
];
