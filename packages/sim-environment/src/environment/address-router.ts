/**
 * Routes messages by address once a node has moved or been copied. A request goes to the process at
 * the address that the sender dials. A response goes to the process that it is addressed to.
 */
import { endpointsOf, type Envelope } from "@raftarium/node";
import { isReply } from "@raftarium/observer";
import { instanceOf } from "../base/server-identity.ts";
import type { VirtualProcess } from "./process.ts";

interface Processes {
  readonly processes: readonly VirtualProcess[];
  find(nodeId: number): VirtualProcess | undefined;
}

export class AddressRouter {
  readonly #fleet: Processes;
  /** Maps a member ID and an address to the ID of the server that has run there. */
  readonly #servers = new Map<string, number>();

  constructor(fleet: Processes) {
    this.#fleet = fleet;
  }

  /** True once an address has been allocated. From then on, messages are routed by address. */
  get isActive(): boolean {
    return this.#servers.size > 0;
  }

  allocateAddress(nodeId: number, serverId: number): string {
    const address = `host-${this.#servers.size + 1}:1`;
    this.#servers.set(`${nodeId} ${address}`, serverId);
    return address;
  }

  /** Gives a member, none of whose copies may exist, an address that another member has left. */
  reuseAddress({ nodeId, serverId }: VirtualProcess, address: string): string {
    this.#servers.set(`${nodeId} ${address}`, serverId);
    return address;
  }

  /**
   * Adds what the handshake reveals about a message's source. The receiver of a vote request may be
   * unable to dial the candidate, so it learns only the address that the candidate reports.
   */
  asReceived(envelope: Envelope, source: VirtualProcess): Envelope {
    const { sender, message } = envelope;
    if (!this.isActive || sender === undefined) return envelope;
    const { address } = message.type === "request-vote" ? sender : source;
    // A request names the one endpoint at which its connection was accepted.
    const receiver = isReply(message) ? undefined : this.receiverOf(envelope);
    const targetAddress = sender.targetAddress && (receiver?.address ?? sender.targetAddress);
    const instance = instanceOf(source);
    return { ...envelope, sender: { ...sender, address, targetAddress, instance } };
  }

  /** Returns the server ID to which a member's address belongs. See `ServerIdentity`. */
  serverIdAt(nodeId: number, address: string | undefined): number {
    return this.#servers.get(`${nodeId} ${address}`) ?? nodeId;
  }

  /** Returns the process that receives a message, or undefined if none listens at its address. */
  receiverOf({ target, sender, replyTo, replyToInstance }: Envelope): VirtualProcess | undefined {
    const address = replyTo ?? sender?.targetAddress;
    if (!this.isActive || address === undefined || replyToInstance === undefined)
      return this.listenerAt(target, address);
    return this.#running(target).find((process) => instanceOf(process) === replyToInstance);
  }

  #running(nodeId: number): VirtualProcess[] {
    return this.#fleet.processes.filter(
      (process) => process.nodeId === nodeId && process.running !== null,
    );
  }

  /** Returns the process that a node reaches when it dials a member's address. */
  listenerAt(nodeId: number, address: string | undefined): VirtualProcess | undefined {
    // A node whose log has no address for the target uses the one in its configuration file.
    if (!this.isActive || address === undefined) return this.#fleet.find(nodeId);
    const running = this.#running(nodeId);
    // A dialer tries the endpoints in turn until one accepts the connection.
    return endpointsOf(address).flatMap((endpoint) =>
      running.filter((process) => process.address === endpoint),
    )[0];
  }
}
