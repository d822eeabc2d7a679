/**
 * One connection at the client gate: its client, its injected fault, and the events and listeners
 * that wait for the fault to end.
 */
import type { Socket } from "node:net";
import type { ClientFault, ClientIdentity } from "@raftarium/observer";
import { GatedSocket } from "./gated-socket.ts";
import type { ClientProcess } from "./process-lookup.ts";
import type { ClientReporter } from "./reporter.ts";

/** The maximum number of events that wait for held responses. Further ones are omitted. */
const UNDELIVERED_MAX = 20_000;

/** A client's identity and event reporter. A connection has one once it has carried a call. */
export interface IdentifiedClient {
  readonly identity: ClientIdentity;
  readonly reporter: ClientReporter;
}

export class ClientConnection {
  readonly socket: GatedSocket;
  /** The node's port. */
  readonly localPort: number;
  readonly acceptedMs = performance.now();
  /**
   * The ids of the client and of the client's program. Empty until the client's process or user
   * agent is known.
   */
  ids: readonly string[] = [];
  client: IdentifiedClient | null = null;
  /** The search for the client's process, once it has started. */
  lookup: Promise<ClientProcess | null> | null = null;
  isClosed = false;
  wasReset = false;
  readonly #tcp: Socket;
  #fault: ClientFault | null = null;
  /**
   * True if a fault dropped a response. No more bytes may then pass until the connection is reset.
   */
  #isDoomed = false;
  #undelivered: (() => void)[] = [];
  #hasDroppedEvents = false;
  #settledListeners: (() => void)[] = [];
  readonly #faultListeners = new Set<() => void>();

  constructor(socket: Socket, tcp: Socket) {
    this.socket = new GatedSocket(socket, tcp);
    this.#tcp = socket;
    this.localPort = socket.localPort ?? 0;
    // This listener must run before the one that closes the calls, because they check why the
    // connection was closed.
    socket.prependOnceListener("close", () => {
      this.isClosed = true;
      this.#undelivered = [];
      this.#faultListeners.clear();
      this.#notifySettled();
    });
  }

  get fault(): ClientFault | null {
    return this.#fault;
  }

  /** True if a response that is sent now reaches the client. */
  get delivers(): boolean {
    const isHeld = this.#fault === "cut" || this.#fault === "hold-responses";
    return !isHeld && !this.#isDoomed && !this.isClosed && !this.wasReset;
  }

  setFault(fault: ClientFault | null): void {
    if (fault === "refuse") return this.reset();
    const hasChanged = fault !== this.#fault;
    this.#fault = fault;
    if (this.#isDoomed || this.wasReset) return;
    if (this.delivers) this.#reportDelivered();
    this.socket.setFlow(fault === "cut" ? "none" : this.delivers ? "both" : "requests");
    if (!hasChanged) return;
    const listeners = [...this.#faultListeners];
    this.#faultListeners.clear();
    for (const listener of listeners) listener();
  }

  /** Calls `listener` once, when the fault changes. Returns a function that removes the listener. */
  onFaultChange(listener: () => void): () => void {
    this.#faultListeners.add(listener);
    return () => void this.#faultListeners.delete(listener);
  }

  onClose(listener: () => void): void {
    if (this.isClosed) listener();
    else this.#tcp.once("close", listener);
  }

  /** Blocks all traffic on the connection permanently. The caller resets the connection later. */
  doom(): void {
    this.#isDoomed = true;
    this.socket.setFlow("none");
  }

  reset(): void {
    this.wasReset = true;
    this.socket.reset();
  }

  /**
   * Calls `report` once the responses sent so far have passed the gate. If they are discarded,
   * `report` is never called.
   */
  whenDelivered(report: () => void): void {
    if (this.delivers) report();
    else if (this.#undelivered.length >= UNDELIVERED_MAX) this.#hasDroppedEvents = true;
    else if (!this.isClosed) this.#undelivered.push(report);
  }

  /** Calls `listener` when the responses so far have passed the gate or were discarded. */
  whenSettled(listener: () => void): void {
    if (this.delivers || this.isClosed) listener();
    else this.#settledListeners.push(listener);
  }

  #reportDelivered(): void {
    for (const report of this.#undelivered.splice(0)) report();
    if (this.#hasDroppedEvents) {
      for (const lost of ["watch", "read", "lease"] as const) this.client?.reporter.omit(lost);
    }
    this.#hasDroppedEvents = false;
    this.#notifySettled();
  }

  #notifySettled(): void {
    for (const listener of this.#settledListeners.splice(0)) listener();
  }
}
