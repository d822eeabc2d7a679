/**
 * Implements etcdserverpb.Watch, which multiplexes watches of the store's MVCC history on each
 * stream.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { ServiceHandlers, StatusError, BidiStreamCall } from "@raftarium/grpc";
import {
  WatchStream,
  type KeyRange,
  type WatchNotice,
  type Watches,
  type WatchSender,
} from "@raftarium/kv";
import {
  WatchCreateRequest_FilterType as Filter,
  type Watch,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponseSchema,
} from "@raftarium/protocol/etcd";
import { headerToWire } from "@raftarium/protocol/kv";
import { WatchResponseEncoder, type WatchEventBatch } from "@raftarium/protocol/kv-steps";
import type { Authenticator } from "../auth/principals.ts";
import { failureOf, exclusionErrorOf, failed } from "../base/errors.ts";
import { clientOf } from "../rpc/client-info.ts";
import type { HostedKv, ServiceHost } from "../rpc/host.ts";
import type { Requests } from "../rpc/request.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import type { Writes } from "../rpc/writes.ts";

/** The interval of progress notifications for watches that request them, as in etcd. */
const PROGRESS_INTERVAL_MS = 600_000;
/** The interval at which the node checks whether it was removed or excluded from the cluster. */
const EXCLUSION_CHECK_INTERVAL_MS = 500;

export interface WatchServiceParts {
  readonly hosted: HostedKv;
  readonly host: Pick<ServiceHost, "frozen" | "observing" | "schedulePoll">;
  readonly headers: ResponseHeaders;
  readonly writes: Pick<Writes, "acknowledged">;
  readonly requests: Pick<Requests, "scheduler" | "authenticator">;
}

export class WatchService {
  readonly handlers: ServiceHandlers<typeof Watch>;
  readonly watches: Watches;
  readonly #parts: WatchServiceParts;
  readonly streams = new Set<WatchCallStream>();
  readonly #timers: readonly NodeJS.Timeout[];
  readonly #unfollow: () => void;
  /**
   * The auth store revision at which the watches' permissions were last checked, or 0 if auth is
   * disabled.
   */
  #checkedRevision = 0;

  constructor(parts: WatchServiceParts) {
    this.#parts = parts;
    const { hosted, host, requests } = parts;
    const watches = hosted.machine.watches((steps, isOver) =>
      requests.scheduler.run(steps, isOver, () => undefined),
    );
    this.watches = watches;
    const encoder = new WatchResponseEncoder();
    this.#unfollow = hosted.node.follow(() => {
      this.#checkPermissions();
      watches.advance();
      encoder.forget();
    });
    this.handlers = {
      watch: (call) => {
        const stream = new WatchCallStream(call, watches, encoder, parts);
        // Track sent events from the start, because a client that fails over is sent its missed
        // events immediately.
        if (host.observing()) stream.sent = { count: 0, last: null };
        this.streams.add(stream);
        host.schedulePoll?.();
        call.onClose(() => {
          this.streams.delete(stream);
          stream.close();
        });
      },
    };
    this.#timers = [
      setInterval(() => this.#endIfExcluded(), EXCLUSION_CHECK_INTERVAL_MS).unref(),
      setInterval(() => {
        for (const stream of this.streams) stream.notifyProgress();
      }, PROGRESS_INTERVAL_MS).unref(),
    ];
  }

  /**
   * Ends all streams. Their clients resume at another node from the last revision that they
   * received.
   */
  close(): void {
    this.#unfollow();
    for (const timer of this.#timers) clearInterval(timer);
    this.#end(failureOf("stopped"));
  }

  /** Checks the watches' permissions after an auth change, before any later write is delivered. */
  #checkPermissions(): void {
    const { isEnabled, revision } = this.#parts.hosted.machine.users();
    const checked = isEnabled ? revision : 0;
    if (checked === this.#checkedRevision) return;
    this.#checkedRevision = checked;
    for (const stream of this.streams) stream.checkPermissions();
  }

  #endIfExcluded(): void {
    const { host, hosted } = this.#parts;
    if (this.streams.size === 0 || host.frozen?.() === true) return;
    if (hosted.node.basicStatus().leaderId !== null) return;
    // A removed or excluded node receives no more writes, so its watchers must fail over.
    const removal = exclusionErrorOf(hosted.node);
    if (removal !== null) this.#end(removal);
  }

  #end(reason: StatusError): void {
    for (const stream of this.streams) stream.end(reason);
  }
}

