/**
 * Records what handshakes and acknowledgments have shown about each peer, and decides which processes
 * may connect. A process is classified at each use, because ids can become known after its Hello.
 */
import type { LogIndex, NodeId, RecoveredState, Term } from "@raftarium/raft";
import { hasHost, isSameAddress } from "../addresses/endpoints.ts";
import type { Sender } from "../addresses/types.ts";
import type { Envelope } from "../ports.ts";
import { classifyPeer, isForeign, type ExpectedIds, type PeerClass } from "./peer-class.ts";

type LogPosition = Readonly<{ term: Term; index: LogIndex }>;

/** The fields of a Hello frame that identify a process. */
export interface ProcessHello {
  readonly source: NodeId;
  readonly incarnation: number;
  readonly instance: number;
  readonly sender?: Sender;
  /** The term and the last log index that the process recovered at startup. */
  readonly started?: LogPosition;
}

/** The stream on which a Hello arrived. */
export interface HelloOrigin {
  /** The endpoint at which the peer responded, if this node opened the stream. */
  readonly dialed?: string;
  /** True if the peer opened it while a stream with the same `processKeyOf` is open. */
  readonly isConnected?: boolean;
}

export class PeerTable<Hello extends ProcessHello = ProcessHello> {
  readonly #expectedOf: ((nodeId: NodeId) => ExpectedIds) | undefined;
  readonly #members = new Map<NodeId, Hello>();
  /** The latest process that has dialed this node, by `processKeyOf`. */
  readonly #latest = new Map<string, Hello>();
  /** The latest term in which each peer responded, and the highest index acknowledged in that term. */
  readonly #acknowledged = new Map<NodeId, LogPosition & { readonly sender: Sender }>();

  /** @param expectedOf is omitted by a node without ids, which trusts its peers' addresses */
  constructor(expectedOf?: (nodeId: NodeId) => ExpectedIds) {
    this.#expectedOf = expectedOf;
  }

  classOf(nodeId: NodeId, sender: Sender | undefined): PeerClass {
    return this.#expectedOf ? classifyPeer(this.#expectedOf(nodeId), sender) : "member";
  }

  isForeign({ source, sender }: { source: NodeId; sender?: Sender | undefined }): boolean {
    return isForeign(this.classOf(source, sender));
  }

  /** Returns the Hello that has a member's features and client URLs, if one has arrived. */
  helloOf(nodeId: NodeId): Hello | undefined {
    const hello = this.#members.get(nodeId);
    return hello === undefined || this.isForeign(hello) ? undefined : hello;
  }

  /**
   * Returns the reason for rejecting a process, or null to accept it. A foreign process may connect
   * in order to learn of its exclusion, but it is not recorded.
   */
  admit(hello: Hello, { dialed, isConnected = false }: HelloOrigin = {}): string | null {
    const isInbound = dialed === undefined;
    const reason =
      this.#checkOutdated(hello, dialed) ??
      (isInbound ? this.#checkDuplicate(hello, isConnected) : null);
    if (reason !== null) return `cannot talk to node ${hello.source}: ${reason}`;
    if (this.isForeign(hello)) return null;
    if (isInbound) this.#latest.set(processKeyOf(hello), hello);
    // A copy has the member's ids, so only the process at the dialed address replaces a known Hello.
    if (!isInbound || !this.helloOf(hello.source)) this.#members.set(hello.source, hello);
    return null;
  }

  /** Records the term and index that a message acknowledges. Call this for every received message. */
  observe(envelope: Envelope): void {
    const { source, message, sender } = envelope;
    const isAppendResponse = message.type === "append-entries-response";
    // Ignore pre-vote responses, because a pre-vote is not persisted.
    const isVote = message.type === "request-vote-response" && !message.preVote;
    if (sender === undefined || !(isAppendResponse || isVote) || this.isForeign(envelope)) return;
    const { term } = message;
    const index = isAppendResponse ? message.matchIndex : 0;
    const before = this.#acknowledged.get(source);
    if (before?.sender.directoryId === sender.directoryId) {
      if (term < before.term || (term === before.term && index <= before.index)) return;
    }
    this.#acknowledged.set(source, { sender, term, index });
  }

  /** Rejects a peer that restarted behind its acknowledgments: it could vote twice or deny entries. */
  #checkOutdated({ source, sender, started, instance }: Hello, dialed?: string): string | null {
    const acknowledged = this.#acknowledged.get(source);
    if (started === undefined || acknowledged === undefined) return null;
    const { sender: earlier, term, index } = acknowledged;
    if (earlier.directoryId !== sender?.directoryId || earlier.instance === instance) return null;
    // A copy at another address is another server, which has acknowledged nothing.
    const address = dialed ?? sender.address ?? "";
    if (!hasHost(address) || !isSameAddress(address, earlier.address ?? address)) return null;
    if (started.term > term || (started.term === term && started.index >= index)) return null;
    return (
      `its data directory is an older copy: expected entry ${index} of term ${term}, which it ` +
      `acknowledged, and found entry ${started.index} of term ${started.term}; start it with the ` +
      "directory on which it last ran, or replace the member"
    );
  }

  /** Tells a restart or a reconnect from a second process with the same node id. */
  #checkDuplicate(hello: Hello, isConnected: boolean): string | null {
    const latest = this.#latest.get(processKeyOf(hello));
    if (latest === undefined || this.isForeign(latest)) return null;
    if (hello.incarnation > latest.incarnation && !this.isForeign(hello)) return null;
    // Each data directory counts its own starts.
    const isSameDirectory = hello.sender?.directoryId === latest.sender?.directoryId;
    if (isSameDirectory && hello.incarnation < latest.incarnation) {
      return `expected incarnation ${latest.incarnation} or later, got ${hello.incarnation}; either two nodes have this id, or it lost its data and needs a new id`;
    }
    if (hello.instance === latest.instance || !isConnected) return null;
    return "another process with this id is connected; give each node an id of its own";
  }
}

/**
 * Returns a key that a process shares only with its restarts. An address without a host could also be
 * that of a copy on another host, so such a process shares its key with no other.
 */
export function processKeyOf({ source, sender, instance }: ProcessHello): string {
  const address = sender?.address ?? "";
  return `${source} ${hasHost(address) ? address : instance}`;
}

/** Returns the term and the last log index that a process announces to have started with. */
export function startPositionOf({ hardState, snapshot, entries }: RecoveredState): LogPosition {
  return {
    term: Math.max(hardState.term, snapshot?.term ?? 0),
    index: entries.at(-1)?.index ?? snapshot?.index ?? 0,
  };
}
