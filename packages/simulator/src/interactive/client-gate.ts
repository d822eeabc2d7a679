/**
 * The client gate: a proxy between one long-lived client and the nodes of a simulated cluster. It
 * injects that client's faults, and reports the client's activity as a playground's nodes do.
 */
import { nameOf } from "@raftarium/bytes";
import { decodeCommand } from "@raftarium/kv";
import type { WatchEvents, WatchNotice, WatchSender, WatchStream } from "@raftarium/kv";
import type { ClientEvent, ClientFault, KeySpan } from "@raftarium/observer";
import type { Endpoint, Endpoints, StreamServices } from "../clients/endpoints.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { VirtualProcess } from "../environment/process.ts";
import type { NodeRequest, NodeReply } from "../environment/requests.ts";
import type { Task, Timeline } from "../base/timeline.ts";

export interface ClientGatePorts {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly faultChanged: () => void;
}

/** An open stream on a node. `end` releases it there, as the node does after a reset. */
interface OpenStream {
  readonly process: VirtualProcess;
  readonly incarnation: number;
  readonly end: Task;
}

export class ClientGate implements Endpoints {
  readonly #clientId: string;
  readonly #ports: ClientGatePorts;
  #fault: ClientFault | undefined;
  #heldRequests: Task[] = [];
  #heldResponses: Task[] = [];
  #heldWatch: Task | null = null;
  /** Maps each node to which the client has a connection to that node's incarnation. */
  readonly #connections = new Map<number, number>();
  /** The callbacks that tell the client's pending calls and streams that their connection broke. */
  readonly #pending = new Set<Task>();
  readonly #streams = new Map<object, OpenStream>();
  /** The number of resets so far. A response to a call from before a reset is discarded. */
  #resetCount = 0;
  #streamCount = 0;
  #watchedRange: KeySpan = { key: "", rangeEnd: "" };
  #startRevision = (): number => 0;

  constructor(clientId: string, ports: ClientGatePorts) {
    this.#clientId = clientId;
    this.#ports = ports;
  }

  get all(): Endpoints["all"] {
    return this.#ports.fleet.all;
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
    const pending = [...this.#pending];
    this.#disconnect(true);
    for (const broken of pending) broken();
  }

  /** Closes the client's connections once its earlier requests have passed the gate. */
  close(): void {
    this.#heldWatch = null;
    this.#toNode(() => this.#disconnect(false));
  }

  #disconnect(byGate: boolean): void {
    this.#resetCount += 1;
    [this.#heldResponses, this.#heldRequests] = [[], []];
    this.#pending.clear();
    for (const { process, incarnation, end } of this.#streams.values()) {
      if (process.incarnation === incarnation) process.inside(end);
    }
    this.#streams.clear();
    for (const [nodeId, incarnation] of this.#connections) {
      const process = this.#ports.fleet.find(nodeId);
      if (process?.incarnation !== incarnation) continue;
      this.#report(process, { kind: "disconnected", address: this.#clientId, byGate });
    }
    this.#connections.clear();
  }

  /**
   * Calls `connect` to open a watch on `key`. A `hold-watches` fault defers the call until it ends.
   */
  openWatch(key: Uint8Array, startRevision: () => number, connect: Task): void {
    this.#watchedRange = { key: nameOf(key), rangeEnd: "" };
    this.#startRevision = startRevision;
    if (this.#fault === "hold-watches") this.#heldWatch = connect;
    else connect();
  }

  find(nodeId: number): Endpoint | undefined {
    const process = this.#ports.fleet.find(nodeId);
    if (process === undefined) return undefined;
    return {
      ask: (request, _forwardedBy, callback) => this.#ask(process, request, callback),
      connect: (broken) => this.#connect(process, broken),
      inside: (task) => {
        const { incarnation } = process;
        this.#toNode(() => {
          if (process.incarnation !== incarnation) return;
          process.inside(({ handler }) =>
            task({ handler: { services: this.#servicesOf(process, handler.services) } }),
          );
        });
      },
    };
  }

  #toNode(task: Task): void {
    if (this.#fault === "cut") this.#heldRequests.push(task);
    else task();
  }

  #toClient(task: Task): void {
    if (this.#fault === "cut" || this.#fault === "hold-responses") this.#heldResponses.push(task);
    else task();
  }

  /** Returns a function that passes a response to the client, unless a reset comes first. */
  #responder(): (task: Task) => void {
    const resetCount = this.#resetCount;
    return (task) => (resetCount === this.#resetCount ? this.#toClient(task) : undefined);
  }

  #report(process: VirtualProcess, event: ClientEvent): void {
    process.running?.node.observe({ kind: "client-event", clientId: this.#clientId, event });
  }

  #reportCall(process: VirtualProcess, method: string, code: string | null): void {
    const rejected = code === null ? [] : [{ method, code, count: 1 }];
    this.#report(process, { kind: "calls", durationUs: 0, okCount: 1 - rejected.length, rejected });
  }

  #reportConnection(process: VirtualProcess): void {
    const { nodeId, incarnation } = process;
    if (process.running === null || this.#connections.get(nodeId) === incarnation) return;
    this.#connections.set(nodeId, incarnation);
    const id = this.#clientId;
    const client = { id, host: "", agent: id, pid: 0, command: "" };
    this.#report(process, { kind: "connected", address: id, client });
  }

  #connect(process: VirtualProcess, broken: Task): Task | null {
    if (this.#fault === "refuse") return null;
    const respond = this.#responder();
    const hangUp = process.connect(() => respond(broken));
    if (hangUp === null) return null;
    this.#pending.add(broken);
    this.#toNode(() => this.#reportConnection(process));
    return () => {
      this.#pending.delete(broken);
      hangUp();
    };
  }

  #ask(
    process: VirtualProcess,
    request: NodeRequest,
    callback: (reply: NodeReply | null) => void,
  ): boolean {
    if (this.#fault === "refuse" || process.running === null) return false;
    const { timeline } = this.#ports;
    const deadlineUs = timeline.nowUs() + request.timeoutMs * 1000;
    const respond = this.#responder();
    const broken = (): void => callback(null);
    const end = (reply: NodeReply | null): void =>
      respond(() => {
        this.#pending.delete(broken);
        if (reply !== null) this.#reportReply(process, request, reply);
        callback(reply);
      });
    this.#pending.add(broken);
    this.#toNode(() => {
      // The client has canceled a call that the gate held beyond its deadline.
      if (timeline.nowUs() > deadlineUs) return end(null);
      this.#reportConnection(process);
      if (!process.ask(request, null, end)) end(null);
    });
    return true;
  }

  /** Reports the outcome of a unary call, all of which grant, renew or revoke a lease. */
  #reportReply(process: VirtualProcess, { command, renews }: NodeRequest, reply: NodeReply): void {
    const write = command === null ? null : decodeCommand(command);
    const grant = write !== null && "kind" in write && write.kind === "lease-grant" ? write : null;
    const method = grant ? "LeaseGrant" : write ? "LeaseRevoke" : "LeaseKeepAlive";
    if (reply.outcome !== "ok") {
      return this.#reportCall(process, method, reply.isFinal ? "NOT_FOUND" : "UNAVAILABLE");
    }
    const { response } = reply;
    if (grant !== null) {
      const leaseId = grant.id.toString(16);
      this.#report(process, { kind: "lease-granted", leaseId, ttlSeconds: grant.ttl });
    } else if (response?.kind === "renewed" && renews !== undefined) {
      const leaseId = renews.toString(16);
      this.#report(process, { kind: "lease-renewed", leaseId, ttlSeconds: response.ttl });
      if (response.ttl === 0) return this.#reportCall(process, method, "NOT_FOUND");
    }
    this.#reportCall(process, method, null);
  }