type WatchResponseInit = MessageInitShape<typeof WatchResponseSchema>;
type WatchCall = BidiStreamCall<WatchRequest, WatchResponseInit>;

interface StreamParts {
  readonly headers: ResponseHeaders;
  readonly writes: Pick<Writes, "acknowledged">;
  readonly requests: { readonly authenticator: Authenticator };
}

/**
 * The code is UNAVAILABLE because clients then log in again and resume their watches, whereas
 * cancelling the watches would be final.
 */
const LOGIN_REQUIRED = failed(
  Status.UNAVAILABLE,
  "raftarium: this watch stream has no valid login; authenticate and open it again",
);

/** Adapts one gRPC Watch call to the store's `WatchStream`, which decides what is sent. */
export class WatchCallStream extends WatchStream<WatchEventBatch> {
  readonly #call: WatchCall;
  readonly #authenticator: Authenticator;
  #isClosed = false;

  constructor(
    call: WatchCall,
    watches: Watches,
    encoder: WatchResponseEncoder,
    { headers, writes, requests: { authenticator } }: StreamParts,
  ) {
    const sender = {
      ...senderTo(call, headers, encoder),
      refusal: (range: KeyRange) =>
        authenticator.authorize(call, { kind: "range", ...range })?.details ?? null,
    };
    super(watches, sender, clientOf(call));
    this.#call = call;
    this.#authenticator = authenticator;
    // Wait until acknowledged writes are applied, because a watch that starts now must not report a
    // write that this node has already acknowledged.
    call.onRequest((request) => writes.acknowledged.whenApplied(() => this.#handle(request)));
  }

  #handle({ requestUnion: { case: kind, value } }: WatchRequest): void {
    if (this.#isClosed) return;
    if (kind === "createRequest") this.#createFromWire(value);
    else if (kind === "cancelRequest") this.cancel(value.watchId);
    else if (kind === "progressRequest") this.requestProgress();
  }

  override close(): void {
    this.#isClosed = true;
    super.close();
  }

  /** Applies a change of users, roles or the auth status to the open watches. */
  checkPermissions(): void {
    const authenticator = this.#authenticator;
    const principal = authenticator.principalOfOpenWatches(this.#call);
    if (principal === null) return this.end(LOGIN_REQUIRED);
    this.cancelDenied(
      (range) =>
        authenticator.authorizePrincipal(principal, { kind: "range", ...range })?.details ?? null,
    );
  }

  #createFromWire(request: WatchCreateRequest): void {
    const unknown = request.filters.find(
      (filter) => !Object.values<number>(Filter).includes(filter),
    );
    if (unknown === undefined) return this.create(creationFromWire(request));
    const cancelReason = `raftarium: expected the filter NOPUT or NODELETE, got ${unknown}`;
    const { revision } = this.watches;
    this.send({ revision, watchId: -1n, created: true, canceled: true, cancelReason });
  }

  end(reason: StatusError): void {
    this.close();
    this.#call.end(reason);
  }
}

function senderTo(
  call: WatchCall,
  headers: ResponseHeaders,
  encoder: WatchResponseEncoder,
): WatchSender<WatchEventBatch> {
  return {
    begin: (withPrevious) => encoder.begin(withPrevious),
    send({ revision, ...fields }: WatchNotice, taken) {
      call.write({ header: headerToWire(revision, headers.now()), ...fields }, taken);
    },
    sendEvents(watchId, events, isPart, taken) {
      const response = encoder.finish(events, watchId, headers.now(), isPart);
      call.write(response as unknown as WatchResponseInit, taken);
    },
  };
}

function creationFromWire({ filters, startRevision, ...creation }: WatchCreateRequest) {
  return {
    ...creation,
    startRevision: Number(startRevision),
    noPut: filters.includes(Filter.NOPUT),
    noDelete: filters.includes(Filter.NODELETE),
  };
}
