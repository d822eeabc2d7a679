/** Turns a client's streaming calls into events, and holds its requests to create a watch. */
import { fromBinary, type DescMethod } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { status as Status } from "@grpc/grpc-js";
import { encodeResponse, type BidiStreamCall, type Caller, type RpcError } from "@raftarium/grpc";
import type { WatchNotice } from "@raftarium/kv";
import type { ClientEventOf } from "@raftarium/observer";
import {
  KV,
  Lease,
  Watch,
  WatchCreateRequest_FilterType as Filter,
  type RangeRequest,
  type WatchCreateRequest,
  type WatchRequest,
} from "@raftarium/protocol/etcd";
import type { WatchTap } from "@raftarium/services";
import { statusName } from "@raftarium/protocol/rpc";
import type { ClientConnection } from "./connection.ts";
import type { ClientReporter } from "./reporter.ts";
import { fitsEventKeyLimits, keySpanOf } from "./key-spans.ts";
import { emptyRangeSummary, reportRead, summarizeEncodedRange } from "./reads.ts";

type Stream = BidiStreamCall<unknown, unknown>;

interface StreamContext {
  readonly method: DescMethod;
  readonly connection: ClientConnection;
  readonly reporter: ClientReporter;
  /** A number that no other stream of this node has. */
  readonly streamId: number;
}

/** Returns the name of an error's status, or null if there is no error. */
export function statusNameOf(error: RpcError | null | undefined): string | null {
  return error === null || error === undefined ? null : statusName(error.code);
}

/** Wraps a streaming call so that it reports events. The handler serves the returned call. */
export function withStreamReporting(call: BidiStreamCall, context: StreamContext): Stream {
  const { method } = context;
  if (method === Watch.method.watch) return new TappedWatch(call, context);
  if (method === Lease.method.leaseKeepAlive) return new TappedKeepAlive(call, context);
  if (method === KV.method.rangeStream) return new TappedRangeStream(call, context);
  return new TappedStream(call, context);
}

/** Passes everything on to the transport's call, and counts the call if it fails. */
class TappedStream implements Stream {
  readonly request: undefined;
  readonly caller: Caller;
  readonly deadlineMs: number;
  readonly sharesChunks: boolean;
  readonly abort?: () => void;
  protected readonly call: Stream;
  protected readonly context: StreamContext;
  protected hasEnded = false;

  constructor(call: Stream, context: StreamContext) {
    this.call = call;
    this.context = context;
    ({ request: this.request, caller: this.caller, deadlineMs: this.deadlineMs } = call);
    this.sharesChunks = call.sharesChunks === true;
    if (call.abort !== undefined) this.abort = () => call.abort?.();
  }

  get cancelled(): boolean {
    return this.call.cancelled;
  }

  write(response: unknown, onSent?: () => void): boolean {
    return this.call.write(response, onSent);
  }

  end(error?: RpcError): void {
    if (!this.hasEnded && !this.cancelled) this.onEnd(error);
    this.hasEnded = true;
    this.call.end(error);
  }

  protected onEnd(error: RpcError | undefined): void {
    const { method, reporter } = this.context;
    // The requests of a bidirectional stream were counted one by one.
    if (error === undefined && method.methodKind === "bidi_streaming") return;
    reporter.count(method.name, statusNameOf(error));
  }

  onRequest(listener: (request: unknown) => void): void {
    const { method, reporter } = this.context;
    this.call.onRequest((request) => {
      reporter.attempt(method.name);
      listener(request);
    });
  }

  onRequestsEnd(listener: () => void): void {
    this.call.onRequestsEnd(listener);
  }

  onDrain(listener: () => void): void {
    this.call.onDrain(listener);
  }

  onClose(listener: () => void): () => void {
    return this.call.onClose(listener);
  }

  pause(): void {
    this.call.pause();
  }

  resume(): void {
    this.call.resume();
  }
}

class TappedKeepAlive extends TappedStream {
  override write(response: unknown, onSent?: () => void): boolean {
    const { method, connection, reporter } = this.context;
    const { output } = Lease.method.leaseKeepAlive;
    const { ID, TTL } = fromBinary(output, encodeResponse(output, response as never));
    const ttlSeconds = Math.max(0, Number(TTL));
    reporter.count(method.name, ttlSeconds === 0 ? Status[Status.NOT_FOUND] : null);
    connection.whenDelivered(() => {
      if (!reporter.admits("lease")) return;
      reporter.report({ kind: "lease-renewed", leaseId: ID.toString(16), ttlSeconds });
    });
    return super.write(response, onSent);
  }
}

class TappedRangeStream extends TappedStream {
  readonly #summary = emptyRangeSummary();

