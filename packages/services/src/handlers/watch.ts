/**
 * Implements etcdserverpb.Watch, which multiplexes watches of the store's MVCC history on each
 * stream.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Status, encodeMessage, statusName } from "@raftarium/protocol/rpc";
import type { ServiceHandlers, RpcError, BidiStreamCall } from "@raftarium/protocol/rpc";
import {
  type KeyRange,
  type Steps,
  type WatchNotice,
  Watches,
  type WatchSender,
  WatchStream,
} from "@raftarium/kv";
import {
  WatchCreateRequest_FilterType as Filter,
  type Watch,
  type WatchCreateRequest,
  type WatchRequest,
  WatchResponseSchema,
} from "@raftarium/protocol/etcd";
import { headerToWire } from "@raftarium/protocol/kv";
import { WatchResponseEncoder, type WatchEventBatch } from "@raftarium/protocol/watch-codec";
import { failureOf, exclusionErrorOf, failed, goStatusName } from "../base/errors.ts";
import { clientOf } from "../request-path/client-info.ts";
import type { HostedKv, ServiceHost } from "../request-path/host.ts";
import type { RpcTracker } from "../request-path/request.ts";
import type { ResponseHeaders } from "../request-path/response-headers.ts";
import type { StaleNodeCheck } from "../request-path/stale-node.ts";
import type { StreamAccount, StreamBudget } from "../request-path/stream-budget.ts";
import { WatchMemory } from "../request-path/watch-memory.ts";
import type { WritePath } from "../request-path/writes.ts";
import type { Cancel } from "@raftarium/client-core";

/** The approximate memory of a stream without watches. */
const STREAM_BYTES = 8 * 1024;
/** The interval at which the node checks whether it was removed or excluded from the cluster. */
const EXCLUSION_CHECK_INTERVAL_MS = 500;
export interface WatchServiceParts {
  readonly hosted: HostedKv;
  readonly host: ServiceHost;
  readonly headers: ResponseHeaders;
  readonly writes: Pick<WritePath, "acknowledged">;
  readonly requests: Pick<RpcTracker, "scheduler" | "authenticator" | "guard">;
  readonly streamBudget: StreamBudget;
  readonly staleNode: StaleNodeCheck;
}

export class WatchService {
  readonly handlers: ServiceHandlers<typeof Watch>;
  readonly watches: Watches;
  readonly #parts: WatchServiceParts;
  readonly #calls = new Map<WatchStream<WatchEventBatch>, WatchCallAdapter>();
  readonly streams: Iterable<WatchStream<WatchEventBatch>> = {
    [Symbol.iterator]: () => this.#calls.keys(),
  };
  readonly #timers: readonly Cancel[];
  readonly #unfollow: () => void;
  #isNotifying = false;

