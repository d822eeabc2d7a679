/**
 * The client gate, which only a playground's nodes have. It identifies each client, injects faults
 * into its connections, and reports what it does.
 *
 *     serve(gate.accept(socket));                       // for every connection
 *     addHandlers(server, KV, gate.wrap(KV, handlers)); // for every service
 *     await gate.configure([{ clientId: "pid-812", name: "", fault: "cut" }]);
 */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import type { DescMethod, DescService } from "@bufbuild/protobuf";
import { toStatusError } from "@raftarium/grpc";
import type { BidiStreamCall, Call, Respond, ServiceHandlers } from "@raftarium/grpc";
import {
  MALFORMED_CALL,
  agentClientId,
  faultTargetIdsOf,
  processClientId,
  type ClientFault,
  type ClientSettings,
  type ClientView,
  type ObservationBody,
} from "@raftarium/observer";
import { FORWARDED_HEADER, PLAYGROUND_AGENT } from "@raftarium/protocol/headers";
import { clientOf, setClientId } from "@raftarium/services";
import { Backlog } from "./backlog.ts";
import { ClientConnection, type IdentifiedClient } from "./connection.ts";
import { ProcessLookup, type ClientProcess } from "./process-lookup.ts";
import { scanForProtocolError } from "./protocol-errors.ts";
import { ClientReporter } from "./reporter.ts";
import { statusNameOf, withStreamReporting } from "./stream-calls.ts";
import { requestTargetOf, reportUnaryResponse } from "./unary-calls.ts";

/**
 * A restarted node must not serve a client that is cut off, so calls wait this long for the
 * playground's first settings.
 */
const FIRST_SETTINGS_MS_MAX = 3000;
/** A connection that lost a response is reset after this time, even if the fault has not ended. */
const LOST_RESPONSE_MS_MAX = 2000;
/** The longest time that applying a new fault waits for the lookup of each connection's process. */
const SEARCH_WAIT_MS_MAX = 2000;
/** The number of clients whose rate limits are remembered. */
const REPORTERS_MAX = 256;

type Handler = (call: Call, done: Respond<unknown>) => void;

export class ClientGate {
  readonly #observe: (body: ObservationBody) => void;
  readonly #lookup = new ProcessLookup(process.ppid);
  readonly #backlog = new Backlog();
  /** The open connections, by `Caller.peer`. */
  readonly #connections = new Map<string, ClientConnection>();
  readonly #reporters = new Map<string, ClientReporter>();
  #faults = new Map<string, ClientFault | undefined>();
  /** For each client that has just lost a response, its connection and the function that resets it. */
  readonly #losses = new Map<string, readonly [ClientConnection, () => void]>();
  readonly #configured: Promise<void>;
  #onConfigured!: () => void;
  #streamCount = 0;

