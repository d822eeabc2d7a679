/**
 * Clients' requests that a follower passes on to its leader, on the stream that it dialled anyway:
 * all of one turn of the event loop in one frame, and their answers likewise. They don't wait in the
 * queue of Raft's messages, where what is too much is dropped: each is sent once, or not at all.
 */
import { status as Status } from "@grpc/grpc-js";
import { encodeFrame, type PassedAnswer, type PassedRequest } from "@raftarium/protocol";
import { OUTCOME_HEADER, viewAsBuffer } from "@raftarium/grpc";
import type { Sink } from "./outbound-stream.ts";

/** Larger requests would hold up Raft's messages. */
const MESSAGE_BYTES_MAX = 64 * 1024;
/** What may wait to be sent: beyond it, the peer takes less than comes. */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;

export type NewRequest = Omit<PassedRequest, "id">;

/** null: the stream broke, and whether the request was carried out is not known. */
export type OnAnswer = (answer: PassedAnswer | null) => void;

/** The follower's side of one stream. */
export class RequestsOut {
  readonly #sink: Sink;
  #batch: PassedRequest[] = [];
  readonly #waiting = new Map<number, OnAnswer>();
  #nextId = 1;
  #unwrittenBytes = 0;

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** False: it was not sent, and never will be. */
  ask(request: NewRequest, onAnswer: OnAnswer): boolean {
    const { length } = request.message;
    if (length > MESSAGE_BYTES_MAX || this.#unwrittenBytes > UNWRITTEN_BYTES_MAX) return false;
    const id = this.#nextId;
    this.#nextId += 1;
    this.#unwrittenBytes += length;
    this.#waiting.set(id, onAnswer);
    const { method, message, patienceMs, headers } = request;
    this.#batch.push({ id, method, message, patienceMs, headers });
    // While others are under way more may come in this turn; a single client need not wait for them.
    if (this.#waiting.size === 1) process.nextTick(this.#flush);
    else if (this.#batch.length === 1) setImmediate(this.#flush);
    return true;
  }

  /** Answers that nobody waits for are ignored. */
  answered(answers: readonly PassedAnswer[]): void {
    for (const answer of answers) {
      const onAnswer = this.#waiting.get(answer.id);
      this.#waiting.delete(answer.id);
      onAnswer?.(answer);
    }
  }

  /**
   * The stream is over, or silent for too long. What was not sent yet is refused. `answered`: the peer
   * has answered all that it took, so the rest is, too.
   */
  lose(answered = false): void {
    const lost = [...this.#waiting];
    const unsent = new Set(this.#batch.map(({ id }) => id));
    this.#waiting.clear();
    this.#unwrittenBytes -= bytesOf(this.#batch);
    this.#batch = [];
    for (const [id, onAnswer] of lost) onAnswer(answered || unsent.has(id) ? neverTaken(id) : null);
  }

  readonly #flush = (): void => {
    const requests = this.#batch;
    if (requests.length === 0) return;
    this.#batch = [];
    const bytes = bytesOf(requests);
    this.#sink.write(viewAsBuffer(encodeFrame({ kind: "requests", requests })), () => {
      this.#unwrittenBytes -= bytes;
    });
  };
}

function neverTaken(id: number): PassedAnswer {
  const headers = [{ name: OUTCOME_HEADER, value: "failed" }];
  const details = "the node leaves, and did not take the request";
  return { id, code: Status.UNAVAILABLE, details, message: new Uint8Array(0), headers };
}

const bytesOf = (requests: readonly PassedRequest[]): number =>
  requests.reduce((sum, { message }) => sum + message.length, 0);

/** How a request that arrived is answered: once, by its id. `over`: nobody can be answered any more. */
export type Answering = Pick<AnswersOut, "add" | "over">;

/** The leader's side of one stream. */
export class AnswersOut {
  readonly #sink: Sink;
  #batch: PassedAnswer[] = [];
  #onSent: (() => void)[] = [];
  #openCount = 0;
  #whenIdle: (() => void) | null = null;
  over = false;

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  /** So many requests arrived. */
  expect(count: number): void {
    this.#openCount += count;
  }

  /** The stream is gone. */
  close(): void {
    this.over = true;
    for (const sent of this.#onSent.splice(0)) sent();
  }

  /** Every request that arrived has its answer. */
  get idle(): boolean {
    return this.#openCount === 0;
  }

  /** The peer asks no more: calls `done` when it has all answers. */
  whenIdle(done: () => void): void {
    if (this.#openCount === 0) done();
    else this.#whenIdle = done;
  }

  /** `sent` is called when the answer has left, or can't. */
  add(answer: PassedAnswer, sent?: () => void): void {
    this.#openCount -= 1;
    if (this.over) return sent?.();
    if (sent !== undefined) this.#onSent.push(sent);
    this.#batch.push(answer);
    if (this.#batch.length === 1) process.nextTick(flush, this);
  }

  /** Sends what was answered in this turn. */
  flush(): void {
    const answers = this.#batch;
    if (answers.length === 0 || this.over) return;
    this.#batch = [];
    const count = this.#onSent.length;
    this.#sink.write(viewAsBuffer(encodeFrame({ kind: "answers", answers })), () => {
      for (const sent of this.#onSent.splice(0, count)) sent();
    });
    if (this.#openCount === 0) this.#whenIdle?.();
  }
}

const flush = (answers: AnswersOut): void => answers.flush();
