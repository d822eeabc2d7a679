/**
 * Runs the queries of the feeds' reloads. Feeds with equal queries share an answer, but none joins a
 * query that has already started, because its answer could precede what that feed must see.
 */
import { onAbort, spawn, waitFor } from "@raftarium/client-core";
import type { Controller, Coroutine, Executor, Signal } from "@raftarium/client-core";
import { StateMachineService, type QueryResponse } from "@raftarium/protocol/machine";
import type { EventLoop } from "../base/event-loop.ts";
import type { LocalClient } from "./local-client.ts";

export const FEED_ACTION = "read the commands";

export interface SharedReloadsParts {
  readonly client: LocalClient;
  readonly host: { readonly loop: EventLoop };
  readonly createController: () => Controller;
}

/** One run of a query. */
interface Round {
  readonly feeds: Set<(outcome: Executor<QueryResponse>) => void>;
  readonly controller: Controller;
}

export class SharedReloads {
  readonly #parts: SharedReloadsParts;
  /** For each query that is in use, the round that has not started, or null if no feed waits for one. */
  readonly #nextRounds = new Map<string, Round | null>();

  constructor(parts: SharedReloadsParts) {
    this.#parts = parts;
  }

  /** Passes the outcome to `done`, unless the signal is aborted. The last feed to leave cancels the query. */
  ask(
    question: Uint8Array,
    signal: Signal,
    done: (outcome: Executor<QueryResponse>) => void,
  ): void {
    const key = question.join();
    const isInUse = this.#nextRounds.has(key);
    const known = this.#nextRounds.get(key);
    const round: Round = known ?? { feeds: new Set(), controller: this.#parts.createController() };
    const end: typeof done = (outcome) => (stopListening(), done(outcome));
    this.#nextRounds.set(key, round);
    round.feeds.add(end);
    const stopListening = onAbort([signal], () => {
      round.feeds.delete(end);
      if (round.feeds.size > 0) return;
      if (this.#nextRounds.get(key) === round) this.#nextRounds.set(key, null);
      round.controller.abort();
    });
    if (!isInUse) spawn(this.#runRounds(key, question));
  }

  *#runRounds(key: string, question: Uint8Array): Coroutine {
    const { client, host } = this.#parts;
    const [method, message] = [StateMachineService.method.query, { question, withCursor: true }];
    // A client gets one large answer at a time, so reloads must not count as the host program's queries.
    const request = { kind: "read", action: FEED_ACTION, method, message, peer: "feed" } as const;
    for (;;) {
      yield* waitFor((resolve) => host.loop.soon(resolve));
      const round = this.#nextRounds.get(key);
      if (!round) return void this.#nextRounds.delete(key);
      this.#nextRounds.set(key, null);
      const options = { signal: round.controller.signal, timeoutMs: Infinity };
      let outcome: Executor<QueryResponse>;
      try {
        const response = yield* waitFor(client.call(request, options));
        outcome = (resolve) => resolve(response);
      } catch (error) {
        outcome = (_resolve, reject) => reject(error);
      }
      for (const end of round.feeds) end(outcome);
    }
  }
}
