/** A fake node that holds a write at one of its steps, and records what it applies. */
import { EventEmitter, once } from "node:events";
import * as http2 from "node:http2";
import type { Socket } from "node:net";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { Auth, KV, Lease } from "@raftarium/protocol/etcd";
import { SESSION_HEADER } from "@raftarium/protocol/headers";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService, SessionService } from "@raftarium/protocol/machine";

/** The node rejects a write's first token, so that every write passes these steps in this order. */
export const STEPS = ["password", "login", "rejection", "relogin", "request", "response"] as const;
export type Step = (typeof STEPS)[number];

export class InterruptedNode {
  readonly server: http2.Http2Server | http2.Http2SecureServer;
  readonly sockets: Socket[] = [];
  readonly sessions: http2.ServerHttp2Session[] = [];
  readonly streams: http2.ServerHttp2Stream[] = [];
  /** The method of each request that has arrived. */
  readonly methods: string[] = [];
  /** The number of times that the write has taken effect. Revoking its lease undoes a lock. */
  appliedCount = 0;
  readonly #events = new EventEmitter();
  readonly reached = once(this.#events, "reached");
  readonly #resumed = once(this.#events, "resumed");
  readonly #heldStep: Step;
  #hasRejected = false;
  #isRevoked = false;
  #refusalCount = 0;

  constructor(heldStep: Step, tls?: http2.SecureServerOptions) {
    this.#heldStep = heldStep;
    const handler = connectNodeAdapter({ routes: (router) => this.#route(router) });
    this.server = tls ? http2.createSecureServer(tls, handler) : http2.createServer(handler);
    this.server.on("connection", (socket: Socket) => this.sockets.push(socket));
    this.server.on("session", (session: http2.ServerHttp2Session) => {
      this.sessions.push(session);
      session.on("stream", (stream, headers) => {
        this.streams.push(stream);
        this.methods.push(headers[":path"]!.split("/").at(-1)!);
      });
    });
  }

  /** Waits for `resume` if this is the held step. */
  async pass(step: Step): Promise<void> {
    if (step !== this.#heldStep) return;
    this.#events.emit("reached");
    await this.#resumed;
  }

  resume(): void {
    this.#events.emit("resumed");
  }

  /** Refuses the open streams, whose writes are then not applied. */
  refuse(): void {
    this.#refusalCount += 1;
    for (const stream of this.streams) stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
  }

  /** Waits for two round trips, after which the requests that the client has started have arrived. */
  async flush(): Promise<void> {
    for (const session of [...this.sessions, ...this.sessions])
      if (!session.destroyed) await new Promise((resolve) => session.ping(resolve));
  }

  #route({ rpc }: ConnectRouter): void {
    rpc(Auth.method.authenticate, async (_request, { requestHeader }) => {
      // Only a stream's login has no deadline.
      if (!requestHeader.has("grpc-timeout")) await this.#resumed;
      await this.pass(this.#hasRejected ? "relogin" : "login");
      return { token: "token" };
    });
    rpc(KV.method.put, (_request, { requestHeader }) =>
      this.#write(requestHeader.has(SESSION_HEADER)),
    );
    rpc(KV.method.txn, () => this.#write(false));
    rpc(Lock.method.lock, () => this.#write(true));
    rpc(KV.method.deleteRange, () => this.#resumed.then(() => ({})));
    rpc(KV.method.range, () => ({ kvs: [{}] }));
    rpc(SessionService.method.openSession, () => ({ session: 1n }));
    rpc(Lease.method.leaseGrant, () => ({ ID: 1n, TTL: 3000n }));
    rpc(RenewalService.method.renew, () => ({ TTL: 3000n }));
    rpc(Lease.method.leaseRevoke, () => {
      [this.#isRevoked, this.appliedCount] = [true, 0];
      return {};
    });
  }

  async #write(isIdempotent: boolean): Promise<object> {
    if (!this.#hasRejected) {
      this.#hasRejected = true;
      await this.pass("rejection");
      throw new ConnectError("etcdserver: invalid auth token", Code.Unauthenticated);
    }
    const refusalCount = this.#refusalCount;
    await this.pass("request");
    if (!this.#isRevoked && refusalCount === this.#refusalCount)
      this.appliedCount = isIdempotent ? 1 : this.appliedCount + 1;
    await this.pass("response");
    return {};
  }
}
