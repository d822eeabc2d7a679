/** A simulated watch client that reconnects to other nodes and resumes exactly as etcd's Go client does. */
import type {
  KvEvent,
  WatchCreation,
  WatchEvents,
  WatchNotice,
  WatchStream,
  WatchSender,
} from "@raftarium/kv";
import { clientIdentityOf } from "../environment/requests.ts";
import type { Endpoints, StreamServices } from "./endpoints.ts";
import type { Timeline } from "../base/timeline.ts";

export interface WatchClientPorts {
  readonly timeline: Timeline;
  readonly fleet: Endpoints;
  /** Returns the latency of a response to the client. Responses stay in order. */
  readonly linkUs: () => number;
  /** Returns the time that the client takes to read one response before it reads the next. */
  readonly readUs: () => number;
  /**
   * Size of each event for flow control, excluding its value. The node stops sending while too many bytes are unread.
   */
  readonly eventBytes: number;
  /**
   * The number of watches on the stream, all with the same range and start. The client follows one
   * of them, and the others compete with it for the stream. Defaults to 1.
   */
  readonly watchCount?: number;
  /** Returns true if the node's memory budget should refuse a response for a while. */
  readonly isOverBudget?: () => boolean;
  /** Optional client name, shown in the web UI. */
  readonly name?: string;
}

export interface WatchClientListener {
  /** Called for each connection, with the first revision that its watch must deliver. */
  created(firstRevision: number): void;
  /** Called for a progress response or a cancellation. */
  onNotice(notice: WatchNotice): void;
  onEvents(events: readonly KvEvent[]): void;
  /** Called for each of the other watches on the stream. Returns the listener for that watch. */
  otherCreated?(firstRevision: number): Pick<WatchClientListener, "onNotice" | "onEvents">;
  /**
   * Called when the node fails or closes the stream. The caller should `connect` to another node.
   */
  lost(): void;
}

/** The watch id in a response that applies to the whole stream rather than to one watch. */
const NO_WATCH = -1n;

class EventBatch implements WatchEvents {
  readonly events: KvEvent[] = [];
  readonly #eventBytes: number;

  constructor(eventBytes: number) {
    this.#eventBytes = eventBytes;
  }

  get length(): number {
    return this.events.reduce((sum, { kv }) => sum + this.#eventBytes + (kv?.value.length ?? 0), 0);
  }

  add(event: KvEvent): void {
    this.events.push(event);
  }
}

interface Connection {
  isOver: boolean;
  /** True once the followed watch is canceled. Progress of the stream then no longer applies to it. */
  isCanceled: boolean;
  /** The time at which the client will have read all responses sent so far. */
  readUs: number;
  stream: WatchStream<EventBatch> | null;
  /** The start revision that the watches were created with. */
  startRevision: number;
  readonly others: Map<bigint, Pick<WatchClientListener, "onNotice" | "onEvents">>;
  hangUp: () => void;
}

export class WatchClient {
  /** The start revision of the next connection, or 0 to start after the node's current revision. */
  next = 0;
  /** The node of the most recent connection, or 0 before the first one. */
  nodeId = 0;
  readonly #ports: WatchClientPorts;
  readonly #creation: WatchCreation;
  readonly #listener: WatchClientListener;
  #connection: Connection | null = null;

  constructor(ports: WatchClientPorts, creation: WatchCreation, listener: WatchClientListener) {
    this.#ports = ports;
    this.#creation = creation;
    this.#listener = listener;
  }

