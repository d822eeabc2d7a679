/**
 * The client gate: a proxy between one long-lived client and the nodes of a simulated cluster. It
 * injects that client's faults, and reports the client's activity as a playground's nodes do.
 */
import type { ClientEvent, ClientFault } from "@raftarium/observer";
import type { WatchRequest } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { Task, Timeline } from "@raftarium/sim-environment/base/timeline";
import type { CallListener, Dial, OpenCall } from "@raftarium/sim-environment/base/calls";
import { connectionLost, dialerOf } from "@raftarium/sim-environment/server/dial";
import { CallReporter } from "./call-reporter.ts";

export interface ClientGatePorts {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly faultChanged: () => void;
}

/** A call that the client has not ended. */
interface GatedCall {
  /** Tells the client that its connection broke. */
  readonly broken: Task;
  /** Cancels the call at the node, as the node does after a reset. */
  readonly release: Task;
}

export class ClientGate {
  readonly #clientId: string;
  readonly #ports: ClientGatePorts;
  #fault: ClientFault | undefined;
  #heldRequests: Task[] = [];
  #heldResponses: Task[] = [];
  #heldWatch: Task | null = null;
  /** Maps each node to which the client has a connection to that node's incarnation. */
  readonly #connections = new Map<number, number>();
  readonly #calls = new Set<GatedCall>();
  #streamCount = 0;

  constructor(clientId: string, ports: ClientGatePorts) {
    this.#clientId = clientId;
    this.#ports = ports;
  }

  get fault(): ClientFault | undefined {
    return this.#fault;
  }

  /** Replaces the fault, and releases the traffic that the new one does not hold. */
  setFault(fault: ClientFault | undefined): void {
    this.#fault = fault;
    this.#ports.faultChanged();
    if (fault === "refuse") this.reset();
    const [responses, requests, watch] = [this.#heldResponses, this.#heldRequests, this.#heldWatch];
    [this.#heldResponses, this.#heldRequests] = [[], []];
    for (const task of responses) this.#toClient(task);
    for (const task of requests) this.#toNode(task);
    if (watch === null || fault === "hold-watches") return;
    this.#heldWatch = null;
    watch();
  }

  /** Resets the client's connections and discards the traffic that they hold. */
  reset(): void {
    const calls = [...this.#calls];
    this.#disconnect(true);
    for (const { broken } of calls) broken();
  }

  /** Closes the client's connections once its earlier requests have passed the gate. */
  close(): void {
    this.#heldWatch = null;
    this.#toNode(() => this.#disconnect(false));
  }

  #disconnect(byGate: boolean): void {
    [this.#heldResponses, this.#heldRequests] = [[], []];
    for (const { release } of this.#calls) release();
    for (const [nodeId, incarnation] of this.#connections) {
      const process = this.#ports.fleet.find(nodeId);
      if (process?.incarnation !== incarnation) continue;
      this.#report(process, { kind: "disconnected", address: this.#clientId, byGate });
    }
    this.#connections.clear();
  }

  /** Calls `connect` to open a watch. A `hold-watches` fault defers the call until it ends. */
  openWatch(connect: Task): void {
    if (this.#fault === "hold-watches") this.#heldWatch = connect;
    else connect();
  }

  readonly dial: Dial = (nodeId, request, listener) => {
    const { fleet, timeline } = this.#ports;
    const process = fleet.find(nodeId);
    const running = process?.running;
    if (this.#fault === "refuse" || !process || !running) return null;
    const deadlineUs = timeline.nowUs() + 1000 * (request.timeoutMs ?? Infinity);
    const reporter = new CallReporter(
      request.method,
      () => (this.#streamCount += 1),
      (event) => {
        if (process.running === running) this.#report(process, event);
      },
    );
    let inner: OpenCall | null = null;
    const gated: GatedCall = {
      broken: () => listener.end(connectionLost(nodeId)),
      release: () => {
        this.#calls.delete(gated);
        inner?.cancel();
        reporter.canceled();
      },
    };
    let isLost = false;
    const respond = (task: Task): void => {
      if (!isLost && this.#calls.has(gated)) this.#toClient(task);
    };
    const gatedListener: CallListener = {
      response: (message, onRead) => {
        // Acquiring a lock is the only write of a simulated long-lived client.
        isLost = request.method === Lock.method.lock && this.#losesResponse();
        respond(() => {
          reporter.response(message);
          listener.response(message, onRead);
        });
      },
      end: (error) =>
        respond(() => {
          if (error !== null) reporter.failed(error.code);
          listener.end(error);
        }),
    };
    this.#calls.add(gated);
    this.#toNode(() => {
      // The client has canceled a call that the gate held beyond its deadline.
      if (timeline.nowUs() > deadlineUs) return;
      this.#reportConnection(process);
      inner = dialerOf(fleet)(nodeId, request, gatedListener);
      if (inner === null) respond(gated.broken);
    });
    return {
      send: (message) => {
        reporter.request(message as WatchRequest);
        this.#toNode(() => inner?.send(message));
      },
      cancel: () => this.#toNode(gated.release),
    };
  };

  /** Returns true, and resets the connections, if a fault loses the response to a write. */
  #losesResponse(): boolean {
    if (this.#fault !== "lose-response" && this.#fault !== "lose-txn-response") return false;
    this.setFault(undefined);
    this.#ports.timeline.soon(() => this.reset());
    return true;
  }

  #toNode(task: Task): void {
    if (this.#fault === "cut") this.#heldRequests.push(task);
    else task();
  }

  #toClient(task: Task): void {
    if (this.#fault === "cut" || this.#fault === "hold-responses") this.#heldResponses.push(task);
    else task();
  }

  #report(process: VirtualProcess, event: ClientEvent): void {
    process.running?.node.observe({ kind: "client-event", clientId: this.#clientId, event });
  }

  #reportConnection(process: VirtualProcess): void {
    const { nodeId, incarnation } = process;
    if (process.running === null || this.#connections.get(nodeId) === incarnation) return;
    this.#connections.set(nodeId, incarnation);
    const id = this.#clientId;
    const client = { id, host: "", agent: id, pid: 0, command: "" };
    this.#report(process, { kind: "connected", address: id, client });
  }
}
