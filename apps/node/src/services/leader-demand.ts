/**
 * Clients that would rather go elsewhere than wait at a node that knows no leader: they send `hasleader: true`.
 * As in etcd a request is refused at once. A stream lasts through the gap between two leaders.
 */
import type { DescService } from "@bufbuild/protobuf";
import { Leaderless } from "@raftarium/node";
import type { NodeApi } from "@raftarium/node";
import { withCheck } from "@raftarium/protocol/grpc";
import type {
  Call,
  ServerStreamCall,
  ServiceHandlers,
  StatusError,
} from "@raftarium/protocol/grpc";
import { failureOf, removalOf } from "./failure.ts";
import type { ServiceHost } from "./host.ts";

/** How often to look for a leader. */
const LOOK_MS = 500;

export class LeaderDemand {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus" | "status">;
  readonly #host: Pick<ServiceHost, "requestTimeoutMs" | "frozen">;
  readonly #streams = new Set<ServerStreamCall>();
  readonly #leaderless = new Leaderless();
  readonly #looking: NodeJS.Timeout;
  #isTooLong = false;

  constructor(
    node: Pick<NodeApi<unknown>, "basicStatus" | "status">,
    host: Pick<ServiceHost, "requestTimeoutMs" | "frozen">,
  ) {
    this.#node = node;
    this.#host = host;
    this.#looking = setInterval(() => this.#look(), LOOK_MS).unref();
  }

  guarded<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S> {
    return withCheck(service, handlers, ({ methodKind }) => (call) => {
      if (call.caller.header("hasleader") === "true") this.#admit(call, methodKind !== "unary");
    });
  }

  close(): void {
    clearInterval(this.#looking);
  }

  /** @throws StatusError if it has to go elsewhere */
  #admit(call: Call, isStream: boolean): void {
    const isMissing = isStream ? this.#isTooLong : this.#node.basicStatus().leaderId === null;
    if (isMissing && this.#host.frozen?.() !== true) throw this.#refusal();
    if (!isStream) return;
    const stream = call as ServerStreamCall;
    this.#streams.add(stream);
    call.onClose(() => this.#streams.delete(stream));
  }

  #look(): void {
    if (this.#host.frozen?.() === true) return;
    const { leaderId } = this.#node.basicStatus();
    this.#isTooLong = this.#leaderless.look(leaderId, LOOK_MS, this.#host.requestTimeoutMs());
    if (!this.#isTooLong) return;
    for (const call of this.#streams) call.end(this.#refusal());
    this.#streams.clear();
  }

  #refusal(): StatusError {
    return removalOf(this.#node) ?? failureOf("no-leader");
  }
}
