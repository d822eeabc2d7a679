/**
 * The state machine of a scenario node: a list of the applied commands, with client sessions for
 * deduplication.
 */
import { isSessionNotice, withSessions } from "@raftarium/node";
import type { SessionNotice, StateMachine } from "@raftarium/node";
import type { Entry } from "@raftarium/raft";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class Replica {
  #commands: string[] = [];
  readonly #stateMachine: StateMachine<string | SessionNotice>;

  constructor() {
    const text = {
      encode: (result: string): Uint8Array => encoder.encode(result),
      decode: (bytes: Uint8Array): string => decoder.decode(bytes),
    };
    // The limits are tiny so that a scenario can show the eviction of old sessions and responses.
    const limits = {
      sessionsMax: 2,
      bytesMax: 1 << 20,
      answersPerSessionMax: 2,
      bytesPerSessionMax: 1 << 10,
    };
    this.#stateMachine = withSessions(this.#list(), text, limits);
  }

  /** The commands that took effect, in order. */
  get commands(): readonly string[] {
    return this.#commands;
  }

  describe(command: Uint8Array): string {
    return this.#stateMachine.describe(command);
  }

  /**
   * Applies an entry. Returns a description of the result for a session command, or null for any
   * other command.
   */
  apply({ data, index }: Entry): string | null {
    const before = this.#commands.length;
    const { result } = this.#stateMachine.apply(data, index);
    if (isSessionNotice(result)) {
      return result.session === "opened" ? `opens session ${result.id}` : NOTICES[result.session];
    }
    const description = this.describe(data);
    if (!description.includes("(session ")) return null;
    const done = this.#commands.length > before;
    return `${done ? "applies" : "deduplicates"} ${description}: ${result}`;
  }

  snapshot(): Uint8Array {
    return Uint8Array.from([...this.#stateMachine.snapshot()].flatMap((chunk) => [...chunk]));
  }

  restore(snapshot: Uint8Array): void {
    const restoring = this.#stateMachine.restore();
    restoring.write(snapshot);
    restoring.end();
  }

  #list(): StateMachine<string> {
    return {
      apply: (command, index) => {
        this.#commands.push(decoder.decode(command));
        return { result: `done at ${index}`, changes: [] };
      },
      query: () => new Uint8Array(0),
      snapshot: () => [encoder.encode(this.#commands.join("\n"))].values(),
      restore: () => {
        let text = "";
        return {
          write: (chunk) => void (text += decoder.decode(chunk)),
          end: () => void (this.#commands = text === "" ? [] : text.split("\n")),
        };
      },
      describe: (command) => decoder.decode(command),
      rows: () => [],
    };
  }
}

const NOTICES = {
  closed: "closes the session",
  expired: "rejects the command: its session has expired",
  forgotten: "rejects the command: its cached response was evicted",
  malformed: "rejects the command: it is malformed",
} as const;
