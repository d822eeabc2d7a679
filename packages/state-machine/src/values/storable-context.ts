/** The context of a command on the leader's tip, and of cluster versions 2 to 4. */
import type { ApplyContext, MigrationContext, SeededRandom, TimerAccess } from "@raftarium/node";
import { STORED_AS_OBJECT } from "./values.ts";

/** A spread copies only the three numbers, so it hides no field named `schedule`, and the state can store it. */
export class StorableContext implements MigrationContext {
  readonly index: number;
  readonly term: number;
  readonly timeMs: number;
  readonly #source: ApplyContext;
  readonly #timers: TimerAccess;

  constructor(source: ApplyContext, timers: TimerAccess) {
    this.index = source.index;
    this.term = source.term;
    this.timeMs = source.timeMs;
    this.#source = source;
    this.#timers = timers;
  }

  get [STORED_AS_OBJECT](): true {
    return true;
  }

  get random(): SeededRandom {
    return this.#source.random;
  }

  // These are getters, so that the application can destructure them.
  get schedule(): MigrationContext["schedule"] {
    return (key, atMs, command) => this.#timers.schedule(key, atMs, command);
  }

  get cancel(): MigrationContext["cancel"] {
    return (key) => this.#timers.cancel(key);
  }

  get timers(): MigrationContext["timers"] {
    return () => this.#timers.list();
  }
}