  #servicesOf(process: VirtualProcess, services: StreamServices): StreamServices {
    return {
      watch: (...args) => this.#watch(process, services, ...args),
      closeStream: (stream) => {
        this.#streams.get(stream)?.end();
        this.#streams.delete(stream);
      },
      lock: (...args) => this.#lock(process, services, ...args),
    };
  }

  #watch<Events extends WatchEvents>(
    process: VirtualProcess,
    services: StreamServices,
    sender: WatchSender<Events>,
    lost: Task,
    client: Parameters<StreamServices["watch"]>[2],
  ): WatchStream<Events> {
    const respond = this.#responder();
    this.#streamCount += 1;
    const watch = { streamId: this.#streamCount, watchId: "0" };
    const [range, startRevision] = [this.#watchedRange, this.#startRevision()];
    let isOpen = false;
    const reportEnd = (cause: "closed" | "compacted" | "server", compactRevision = 0): void => {
      const event = { kind: "watch-ended", ...watch, cause, compactRevision, reason: "" } as const;
      if (isOpen) this.#report(process, event);
      isOpen = false;
    };
    const reportNotice = ({ created, revision, compactRevision }: WatchNotice): void => {
      if (created === true) {
        isOpen = true;
        const options = { noPut: false, noDelete: false, requireLeader: true };
        const fields = { ...watch, ...options, range, startRevision, headerRevision: revision };
        this.#report(process, { kind: "watch-created", ...fields });
        this.#reportCall(process, "Watch", null);
      } else if (compactRevision !== undefined && compactRevision > 0n) {
        reportEnd("compacted", Number(compactRevision));
        this.#reportCall(process, "Watch", "COMPACTED");
      }
    };
    const gated: WatchSender<Events> = {
      ...sender,
      send: (notice, onConsumed) =>
        respond(() => {
          reportNotice(notice);
          sender.send(notice, onConsumed);
        }),
      sendEvents: (...args) => {
        const revision = process.running?.kv.stats().revision ?? 0;
        respond(() => {
          this.#report(process, { kind: "watch-sent", ...watch, revision, eventCount: 1 });
          sender.sendEvents(...args);
        });
      },
    };
    const endedByNode = (): void =>
      respond(() => {
        this.#streams.delete(stream);
        reportEnd("server");
        this.#reportCall(process, "Watch", "UNAVAILABLE");
        lost();
      });
    const stream = services.watch(gated, endedByNode, client);
    const end = (): void => {
      services.closeStream(stream);
      reportEnd("closed");
    };
    this.#streams.set(stream, { process, incarnation: process.incarnation, end });
    return stream;
  }

  #lock(
    process: VirtualProcess,
    services: StreamServices,
    ...[name, lease, callback, client]: Parameters<StreamServices["lock"]>
  ): Task {
    const respond = this.#responder();
    const call = {};
    const answer: typeof callback = (result) => {
      this.#streams.delete(call);
      // Acquiring a lock is the only write of a simulated long-lived client.
      const losesResponse = this.#fault === "lose-response" || this.#fault === "lose-txn-response";
      if (losesResponse && result.outcome === "ok") {
        this.setFault(undefined);
        return this.#ports.timeline.soon(() => this.reset());
      }
      respond(() => {
        const code = result.outcome === "ok" ? null : result.isFinal ? "UNKNOWN" : "UNAVAILABLE";
        this.#reportCall(process, "Lock", code);
        callback(result);
      });
    };
    const end = services.lock(name, lease, answer, client);
    this.#streams.set(call, { process, incarnation: process.incarnation, end });
    return () => {
      this.#streams.delete(call);
      end();
    };
  }
}
