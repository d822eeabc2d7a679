/**
 * The receiving side of forwarding. A request that a follower forwards on the peer stream goes to
 * the same handler as a direct call, with the headers that the follower supplied.
 */
import type { DescService } from "@bufbuild/protobuf";
import { Metadata, status as Status } from "@grpc/grpc-js";
import type { NodeId } from "@raftarium/node";
import type { PassedRequest } from "@raftarium/protocol";
import { CloseListeners, unaryMethods, viewAsBuffer } from "@raftarium/grpc";
import type {
  Call,
  Caller,
  Respond,
  ServiceHandlers,
  StatusError,
  UnaryMethod,
} from "@raftarium/grpc";
import type { Answering } from "@raftarium/transport";
import { failed } from "../base/errors.ts";
import { FORWARDED_HEADER, PATIENCE_HEADER } from "@raftarium/protocol/headers";

const NOTHING = new Uint8Array(0);

export class PassedCalls {
  /** The unary methods by gRPC path. */
  readonly methods = new Map<string, UnaryMethod>();

  add<S extends DescService>(service: S, implementation: ServiceHandlers<S>): void {
    for (const method of unaryMethods(service, implementation)) {
      this.methods.set(method.path, method);
    }
  }

  take(source: NodeId, request: PassedRequest, answers: Answering): void {
    const method = this.methods.get(request.method);
    if (method === undefined) {
      const text = `cannot serve a request forwarded by node ${source}: there is no method ${request.method}`;
      refuse(request.id, answers, failed(Status.UNIMPLEMENTED, text));
      return;
    }
    const message = method.read(viewAsBuffer(request.message));
    const call = new PassedCall(source, message, request, answers);
    const done: Respond<unknown> = (error, answer) => {
      if (error !== null) refuse(request.id, answers, error);
      else {
        const message = method.write(answer);
        const ok = {
          id: request.id,
          code: Status.OK,
          details: "",
          message,
          headers: [],
          logIndex: call.logIndex,
        };
        answers.add(ok, () => call.end());
      }
    };
    method.handle(call, done);
  }
}

function refuse(
  id: number,
  answers: Answering,
  { code, details, metadata }: Pick<StatusError, "code" | "details" | "metadata">,
): void {
  const headers = Object.entries(metadata.getMap()).map(([name, value]) => ({
    name,
    value: String(value),
  }));
  answers.add({ id, code, details, message: NOTHING, headers });
}

/** The `Call` adapter for requests that a follower forwards on the peer stream. */
class PassedCall implements Call, Caller {
  readonly request: unknown;
  readonly caller: Caller = this;
  /** The follower has replaced the client's credentials with a token. */
  readonly certificate = undefined;
  /** The time limit comes in PATIENCE_HEADER. */
  readonly deadlineMs = Infinity;
  logIndex = 0;
  readonly #source: NodeId;
  readonly #arrived: PassedRequest;
  readonly #answers: Answering;
  readonly #closeListeners = new CloseListeners();

  constructor(source: NodeId, request: unknown, arrived: PassedRequest, answers: Answering) {
    this.#source = source;
    this.request = request;
    this.#arrived = arrived;
    this.#answers = answers;
  }

  setLogIndex(index: number): void {
    this.logIndex = index;
  }

  get cancelled(): boolean {
    return this.#answers.over;
  }

  header(name: string): string | undefined {
    if (name === FORWARDED_HEADER) return String(this.#source);
    if (name === PATIENCE_HEADER) return String(this.#arrived.patienceMs);
    for (const header of this.#arrived.headers) if (header.name === name) return header.value;
    return undefined;
  }

  get peer(): string {
    return `node ${this.#source}`;
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  /** Closes the call, once its response has been sent or dropped. */
  end(): void {
    this.#closeListeners.notify();
  }
}

/** Converts the headers of a forwarded response to grpc-js metadata. */
export function metadataOf(headers: PassedRequest["headers"]): Metadata {
  const metadata = new Metadata();
  for (const { name, value } of headers) metadata.set(name, value);
  return metadata;
}
