/** Reads: after the cluster has confirmed that this node's state is new enough, or at once. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import type { Asked } from "@raftarium/kv";
import type { Steps } from "@raftarium/node";
import type { Pieces, StatusError, Call, Respond } from "@raftarium/grpc";
import { Request, type Requests } from "./request.ts";
import type { Writes } from "./writes.ts";

type Answer<Response> = Response | Pieces | StatusError | Promise<Response>;

export interface Read<Response> {
  readonly method: DescMethodUnary;
  /** What its client needs the right to, at the moment of the look; null: anybody may. */
  readonly asks: Asked | null;
  /** True if the read uses local state, and waits only for the writes that this node has acknowledged. */
  readonly serializable: boolean;
  describe(): string;
  /** The one key that is read, as people read it. Left out: another question. */
  key?(): string;
  /** In steps where it may take long; then it may be called again. */
  look(): Answer<Response> | Steps<Answer<Response>>;
}

export class Reads {
  readonly #requests: Requests;
  readonly #writes: Pick<Writes, "attempts" | "acknowledged">;

  constructor(requests: Requests, writes: Pick<Writes, "attempts" | "acknowledged">) {
    this.#requests = requests;
    this.#writes = writes;
  }

  read<O>(read: Read<O>, call: Call, done: Respond<O>): void {
    const request = new Request(this.#requests, read.method, call, done);
    request.start(() => {
      const { serializable } = read;
      const facts = { description: read.describe(), write: false, serializable };
      return read.key === undefined ? facts : { ...facts, key: read.key() };
    });
    if (request.finished) return;
    const execute = (): void => this.#look(read, request);
    if (!read.serializable) return this.#writes.attempts.read(request, execute);
    // A serializable read may be stale, so it stops waiting well before it would time out.
    this.#writes.acknowledged.whenApplied(execute, (request.startedMs + request.dueMs) / 2);
  }

  /** Waiting is harmless for a read: later it sees a newer state. */
  #look<O>(read: Read<O>, request: Request): void {
    if (request.over) return;
    request.whenRoom(() => {
      this.#requests.longReads.read(
        request,
        () => (read.asks === null ? null : request.refusal(read.asks)) ?? read.look(),
        (answer) => request.answer(answer),
      );
    });
  }
}