  constructor(observe: (body: ObservationBody) => void) {
    this.#observe = observe;
    this.#configured = new Promise((resolve) => (this.#onConfigured = resolve));
    setTimeout(this.#onConfigured, FIRST_SETTINGS_MS_MAX).unref();
  }

  /**
   * Returns the stream that the node's servers use instead of the socket.
   *
   * @param tcp the connection below `socket` if that is a TLS socket.
   */
  accept(socket: Socket, tcp = socket): Duplex {
    this.#backlog.accepted();
    const connection = new ClientConnection(socket, tcp);
    connection.socket.onResponse = scanForProtocolError(
      () => void this.#reportMalformed(connection),
    );
    const peer = `${connection.socket.remoteAddress}:${connection.socket.remotePort}`;
    this.#connections.set(peer, connection);
    socket.once("close", () => {
      if (this.#connections.get(peer) === connection) this.#connections.delete(peer);
    });
    if (this.#faults.size > 0) {
      // Not even the HTTP/2 handshake may succeed for a client that is cut off.
      connection.socket.setFlow("none");
      void this.#findProcess(connection).then(() => this.#applyFault(connection));
    }
    return connection.socket;
  }

  /** Replaces all faults. Resolves once they apply to the calls on every connection. */
  async configure(clients: readonly ClientSettings[]): Promise<void> {
    const faulty = clients.filter(({ fault }) => fault !== undefined);
    this.#faults = new Map(faulty.map(({ clientId, fault }) => [clientId, fault]));
    this.#onConfigured();
    for (const [connection, reset] of this.#losses.values())
      if (!this.#isLosing(connection)) reset();
    const identified = [...this.#connections.values()].filter(({ ids }) => ids.length > 0);
    for (const connection of identified) this.#applyFault(connection);
    if (this.#faults.size > 0) await this.#identifyAll(() => {});
  }

  /** Resets the open connections of a client. */
  reset(clientId: string): Promise<void> {
    return this.#identifyAll((connection) => {
      if (connection.ids.includes(clientId)) connection.reset();
    });
  }

  /** Returns handlers that pass the calls of clients through the gate. */
  wrap<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S> {
    const byName = handlers as unknown as Record<string, Handler>;
    const entries = service.methods.map((method): [string, Handler] => [
      method.localName,
      (call, done) => this.#admit(method, byName[method.localName]!, call, done),
    ]);
    return Object.fromEntries(entries) as unknown as ServiceHandlers<S>;
  }

  #admit(method: DescMethod, handle: Handler, call: Call, done: Respond<unknown>): void {
    const { caller } = call;
    const isExempt =
      caller.header("user-agent") === PLAYGROUND_AGENT ||
      caller.header(FORWARDED_HEADER) !== undefined;
    const connection = isExempt ? undefined : this.#connections.get(caller.peer);
    if (connection === undefined) return handle(call, done);
    // Count the first call from when the connection was accepted, so that the node's process lookup
    // is not measured as a pause of the client.
    const arrivedMs = connection.client === null ? connection.acceptedMs : performance.now();
    const isBacklog = this.#backlog.isDraining();
    const serve = (client: IdentifiedClient): void => {
      setClientId(caller, client.identity.id);
      const subject = method.methodKind === "unary" ? requestTargetOf(call.request) : "";
      client.reporter.attempt(method.name, subject, arrivedMs);
      const respond: Respond<unknown> = (error, response) => {
        if (isBacklog && !call.cancelled && connection.delivers) client.reporter.countBacklog();
        done(error, response);
      };
      this.#serve(method, handle, call, respond, connection, client);
    };
    if (connection.client !== null && connection.fault !== "cut") return serve(connection.client);
    const requests = method.methodKind === "bidi_streaming" ? (call as BidiStreamCall) : null;
    requests?.pause();
    const serveUnlessCut = (client: IdentifiedClient): void => {
      if (call.cancelled || connection.wasReset) return;
      if (connection.fault === "cut") connection.onFaultChange(() => serveUnlessCut(client));
      else {
        serve(client);
        requests?.resume();
      }
    };
    // Skip the process lookup for the playground's own clients, which are known by name.
    const isNamed = ownClientNameOf(caller.header("user-agent") ?? "") !== undefined;
    void Promise.all([isNamed ? null : this.#findProcess(connection), this.#configured]).then(
      ([found]) => {
        if (!connection.isClosed) serveUnlessCut(this.#clientOf(connection, found, clientOf(call)));
      },
    );
  }

  #serve(
    method: DescMethod,
    handle: Handler,
    call: Call,
    done: Respond<unknown>,
    connection: ClientConnection,
    { identity: { id }, reporter }: IdentifiedClient,
  ): void {
    if (method.methodKind !== "unary") {
      this.#streamCount += 1;
      const streamId = this.#streamCount;
      const stream = withStreamReporting(call as BidiStreamCall, {
        method,
        connection,
        reporter,
        streamId,
      });
      try {
        return handle(stream, done);
      } catch (error) {
        return stream.end(toStatusError(error));
      }
    }
    const respond: Respond<unknown> = (error, response) => {
      reporter.count(method.name, statusNameOf(error), requestTargetOf(call.request));
      if (error === null) {
        const lose = this.#losses.has(id) ? null : () => this.#loseResponse(id, connection);
        reportUnaryResponse({ method, call, response, connection, reporter, lose });
      }
      done(error, response);
    };
    try {
      handle(call, respond);
    } catch (error) {
      respond(toStatusError(error));
    }
  }

  /** Counts a request that never became a call, because HTTP/2 itself refused it. */
  async #reportMalformed(connection: ClientConnection): Promise<void> {
    const { remoteAddress, remotePort } = connection.socket;
    const peer = { address: `${remoteAddress}:${remotePort}`, agent: "" };
    const { reporter } = this.#clientOf(connection, await this.#findProcess(connection), peer);
    reporter.count(MALFORMED_CALL, "PROTOCOL_ERROR");
  }

  #faultOf({ ids }: ClientConnection): ClientFault | null {
    return ids.map((id) => this.#faults.get(id)).find((fault) => fault !== undefined) ?? null;
  }

  #isLosing(connection: ClientConnection): boolean {
    return this.#faultOf(connection)?.startsWith("lose-") === true;
  }

  /**
   * Silences the connection, and resets it once the playground has ended the fault on all nodes. An
   * earlier reset would let another node lose the response to the client's retry.
   */
  #loseResponse(clientId: string, connection: ClientConnection): void {
    connection.doom();
    const reset = (): void => {
      clearTimeout(timer);
      this.#losses.delete(clientId);
      if (this.#isLosing(connection)) for (const id of connection.ids) this.#faults.delete(id);
      connection.reset();
      for (const each of this.#connections.values()) {
        if (each.ids.some((id) => connection.ids.includes(id))) this.#applyFault(each);
      }
    };
    const timer = setTimeout(reset, LOST_RESPONSE_MS_MAX).unref();
    this.#losses.set(clientId, [connection, reset]);
  }

  #applyFault(connection: ClientConnection): void {
    connection.setFault(this.#faultOf(connection));
  }

  /**
   * Identifies the connections that have carried no call yet, such as a client's spare ones. The
   * wait can be short, because a connection's first call also waits for the process lookup.
   */
  async #identifyAll(onIdentified: (connection: ClientConnection) => void): Promise<void> {
    const searches = [...this.#connections.values()].map(async (connection) => {
      await this.#findProcess(connection);
      onIdentified(connection);
    });
    await Promise.race([Promise.all(searches), delay(SEARCH_WAIT_MS_MAX, null, { ref: false })]);
  }

