/** Types of the shapes that represent clients in the cluster drawing. */
import type { Lane, Point } from "../types.ts";

/**
 * A row of the client list. `y` is the row's vertical center, and the paths of the client's
 * requests start at `x`.
 */
export interface ClientMark extends Point {
  readonly key: string;
  /** The id of the client that the row stands for, or null if the nodes did not identify one. */
  readonly clientId: string | null;
  /** The heading above the client's row, such as "Lock db/leader". May be empty. */
  readonly title: string;
  readonly name: string;
  /** Secondary text after the name, such as the client's programming language. */
  readonly note: string;
  /** The status text below the client's name. May be empty. */
  readonly state: string;
  /** The line below the status that names the client's fault and counts its findings. May be empty. */
  readonly alert: string;
  /** True if a fault keeps every response from the client. */
  readonly isBlocked: boolean;
  /** True if the client has a request in flight or holds a lock. */
  readonly isActive: boolean;
  /** The client's position in a lock's wait queue, or null if the row is not for a lock. */
  readonly lockQueue: LockQueueMark | null;
  /** The drawn paths from the client to the nodes on which it has watches. */
  readonly watches: readonly Lane[];
}

export interface LockQueueMark {
  readonly leaseId: string;
  readonly hasLock: boolean;
  /** The remaining fraction of the lease's TTL, from 0 to 1. */
  readonly remaining: number;
  /** True if another client is ahead in the wait queue. */
  readonly isBehind: boolean;
}

/** The graphical elements of all clients. */
export interface ClientsMark {
  /**
   * The number of clients, shown above the client list or instead of it. Null if the number is not
   * shown.
   */
  readonly title: (Point & { readonly text: string; readonly count: string }) | null;
  readonly rows: readonly ClientMark[];
}

/** A client request on its way to a node and on to the leader, or its response on the way back. */
export interface ClientRequestMark {
  readonly key: string;
  /** The route from the client to the node that received the request. */
  readonly route: Lane;
  /** The center of the route's label, unless the client list names the sender. */
  readonly labelAt?: Point | undefined;
  /**
   * The drawn path from the contacted node to the leader, or null if the request was not forwarded.
   */
  readonly onward: Lane | null;
  /**
   * The request's progress, from 0 to 1, from the client to the contacted node (`out`) and from
   * that node to the leader (`on`).
   */
  readonly out: number;
  readonly on: number;
  /** The progress of the leader's response to the contacted node, if that link has a delay. */
  readonly relayedBack?: number;
  /** The progress of the response from 0 to 1, or null if there is no response yet. */
  readonly back: number | null;
  readonly opacity: number;
  readonly succeeded: boolean;
  /**
   * True if the request only maintains a lease or a lock key, which makes it the client's
   * equivalent of a heartbeat.
   */
  readonly isLeaseMaintenance: boolean;
}

/** A watch event on its way from a node to a client. */
export interface WatchEventMark {
  readonly key: string;
  readonly route: Lane;
  /** The event's progress toward the client, from 0 to 1. */
  readonly back: number;
}

export interface ClientMotion {
  readonly requests: readonly ClientRequestMark[];
  readonly watchEvents: readonly WatchEventMark[];
}
