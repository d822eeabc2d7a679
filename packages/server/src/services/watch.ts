/**
 * Implements etcdserverpb.Watch, which multiplexes watches of the store's MVCC history on each
 * stream.
 */
import type { Watches } from "@raftarium/kv";
import type { Watch } from "@raftarium/protocol/etcd";
import { WatchAnswers } from "@raftarium/protocol/kv-steps";
import type { ServiceHandlers, StatusError } from "@raftarium/grpc";
import { failureOf, exclusionErrorOf } from "../base/errors.ts";
import type { HostedKv, ServiceHost } from "../rpc/host.ts";
import type { Requests } from "../rpc/request.ts";
import type { Writes } from "../rpc/writes.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import { WatchCallStream } from "./watch-stream.ts";

/** The interval of progress notifications for watches that request them, as in etcd. */
const PROGRESS_INTERVAL_MS = 600_000;
/** The interval at which the node checks whether it was removed or excluded from the cluster. */
const EXCLUSION_CHECK_INTERVAL_MS = 500;

export interface WatchServiceParts {
  readonly hosted: HostedKv;
  readonly host: Pick<ServiceHost, "frozen" | "observing" | "schedulePoll">;
  readonly headers: ResponseHeaders;
  readonly writes: Pick<Writes, "acknowledged">;
  readonly requests: Pick<Requests, "turns" | "askers">;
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
    const encoder = new WatchAnswers();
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