  override write(response: unknown, onSent?: () => void): boolean {
    // The only field of the message is a part of a RangeResponse.
    const reader = new BinaryReader(encodeResponse(this.context.method.output, response as never));
    while (reader.pos < reader.len) {
      reader.tag();
      summarizeEncodedRange(reader.bytes(), this.request as unknown as RangeRequest, this.#summary);
    }
    return super.write(response, onSent);
  }

  protected override onEnd(error: RpcError | undefined): void {
    super.onEnd(error);
    if (error !== undefined) return;
    reportRead(this.context, this.request as unknown as RangeRequest, this.#summary);
  }
}

/** A watch whose creation was reported. */
interface ReportedWatch {
  revision: number;
  /** The number of events that were sent but are not reported yet. */
  eventCount: number;
  readonly flush: () => void;
}

type Ending = Pick<ClientEventOf<"watch-ended">, "cause" | "compactRevision" | "reason">;

class TappedWatch extends TappedStream implements WatchTap {
  readonly #watches = new Map<bigint, ReportedWatch>();
  /** The handler takes one request at a time, so a confirmation belongs to the latest creation. */
  #creation: WatchCreateRequest | null = null;
  /** The number of events in the fragments of a revision that is not complete yet. */
  #fragmentEventCount = 0;
  #stopHolding: (() => void) | null = null;

  constructor(call: Stream, context: StreamContext) {
    super(call, context);
    const { connection } = context;
    call.onClose(() => {
      this.#stopHolding?.();
      connection.whenSettled(() => {
        const reason = connection.wasReset
          ? "reset"
          : connection.isClosed
            ? "connection"
            : "stream";
        this.#endAll({ cause: "closed", compactRevision: 0, reason });
      });
    });
  }

  override onRequest(listener: (request: unknown) => void): void {
    const { connection, reporter } = this.context;
    const isHeld = (): boolean => connection.fault === "hold-watches" || connection.fault === "cut";
    super.onRequest((request) => {
      const { requestUnion } = request as WatchRequest;
      if (requestUnion.case !== "createRequest") return listener(request);
      const creation = requestUnion.value;
      const deliver = (): void => {
        this.#stopHolding = isHeld() ? connection.onFaultChange(deliver) : null;
        if (this.#stopHolding !== null) return this.pause();
        this.#creation = creation;
        listener(request);
      };
      const range = keySpanOf(creation);
      if (
        connection.fault === "hold-watches" &&
        fitsEventKeyLimits([range]) &&
        reporter.admits("watch")
      ) {
        reporter.report({ kind: "watch-held", range, startRevision: startRevisionOf(creation) });
      }
      deliver();
    });
  }

  tapNotice(notice: WatchNotice): void {
    const { watchId, revision, created, canceled, cancelReason = "", compactRevision } = notice;
    const { method, connection, reporter } = this.context;
    if (this.hasEnded || this.cancelled) return;
    if (created === true) {
      const creation = this.#creation;
      reporter.count(method.name, canceled === true ? "REFUSED" : null);
      if (canceled === true || creation === null) return;
      connection.whenDelivered(() => this.#reportCreation(watchId, revision, creation));
    } else if (canceled === true) {
      const isCompacted = compactRevision !== undefined;
      if (isCompacted) reporter.count(method.name, "COMPACTED");
      const cause = isCompacted ? "compacted" : cancelReason === "" ? "client" : "server";
      const ending = { cause, compactRevision: Number(compactRevision ?? 0n) } as const;
      connection.whenDelivered(() => this.#end(watchId, { ...ending, reason: cancelReason }));
    } else {
      connection.whenDelivered(() => {
        // A progress response that belongs to no single watch covers all of them.
        const ids = watchId < 0n && !this.#watches.has(watchId) ? this.#watches.keys() : [watchId];
        for (const id of ids) this.#advance(id, revision, 0);
      });
    }
  }

  tapEvents(watchId: bigint, revision: number, count: number, isFragment: boolean): void {
    if (this.hasEnded || this.cancelled) return;
    const eventCount = this.#fragmentEventCount + count;
    this.#fragmentEventCount = isFragment ? eventCount : 0;
    if (isFragment) return;
    this.context.connection.whenDelivered(() => this.#advance(watchId, revision, eventCount));
  }

  protected override onEnd(error: RpcError | undefined): void {
    // CANCELLED only confirms that the client has closed its last watch, so it is not a rejection.
    if (error?.code !== Status.CANCELLED) super.onEnd(error);
    const ending = { cause: "server", compactRevision: 0, reason: error?.details ?? "" } as const;
    this.context.connection.whenDelivered(() => this.#endAll(ending));
  }

  #refOf(watchId: bigint): { streamId: number; watchId: string } {
    return { streamId: this.context.streamId, watchId: String(watchId) };
  }

  #reportCreation(watchId: bigint, headerRevision: number, creation: WatchCreateRequest): void {
    const { reporter } = this.context;
    const range = keySpanOf(creation);
    if (!fitsEventKeyLimits([range])) return reporter.omit("watch");
    if (!reporter.admits("watch")) return;
    const ref = this.#refOf(watchId);
    const flush = (): void => {
      const { revision, eventCount } = watch;
      watch.eventCount = 0;
      reporter.report({ kind: "watch-sent", ...ref, revision, eventCount });
    };
    const watch = { revision: 0, eventCount: 0, flush };
    this.#watches.set(watchId, watch);
    reporter.report({
      kind: "watch-created",
      ...ref,
      range,
      startRevision: startRevisionOf(creation),
      headerRevision,
      noPut: creation.filters.includes(Filter.NOPUT),
      noDelete: creation.filters.includes(Filter.NODELETE),
      requireLeader: this.caller.header("hasleader") === "true",
    });
  }

  #advance(watchId: bigint, revision: number, eventCount: number): void {
    const watch = this.#watches.get(watchId);
    if (watch === undefined || (eventCount === 0 && revision <= watch.revision)) return;
    watch.revision = revision;
    watch.eventCount += eventCount;
    this.context.reporter.update(watch.flush);
  }

  #end(watchId: bigint, ending: Ending): void {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) return;
    this.#watches.delete(watchId);
    this.context.reporter.settle(watch.flush);
    this.context.reporter.report({ kind: "watch-ended", ...this.#refOf(watchId), ...ending });
  }

  #endAll(ending: Ending): void {
    for (const watchId of this.#watches.keys()) this.#end(watchId, ending);
  }
}

/** A client may send any 64-bit revision, but an observation holds only safe integers. */
function startRevisionOf({ startRevision }: WatchCreateRequest): number {
  return Math.min(Math.max(0, Number(startRevision)), Number.MAX_SAFE_INTEGER);
}
