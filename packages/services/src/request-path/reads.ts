/**
 * The read path: linearizable reads wait for ReadIndex, and serializable reads use the local state.
 */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import type { Steps } from "@raftarium/node";
import type { Chunks, RpcError, Call, Respond } from "@raftarium/protocol/rpc";
import { NOT_CAUGHT_UP, type GuardedRead } from "../access-control/guard.ts";
import { Rpc, type RpcTracker } from "./request.ts";
import type { WritePath } from "./writes.ts";

type ReadResult<Response> = Response | Chunks | RpcError;

export interface ReadOperation<Response> extends GuardedRead {
  readonly method: DescMethodUnary;
  describe(): string;
  /** Returns the key of a single-key read, formatted for display. Other reads have none. */
  key?(): string | undefined;
  /** Executes the read. A read that may take long runs incrementally, and may then be restarted. */
  execute(): ReadResult<Response> | Steps<ReadResult<Response>>;
}

export class ReadPath {
  readonly #requests: RpcTracker;
  readonly #writes: Pick<WritePath, "dispatcher" | "acknowledged">;

  constructor(requests: RpcTracker, writes: Pick<WritePath, "dispatcher" | "acknowledged">) {
    this.#requests = requests;
    this.#writes = writes;
  }

  /** Serves a read from the local state. Only a linearizable read first obtains a read index. */
  read<O extends object>(read: ReadOperation<O>, call: Call, done: Respond<O>): void {
    const request = new Rpc(this.#requests, read.method, call, done);
    request.start(() => {
      const { serializable } = read;
      const facts = { description: read.describe(), write: false, serializable };
      const key = read.key?.();
      return key === undefined ? facts : { ...facts, key };
    });
    if (request.finished) return;
    const start = (): void => this.#execute(read, request);
    if (!read.serializable) return this.#writes.dispatcher.read(request, start);
    // A serializable read is allowed to be stale, so it waits for acknowledged writes for only half
    // of its timeout.
    this.#writes.acknowledged.whenApplied(start, (request.startedMs + request.dueMs) / 2);
  }

  /**
   * Executes a read once backpressure allows it. A delay is harmless, because the read then sees
   * newer state.
   */
  #execute<O extends object>(read: ReadOperation<O>, request: Rpc): void {
    if (request.over) return;
    request.whenWritable(() => {
      this.#requests.longReads.read(
        request,
        () => this.#requests.guard.checkRead(read, request.call) ?? read.execute(),
        (result) => {
          if (result !== NOT_CAUGHT_UP) return request.respond(result);
          this.#writes.dispatcher.retry(request, NOT_CAUGHT_UP, () => this.#execute(read, request));
        },
      );
    });
  }
}
