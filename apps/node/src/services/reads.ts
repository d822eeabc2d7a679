/** Reads: after the cluster has confirmed that this node's state is new enough, or at once. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import type { Asked } from "@raftarium/kv";
import type { Steps } from "@raftarium/node";
import type { Pieces, StatusError, Call, Respond } from "@raftarium/protocol/grpc";
import { Request, type Requests, type ServedAttempts } from "./request.ts";

type Answer<Response> = Response | Pieces | StatusError | Promise<Response>;

export interface Read<Response> {
  readonly method: DescMethodUnary;
  /** What its client needs the right to, at the moment of the look; null: anybody may. */
  readonly asks: Asked | null;
  /** From this node's state as it is, however old. */
  readonly serializable: boolean;
  describe(): string;
  /** The one key that is read, as people read it. Left out: another question. */
  key?(): string;
  /** In steps where it may take long; then it may be called again. */
  look(): Answer<Response> | Steps<Answer<Response>>;
}

export class Reads {
  readonly #requests: Requests;
  readonly #attempts: ServedAttempts;

  constructor(requests: Requests, attempts: ServedAttempts) {
    this.#requests = requests;
    this.#attempts = attempts;
  }

  read<O>(read: Read<O>, call: Call, done: Respond<O>): void {
    const request = new Request(this.#requests, read.method, call, done);
    request.start(() => {
      const { serializable } = read;
      const facts = { description: read.describe(), write: false, serializable };
      return read.key === undefined ? facts : { ...facts, key: read.key() };
    });
    if (request.finished) return;
    if (read.serializable) this.#look(read, request);
    else this.#attempts.read(request, () => this.#look(read, request));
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