  #findProcess(connection: ClientConnection): Promise<ClientProcess | null> {
    const ports = { client: connection.socket.remotePort, server: connection.localPort };
    const isOpen = (): boolean => !connection.isClosed;
    connection.lookup ??= this.#lookup.find({ ...ports, isOpen }).then((found) => {
      if (found !== null) {
        connection.ids = faultTargetIdsOf({ ...found, id: processClientId(found.pid) });
        this.#applyFault(connection);
      }
      return found;
    });
    return connection.lookup;
  }

  /** Returns the connection's client. For its first call, identifies and reports the client. */
  #clientOf(
    connection: ClientConnection,
    found: ClientProcess | null,
    { address, agent }: ClientView,
  ): IdentifiedClient {
    if (connection.client !== null) return connection.client;
    const host = address.slice(0, address.lastIndexOf(":"));
    const id = connection.ids[0] ?? ownClientNameOf(agent) ?? agentClientId(host, agent);
    if (connection.ids.length === 0) connection.ids = [id];
    const identity = { id, host, agent, pid: 0, command: "", ...found };
    const reporter = this.#reporterOf(id);
    connection.client = { identity, reporter };
    this.#applyFault(connection);
    if (!connection.wasReset && reporter.admits("connection")) {
      reporter.report({ kind: "connected", address, client: identity });
      connection.onClose(() =>
        reporter.report({ kind: "disconnected", address, byGate: connection.wasReset }),
      );
    }
    return connection.client;
  }

  #reporterOf(clientId: string): ClientReporter {
    const reporter =
      this.#reporters.get(clientId) ??
      new ClientReporter((event) => this.#observe({ kind: "client-event", clientId, event }));
    this.#reporters.delete(clientId);
    this.#reporters.set(clientId, reporter);
    const [leastRecentId] = this.#reporters.keys();
    if (this.#reporters.size > REPORTERS_MAX) this.#reporters.delete(leastRecentId!);
    return reporter;
  }
}

/**
 * Returns the name in the user agent of one of the playground's own watch and lock clients. As in a
 * simulation, that name is the client's id.
 */
function ownClientNameOf(agent: string): string | undefined {
  const [name, suffix] = agent.split(" ");
  return suffix === PLAYGROUND_AGENT ? name : undefined;
}
