/** A simulated watch client. It resumes as the client library does, or exactly as etcd's Go client does. */
import type { WatchCreation } from "@raftarium/kv";
import {
  Watch,
  WatchCreateRequest_FilterType as Filter,
  type WatchResponse,
} from "@raftarium/protocol/etcd";
import {
  CompactedError,
  REQUIRE_LEADER,
  resumeRevision,
  type AttemptError,
} from "@raftarium/client-core";
import type { OpenCall } from "../base/calls.ts";
import type { VirtualClient } from "./virtual-client.ts";

export interface WatchClientPorts {
  readonly client: VirtualClient;
  readonly usesLibrary?: boolean;
  /** Returns the time that the client takes to read one response before it reads the next. */
  readonly readUs?: () => number;
  /**
   * The number of watches on the stream, all with the same range and start. The client follows one
   * of them, and the others compete with it for the stream. Defaults to 1.
   */
  readonly watchCount?: number;
}

/** Receives events, a progress response or a cancellation. Fragments are already joined. */
export type OnWatchResponse = (response: WatchResponse) => void;

export interface WatchClientListener {
  /** Called for each connection, with the first revision that its watch must deliver. */
  created?(firstRevision: number): void;
  readonly onResponse: OnWatchResponse;
  /** Called for each of the other watches on the stream. Returns the listener for that watch. */
  otherCreated?(firstRevision: number): OnWatchResponse;
  /** Called when the node fails or closes the stream. The caller should `connect` to another node. */
  lost(error: AttemptError | null): void;
}

/** The watch id in a response that applies to the whole stream rather than to one watch. */
const NO_WATCH = -1n;

export class WatchClient {
  /** The start revision of the next connection, or 0 to start after the node's current revision. */
  next = 0;
  /** The node of the most recent connection, or 0 before the first one. */
  nodeId = 0;
  readonly #ports: WatchClientPorts;
  readonly #creation: WatchCreation;
  readonly #listener: WatchClientListener;
  /** The id of the watch that the client follows. */
  readonly #watchId: bigint;
  #stream: OpenCall | null = null;

  constructor(ports: WatchClientPorts, creation: WatchCreation, listener: WatchClientListener) {
    this.#ports = ports;
    this.#creation = creation;
    this.#listener = listener;
    this.#watchId = BigInt(Math.floor((ports.watchCount ?? 1) / 2));
  }

  /** Connects to a node, closing the current connection first. */
  connect(nodeId: number): void {
    this.disconnect();
    const { client, readUs, watchCount = 1 } = this.#ports;
    this.nodeId = nodeId;
    this.#stream = client.open(
      nodeId,
      { method: Watch.method.watch, headers: REQUIRE_LEADER },
      {
        response: this.#createReceiver(this.next),
        end: (error) => this.#listener.lost(error),
        // Responses for the other watches take no time to read, so that a slow client still makes progress.
        readUs: ({ watchId }) =>
          watchId === NO_WATCH || watchId === this.#watchId ? (readUs?.() ?? 0) : 0,
      },
    );
    const { noPut, noDelete } = this.#creation;
    const filters = [...(noPut ? [Filter.NOPUT] : []), ...(noDelete ? [Filter.NODELETE] : [])];
    const value = { ...this.#creation, filters, startRevision: BigInt(this.next) };
    for (let count = 0; count < watchCount; count += 1)
      this.#stream.send({ requestUnion: { case: "createRequest", value } });
  }

  /** Requests a progress notification, which the node sends once the stream has caught up. */
  requestProgress(): void {
    this.#stream?.send({ requestUnion: { case: "progressRequest", value: {} } });
  }

  /** Cancels one of the competing watches, unless `watchId` is the followed one. */
  cancelOther(watchId: bigint): void {
    if (watchId !== this.#watchId)
      this.#stream?.send({ requestUnion: { case: "cancelRequest", value: { watchId } } });
  }

  disconnect(): void {
    this.#stream?.cancel();
    this.#stream = null;
  }

  #createReceiver(startRevision: number): OnWatchResponse {
    const listeners = new Map<bigint, OnWatchResponse | undefined>();
    const fragments = new Map<bigint, WatchResponse["events"]>();
    return (received) => {
      const { watchId, created, canceled, fragment, header } = received;
      const events = [...(fragments.get(watchId) ?? []), ...received.events];
      fragments.set(watchId, fragment ? events : []);
      if (fragment) return;
      const response = { ...received, events };
      const firstRevision = startRevision || Number(header!.revision) + 1;
      if (watchId === NO_WATCH) for (const listener of listeners.values()) listener?.(response);
      else if (!created) listeners.get(watchId)?.(response);
      else if (watchId !== this.#watchId)
        listeners.set(watchId, this.#listener.otherCreated?.(firstRevision));
      else {
        this.#advance(response);
        this.#listener.created?.(firstRevision);
        listeners.set(watchId, (next) => {
          this.#advance(next);
          this.#listener.onResponse(next);
        });
      }
      if (canceled) listeners.delete(watchId);
    };
  }

  #advance(response: WatchResponse): void {
    const resume = this.#ports.usesLibrary === true ? resumeRevision : resumeRevisionInGo;
    try {
      this.next = Number(resume(response, BigInt(this.next)));
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      this.next = Number(error.revision);
    }
  }
}

/**
 * etcd's Go client trusts the server, so a progress response sets the resume revision even if it
 * moves backward. A watch without a start revision resumes at the revision of its creation, not
 * after it.
 */
function resumeRevisionInGo(
  { created, canceled, compactRevision, header, events }: WatchResponse,
  next: bigint,
): bigint {
  if (canceled) return compactRevision;
  if (created) return next || header!.revision;
  return (events.at(-1)?.kv?.modRevision ?? header!.revision) + 1n;
}
