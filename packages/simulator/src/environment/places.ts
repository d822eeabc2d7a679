/**
 * Which process a message reaches: a request whoever listens where its sender looks for the member, an
 * answer whoever asked. That matters only once a node has moved, or there is a copy of one.
 */
import type { Envelope } from "@raftarium/node";
import { isReply } from "@raftarium/observer";
import type { VirtualProcess } from "./process.ts";

interface Way {
  readonly from: VirtualProcess;
  readonly to: VirtualProcess | undefined;
}

export class Places {
  /** Processes that run with a copy of a member's data directory. */
  readonly copies: VirtualProcess[] = [];
  readonly #ways = new WeakMap<Envelope, Way>();
  /** Who asked each process last, by the id that it said it had. */
  readonly #askers = new WeakMap<VirtualProcess, Map<number, VirtualProcess>>();
  readonly #find: (nodeId: number) => VirtualProcess | undefined;
  #count = 0;

  constructor(find: (nodeId: number) => VirtualProcess | undefined) {
    this.#find = find;
  }

  /** An address that nobody had. From now on addresses matter. */
  next(nodeId: number): string {
    this.#count += 1;
    return `node-${nodeId}.${this.#count}`;
  }

  sending(from: VirtualProcess, envelope: Envelope): void {
    if (this.#count === 0) return;
    const { target, message } = envelope;
    const asker = isReply(message) ? this.#askers.get(from)?.get(target) : undefined;
    this.#ways.set(envelope, { from, to: asker ?? this.#at(target, from) });
  }

  /** undefined: nobody is there. */
  reachedBy(envelope: Envelope): VirtualProcess | undefined {
    const way = this.#ways.get(envelope);
    if (way === undefined) return this.#find(envelope.target);
    const { from, to } = way;
    if (to === undefined || isReply(envelope.message)) return to;
    // A leader would take the copy of a member that is silent for the member, which has moved: so it may,
    // but then the copy is no stranger to the cluster any more.
    if (this.copies.includes(from) && to.isLeader()) return undefined;
    const askers = this.#askers.get(to) ?? new Map<number, VirtualProcess>();
    this.#askers.set(to, askers.set(envelope.source, from));
    return to;
  }

  #at(nodeId: number, from: VirtualProcess): VirtualProcess | undefined {
    const address = from.running?.node.addressOf(nodeId);
    const member = this.#find(nodeId);
    if (address === undefined || member?.address === address) return member;
    return this.copies.find((copy) => copy.nodeId === nodeId && copy.address === address);
  }
}
