/**
 * Measures the pauses between a response and the client's next attempt at the same request. Unlike a
 * rate, a pause does not depend on how long the node takes to respond.
 */
import { dropOldest, type RepeatedCalls } from "@raftarium/observer";

const REQUESTS_MAX = 64;
const PAUSES_MAX = 256;
const REPORTED_COUNT_MIN = 4;
/** A pause of this length counts as a backoff. */
const BACKOFF_MS_MIN = 80;

interface Series {
  readonly method: string;
  readonly code: string;
  count: number;
  idleMs: number;
  readonly pausesMs: number[];
}

export class RepeatTimer {
  /** The latest response to each request, until the client repeats the request. */
  readonly #responses = new Map<string, { readonly code: string; readonly atMs: number }>();
  readonly #series = new Map<string, Series>();

  /** @param subject distinguishes the requests of one method, such as by their key. */
  responded(method: string, subject: string, code: string | null, atMs: number): void {
    this.#responses.set(`${method} ${subject}`, { code: code ?? "", atMs });
    dropOldest(this.#responses, REQUESTS_MAX);
  }

  attempted(method: string, subject: string, atMs: number): void {
    const request = `${method} ${subject}`;
    const response = this.#responses.get(request);
    // A call that arrived before the response was sent is not a reaction to that response.
    if (response === undefined || atMs < response.atMs) return;
    this.#responses.delete(request);
    const [{ code }, pauseMs] = [response, atMs - response.atMs];
    const id = `${code} ${request}`;
    const series = this.#series.get(id) ?? { method, code, count: 0, idleMs: 0, pausesMs: [] };
    series.count += 1;
    if (pauseMs >= BACKOFF_MS_MIN) series.idleMs += pauseMs;
    if (series.pausesMs.length < PAUSES_MAX) series.pausesMs.push(pauseMs);
    this.#series.set(id, series);
    dropOldest(this.#series, REQUESTS_MAX);
  }

  /** Returns the most frequent repeats since the previous call, or undefined if there were few. */
  take(): RepeatedCalls | undefined {
    const [most] = [...this.#series.values()].toSorted((a, b) => b.count - a.count);
    this.#series.clear();
    if (most === undefined || most.count < REPORTED_COUNT_MIN) return undefined;
    const { method, code, count, idleMs, pausesMs } = most;
    const medianMs = pausesMs.toSorted((a, b) => a - b)[pausesMs.length >> 1]!;
    const [pauseUs, idleUs] = [Math.round(medianMs * 1000), Math.round(idleMs * 1000)];
    return { method, code, count, pauseUs, idleUs };
  }
}
