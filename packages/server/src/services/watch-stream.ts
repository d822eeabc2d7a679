/** Adapts one gRPC Watch call to the store's `WatchStream`, which decides what is sent. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import {
  WatchStream,
  type KeyRange,
  type WatchNotice,
  type Watches,
  type WatchSender,
} from "@raftarium/kv";
import {
  WatchCreateRequest_FilterType as Filter,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponseSchema,
} from "@raftarium/protocol/etcd";
import type { StatusError, BidiStreamCall } from "@raftarium/grpc";
import { headerToWire } from "@raftarium/protocol/kv";
import type { WatchAnswer, WatchAnswers } from "@raftarium/protocol/kv-steps";
import { clientOf } from "../rpc/client-info.ts";
import { failed } from "../base/errors.ts";
import type { Authenticator } from "../auth/principals.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import type { Writes } from "../rpc/writes.ts";

export type WatchResponseInit = MessageInitShape<typeof WatchResponseSchema>;
export type WatchCall = BidiStreamCall<WatchRequest, WatchResponseInit>;

interface StreamParts {
  readonly headers: ResponseHeaders;
  readonly writes: Pick<Writes, "acknowledged">;
  readonly requests: { readonly authenticator: Authenticator };
}

/** After UNAVAILABLE, clients log in again and resume their watches. A cancellation would be final. */
const LOGIN_REQUIRED = failed(
  Status.UNAVAILABLE,
  "raftarium: this watch stream has no valid login; authenticate and open it again",
);

export class WatchCallStream extends WatchStream<WatchAnswer> {
  readonly #call: WatchCall;
  readonly #authenticator: Authenticator;
  #isClosed = false;

  constructor(
    call: WatchCall,
    watches: Watches,
    encoder: WatchAnswers,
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
    // A watch that starts now must not report a write that this node has already acknowledged.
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
  encoder: WatchAnswers,
): WatchSender<WatchAnswer> {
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
