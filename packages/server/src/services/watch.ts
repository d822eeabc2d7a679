/** etcdserverpb.Watch: many watches on each stream, over the key-value machine's own history. */
import type { Watches } from "@raftarium/kv";
import type { Watch } from "@raftarium/protocol/etcd";
import { WatchAnswers } from "@raftarium/protocol/kv-steps";
import type { ServiceHandlers, StatusError } from "@raftarium/grpc";
import { failureOf, removalOf } from "../base/errors.ts";
import type { HostedKv, ServiceHost } from "../rpc/host.ts";
import type { Requests } from "../rpc/request.ts";
import type { Writes } from "../rpc/writes.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import { WatchCallStream } from "./watch-stream.ts";

/** How often a watch that asks for it hears that nothing happened, as of etcd. */
const PROGRESS_MS = 600_000;
/** How often to look whether this node still knows what is going on. */
const LOOK_MS = 500;

export interface WatchServiceParts {
  readonly hosted: HostedKv;
  readonly host: Pick<ServiceHost, "frozen" | "observing" | "lookSoon">;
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
  /** The revision of the users for which the watches' rights were checked; 0: nobody needs any. */
  #checkedRevision = 0;

  constructor(parts: WatchServiceParts) {
    this.#parts = parts;
    const { hosted, host, requests } = parts;
    const watches = hosted.machine.watches((steps, isOver) =>
      requests.turns.run(steps, isOver, () => undefined),
    );
    this.watches = watches;
    const answers = new WatchAnswers();
    this.#unfollow = hosted.node.follow(() => {
      this.#checkRights();
      watches.advance();
      answers.forget();
    });
    this.handlers = {
      watch: (call) => {
        const stream = new WatchCallStream(call, watches, answers, parts);
        // A client that comes from another node is sent at once what it missed.
        if (host.observing()) stream.sent = { count: 0, last: null };
        this.streams.add(stream);
        host.lookSoon?.();
        call.onClose(() => {
          this.streams.delete(stream);
          stream.close();
        });
      },
    };
    this.#timers = [
      setInterval(() => this.#look(), LOOK_MS).unref(),
      setInterval(() => {
        for (const stream of this.streams) stream.notifyProgress();
      }, PROGRESS_MS).unref(),
    ];
  }

  /** Clients then go on at another node, from where they are. */
  close(): void {
    this.#unfollow();
    for (const timer of this.#timers) clearInterval(timer);
    this.#end(failureOf("stopped"));
  }

  /** Before anything is sent that was written after the change. */
  #checkRights(): void {
    const { isEnabled, revision } = this.#parts.hosted.machine.users();
    const checked = isEnabled ? revision : 0;
    if (checked === this.#checkedRevision) return;
    this.#checkedRevision = checked;
    for (const stream of this.streams) stream.checkRights();
  }

  #look(): void {
    const { host, hosted } = this.#parts;
    if (this.streams.size === 0 || host.frozen?.() === true) return;
    if (hosted.node.basicStatus().leaderId !== null) return;
    // It will never hear of anything new.
    const removal = removalOf(hosted.node);
    if (removal !== null) this.#end(removal);
  }

  #end(reason: StatusError): void {
    for (const stream of this.streams) stream.end(reason);
  }
}