  /** Connects to a node, closing the current connection first. */
  connect(nodeId: number): void {
    this.disconnect();
    const { timeline, fleet, linkUs, name } = this.#ports;
    const connection: Connection = {
      isOver: false,
      isCanceled: false,
      readUs: 0,
      stream: null,
      startRevision: 0,
      others: new Map(),
      hangUp: () => undefined,
    };
    this.#connection = connection;
    this.nodeId = nodeId;
    const lost = (): void => this.#deliver(connection, NO_WATCH, () => this.#lost(connection));
    timeline.after(linkUs(), () => {
      const process = fleet.find(nodeId);
      const hangUp = process?.connect(lost) ?? null;
      if (hangUp === null) return lost();
      connection.hangUp = hangUp;
      process?.inside(({ handler }) => {
        if (connection.isOver) return;
        const stream = handler.services.watch(
          this.#senderTo(connection),
          lost,
          clientIdentityOf(name),
        );
        connection.stream = stream;
        connection.startRevision = this.next;
        for (let count = 0; count < (this.#ports.watchCount ?? 1); count += 1) {
          stream.create({ ...this.#creation, startRevision: this.next });
        }
      });
    });
  }

  /** Requests a progress notification, which the node sends once the stream has caught up. */
  requestProgress(): void {
    const { stream = null } = this.#connection ?? {};
    if (stream !== null) this.#inside(() => stream.requestProgress());
  }

  /** Makes the node send the periodic progress notifications that its watches have asked for. */
  triggerPeriodicProgress(): void {
    const { stream = null } = this.#connection ?? {};
    if (stream !== null) this.#inside(() => stream.notifyProgress());
  }

  disconnect(): void {
    const connection = this.#connection;
    this.#connection = null;
    if (connection === null) return;
    connection.isOver = true;
    connection.hangUp();
    const { stream } = connection;
    if (stream === null) return;
    this.#inside((services) => services.closeStream(stream));
  }

  #inside(task: (services: StreamServices) => void): void {
    this.#ports.fleet.find(this.nodeId)?.inside(({ handler }) => task(handler.services));
  }

  #lost(connection: Connection): void {
    connection.isOver = true;
    connection.hangUp();
    this.#connection = null;
    this.#listener.lost();
  }

  /**
   * Updates the revision at which the watch resumes, in the same way as etcd's Go client. That
   * client trusts the server, so a progress response sets the resume revision even if it moves
   * backward. A watch without a start revision resumes at the revision of its creation, not after
   * it.
   */
  #updateResumeRevision({ created, canceled, compactRevision = 0n, revision }: WatchNotice): void {
    if (canceled === true) this.next = Number(compactRevision);
    else if (created !== true) this.next = revision + 1;
    else if (this.next === 0) this.next = revision;
  }

  /** The id of the watch that the client follows. */
  get #watchId(): bigint {
    return BigInt(Math.floor((this.#ports.watchCount ?? 1) / 2));
  }

  #senderTo(connection: Connection): WatchSender<EventBatch> {
    const { timeline, linkUs, isOverBudget } = this.#ports;
    return {
      budget: {
        admit: (_bytes, retry) => {
          if (isOverBudget?.() !== true) return true;
          timeline.after(linkUs(), () => this.#acknowledgeRead(connection, retry));
          return false;
        },
        reserve: () => null,
        release: () => undefined,
      },
      begin: () => new EventBatch(this.#ports.eventBytes),
      send: (notice, taken) =>
        this.#deliver(connection, notice.watchId, () => {
          this.#receiveNotice(connection, notice);
          this.#acknowledgeRead(connection, taken);
        }),
      sendEvents: (watchId, { events }, _isPart, taken) =>
        this.#deliver(connection, watchId, () => {
          if (watchId === this.#watchId) {
            this.next = events.at(-1)!.revision + 1;
            this.#listener.onEvents(events);
          } else connection.others.get(watchId)?.onEvents(events);
          this.#acknowledgeRead(connection, taken);
        }),
    };
  }

  #receiveNotice(connection: Connection, notice: WatchNotice): void {
    const { others, startRevision } = connection;
    const { watchId, created = false, canceled = false, revision } = notice;
    const firstRevision = startRevision || revision + 1;
    if (watchId === this.#watchId || watchId === NO_WATCH) {
      if (watchId === NO_WATCH) for (const other of others.values()) other.onNotice(notice);
      if (connection.isCanceled) return;
      connection.isCanceled = canceled;
      this.#updateResumeRevision(notice);
      if (created) this.#listener.created(firstRevision);
      else this.#listener.onNotice(notice);
    } else if (created) {
      const other = this.#listener.otherCreated?.(firstRevision);
      if (other !== undefined) others.set(watchId, other);
    } else {
      others.get(watchId)?.onNotice(notice);
      if (canceled) others.delete(watchId);
    }
  }

  /** Tells the node that the client has read a response, which releases backpressure. */
  #acknowledgeRead(connection: Connection, taken: () => void): void {
    if (connection.isOver) return;
    this.#inside(() => {
      if (!connection.isOver) taken();
    });
  }

  #deliver(connection: Connection, watchId: bigint, task: () => void): void {
    const { timeline, linkUs, readUs } = this.#ports;
    const nowUs = timeline.nowUs();
    // Responses for the other watches take no time to read, so that a slow client still makes progress.
    const isOther = watchId !== NO_WATCH && watchId !== this.#watchId;
    connection.readUs = Math.max(connection.readUs, nowUs + linkUs()) + (isOther ? 0 : readUs());
    timeline.after(connection.readUs - nowUs, () => {
      if (!connection.isOver) task();
    });
  }
}