  constructor(parts: WatchServiceParts) {
    this.#parts = parts;
    const { hosted, host, requests } = parts;
    const watches = new Watches(hosted.machine.store, (steps) =>
      requests.scheduler.run(steps, never, ignore),
    );
    this.watches = watches;
    const memory = new WatchMemory(host.watchSettings);
    const streamParts = { ...parts, watches, memory, encoder: new WatchResponseEncoder() };
    requests.guard.onChange(() => {
      for (const call of this.#calls.values()) call.checkPermissions();
    });
    this.#unfollow = hosted.node.follow(() => watches.advance());
    this.handlers = {
      watch: (call) => {
        const { peer } = call.caller;
        const refusal = memory.reserve(peer, STREAM_BYTES);
        if (refusal !== null) throw failed(Status.RESOURCE_EXHAUSTED, refusal);
        const adapter = new WatchCallAdapter(call, streamParts);
        const { stream } = adapter;
        // Track sent events from the start, because a client that fails over is sent its missed
        // events immediately.
        if (host.observing()) stream.sent = { count: 0, last: null };
        this.#calls.set(stream, adapter);
        host.schedulePoll?.();
        call.onClose(parts.staleNode.track(call, (error) => adapter.end(error)));
        call.onClose(() => {
          this.#calls.delete(stream);
          stream.close();
          memory.release(peer, STREAM_BYTES);
        });
      },
    };
    this.#timers = [
      host.loop.every(EXCLUSION_CHECK_INTERVAL_MS, () => this.#endIfExcluded()),
      host.loop.every(host.watchSettings.progressIntervalMs, () =>
        watches.run(this.#notifyProgress()),
      ),
    ];
  }

  /**
   * Ends all streams. Their clients resume at another node from the last revision that they
   * received.
   */
  close(): void {
    this.#unfollow();
    for (const cancel of this.#timers) cancel();
    this.#end(failureOf("stopped"));
  }

  *#notifyProgress(): Steps<void> {
    if (this.#isNotifying) return;
    this.#isNotifying = true;
    for (const stream of this.streams) {
      stream.notifyProgress();
      yield;
    }
    this.#isNotifying = false;
  }

  #endIfExcluded(): void {
    const { host, hosted } = this.#parts;
    if (this.#calls.size === 0 || host.frozen?.() === true) return;
    if (hosted.node.basicStatus().leaderId !== null) return;
    // A removed or excluded node receives no more writes, so its watchers must fail over.
    const removal = exclusionErrorOf(hosted.node);
    if (removal !== null) this.#end(removal);
  }

  #end(reason: RpcError): void {
    for (const call of this.#calls.values()) call.end(reason);
  }
}

/**
 * The methods through which the Watch service tells the client gate about each response, so that
 * the gate need not decode it.
 */
export interface WatchTap {
  tapNotice(notice: WatchNotice): void;
  tapEvents(watchId: bigint, revision: number, count: number, isFragment: boolean): void;
}

type WatchResponseInit = MessageInitShape<typeof WatchResponseSchema>;
type WatchCall = BidiStreamCall<WatchRequest, WatchResponseInit> & Partial<WatchTap>;

interface StreamParts extends WatchServiceParts {
  readonly watches: Watches;
  readonly memory: WatchMemory;
  readonly encoder: WatchResponseEncoder;
}

const never = (): boolean => false;
const ignore = (): void => undefined;

/**
 * The code is UNAVAILABLE because clients then log in again and resume their watches, whereas
 * canceling the watches would be final.
 */
const LOGIN_REQUIRED = failed(
  Status.UNAVAILABLE,
  "raftarium: this watch stream has no valid login; authenticate and open it again",
);

/** With the status OK, jetcd would call a closed watcher's `onCompleted` a second time. */
const ALL_CANCELED = failed(Status.CANCELLED, "etcdserver: watch canceled");

/** Adapts one gRPC Watch call to the store's `WatchStream`, which decides what is sent. */
class WatchCallAdapter {
  readonly stream: WatchStream<WatchEventBatch>;
  readonly #call: WatchCall;
  readonly #parts: StreamParts;
  readonly #account: StreamAccount;
  /** True while requests are paused until the client reads its responses. */
  #awaitsRead = false;
  #wasLastRequestCancel = false;

  constructor(call: WatchCall, parts: StreamParts) {
    const account = parts.streamBudget.open(call);
    const sender = senderTo(call, account, parts, () => this.#onRead());
    this.stream = new WatchStream(parts.watches, sender, clientOf(call));
    this.stream.setPaused(parts.requests.guard.mustWait(call));
    this.#call = call;
    this.#parts = parts;
    this.#account = account;
    // Requests are taken one at a time and in the scheduler's time budget. HTTP/2 flow control holds
    // back the rest.
    call.onRequest((request) => {
      this.#wasLastRequestCancel = request.requestUnion.case === "cancelRequest";
      call.pause();
      // Wait until acknowledged writes are applied, because a watch that starts now must not report
      // a write that this node has already acknowledged.
      parts.writes.acknowledged.whenApplied(() => parts.watches.run(this.#handle(request)));
    });
    // jetcd closes a watcher in this way, and the stream would count against its connection forever.
    // Other empty streams stay open, because jetcd would take their end for a failure of the watcher.
    call.onRequestsEnd(() => {
      if (this.#wasLastRequestCancel && this.stream.size === 0) this.end(ALL_CANCELED);
    });
  }

  // oxlint-disable-next-line require-yield -- the scheduler runs this as a single step
  *#handle({ requestUnion: { case: kind, value } }: WatchRequest): Steps<void> {
    if (this.stream.isClosed) return;
    const { unreadCount } = this.#account;
    if (kind === "createRequest") this.stream.create(creationFromWire(value));
    else if (kind === "cancelRequest") this.stream.cancel(value.watchId);
    else if (kind === "progressRequest") this.stream.requestProgress();
    // Unlike events, responses to requests cannot be dropped and built again, so stop reading
    // requests instead.
    this.#awaitsRead = this.#account.unreadCount > unreadCount && this.#account.isBackedUp;
    if (!this.#awaitsRead) this.#call.resume();
  }

  #onRead(): void {
    if (!this.#awaitsRead || this.#account.isBackedUp) return;
    this.#awaitsRead = false;
    this.#call.resume();
  }

  /** Applies a change of users, roles or the auth status to the open watches. */
  checkPermissions(): void {
    const { authenticator, guard } = this.#parts.requests;
    const principal = authenticator.principalOfOpenStream(this.#call);
    if (principal === null) return this.end(LOGIN_REQUIRED);
    this.stream.cancelDenied(
      (range) =>
        authenticator.authorizePrincipal(principal, { kind: "range", ...range })?.details ?? null,
    );
    this.stream.setPaused(guard.mustWait(this.#call));
  }

  end(reason: RpcError): void {
    this.stream.close();
    this.#call.end(reason);
  }
}

/** @param onRead is called whenever the client has read a response */
function senderTo(
  call: WatchCall,
  account: StreamAccount,
  { headers, encoder, memory, requests }: StreamParts,
  onRead: () => void,
): WatchSender<WatchEventBatch> {
  const { peer } = call.caller;
  const write = (response: Parameters<StreamAccount["write"]>[0], onConsumed: () => void): void =>
    account.write(response, () => {
      onConsumed();
      onRead();
    });
  return {
    budget: {
      admit: (bytes, retry) => account.admit(bytes, retry),
      reserve: (bytes) => memory.reserve(peer, bytes),
      release: (bytes) => memory.release(peer, bytes),
    },
    refusal(range: KeyRange) {
      const error = requests.authenticator.authorize(call, { kind: "range", ...range });
      if (error === null) return null;
      // etcd sends the text of a Go gRPC error, and some clients compare all of it.
      return `rpc error: code = ${goStatusName(statusName(error.code))} desc = ${error.details}`;
    },
    begin: (withPrevious) => encoder.begin(withPrevious),
    send(notice: WatchNotice, onConsumed) {
      call.tapNotice?.(notice);
      const { revision, ...fields } = notice;
      const response = { header: headerToWire(revision, headers.now()), ...fields };
      write(encodeMessage(WatchResponseSchema, response), onConsumed);
    },
    sendEvents(watchId, events, isFragment, onConsumed) {
      call.tapEvents?.(watchId, events.revision, events.count, isFragment);
      write(encoder.finish(events, watchId, headers.now(), isFragment), onConsumed);
    },
  };
}

/** Converts a request from its wire form. As in etcd, an unknown filter is ignored. */
function creationFromWire({ filters, startRevision, ...creation }: WatchCreateRequest) {
  return {
    ...creation,
    startRevision: Number(startRevision),
    noPut: filters.includes(Filter.NOPUT),
    noDelete: filters.includes(Filter.NODELETE),
  };
}
