/** The `Call` adapter for requests that one service makes of another on behalf of a client. */
import {
  create,
  fromBinary,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { CloseListeners, encodeMessage, toRpcError } from "@raftarium/protocol/rpc";
import type { Call, Caller, UnaryHandler } from "@raftarium/protocol/rpc";
import { spawn, waitFor, type Coroutine } from "@raftarium/client-core";

/** The parts of the client's call that an inner call inherits. */
export type OuterCall = Pick<Call, "caller" | "cancelled">;

export class InnerCall<Request> implements Call<Request> {
  readonly request: Request;
  readonly caller: Caller;
  /** The deadline of the client's call is not inherited, because that call may be open for days. */
  readonly deadlineMs = Infinity;
  readonly #outer: OuterCall;
  readonly #closeListeners = new CloseListeners();

  constructor(request: Request, outer: OuterCall) {
    this.request = request;
    this.caller = outer.caller;
    this.#outer = outer;
  }

  get cancelled(): boolean {
    return this.#outer.cancelled;
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  /** Closes the call. Its creator must do so once the handler has responded. */
  end(): void {
    this.#closeListeners.notify();
  }
}

/**
 * Calls a service handler on behalf of the client that made the `outer` call. Throws the
 * handler's RpcError.
 */
export function callInternally<I extends DescMessage, O extends DescMessage>(
  method: DescMethodUnary<I, O>,
  handle: UnaryHandler<MessageShape<I>, MessageInitShape<O>>,
  request: MessageInitShape<I>,
  outer: OuterCall,
): Coroutine<MessageShape<O>> {
  const call = new InnerCall(create(method.input, request), outer);
  return waitFor((resolve, reject) => {
    handle(call, (error, response) => {
      call.end();
      if (error !== null) reject(error);
      else resolve(fromBinary(method.output, encodeMessage(method.output, response!)));
    });
  });
}

/** Makes a unary handler from a coroutine that returns the response. */
export function coroutineHandler<Request, Response>(
  respond: (request: Request, call: Call<Request>) => Coroutine<Response>,
): UnaryHandler<Request, Response> {
  return (call, done) =>
    spawn(
      respond(call.request, call),
      (response) => done(null, response),
      (error) => done(toRpcError(error)),
    );
}
