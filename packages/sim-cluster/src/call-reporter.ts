/** Reports one call of a long-lived client, with the events that a playground's nodes emit. */
import type { DescMethod } from "@bufbuild/protobuf";
import { nameOf } from "@raftarium/bytes";
import type { ClientEvent } from "@raftarium/observer";
import type { LeaseGrantResponse, WatchRequest, WatchResponse } from "@raftarium/protocol/etcd";
import { statusName } from "@raftarium/protocol/rpc";

export class CallReporter {
  readonly #method: string;
  readonly #report: (event: ClientEvent) => void;
  readonly #watch: { readonly streamId: number; readonly watchId: string };
  #requested = { range: { key: "", rangeEnd: "" }, startRevision: 0 };
  #isWatching = false;

  constructor(
    { name }: DescMethod,
    nextStreamId: () => number,
    report: (event: ClientEvent) => void,
  ) {
    this.#method = name === "Renew" ? "LeaseKeepAlive" : name;
    this.#watch = { streamId: name === "Watch" ? nextStreamId() : 0, watchId: "0" };
    this.#report = report;
  }

  request({ requestUnion: { case: kind, value } }: WatchRequest): void {
    if (kind !== "createRequest") return;
    this.#requested = {
      range: { key: nameOf(value.key), rangeEnd: "" },
      startRevision: Number(value.startRevision),
    };
  }

  response(message: object): void {
    if (this.#method === "Watch") return this.#watchResponse(message as WatchResponse);
    if (!("TTL" in message)) return this.#count(null);
    const { ID, TTL } = message as LeaseGrantResponse;
    const kind = this.#method === "LeaseGrant" ? "lease-granted" : "lease-renewed";
    this.#report({ kind, leaseId: ID.toString(16), ttlSeconds: Number(TTL) });
    this.#count(TTL === 0n ? "NOT_FOUND" : null);
  }

  failed(code: number): void {
    this.#endWatch("server");
    this.#count(statusName(code));
  }

  canceled(): void {
    this.#endWatch("closed");
  }

  #watchResponse({ created, compactRevision, events, header }: WatchResponse): void {
    const revision = Number(header!.revision);
    if (created) {
      this.#isWatching = true;
      const options = {
        noPut: false,
        noDelete: false,
        requireLeader: true,
        headerRevision: revision,
      };
      this.#report({ kind: "watch-created", ...this.#watch, ...this.#requested, ...options });
      this.#count(null);
    } else if (compactRevision > 0n) {
      this.#endWatch("compacted", Number(compactRevision));
      this.#count("COMPACTED");
    } else if (events.length > 0) {
      this.#report({ kind: "watch-sent", ...this.#watch, revision, eventCount: events.length });
    }
  }

  #endWatch(cause: "closed" | "compacted" | "server", compactRevision = 0): void {
    if (this.#isWatching)
      this.#report({ kind: "watch-ended", ...this.#watch, cause, compactRevision, reason: "" });
    this.#isWatching = false;
  }

  #count(code: string | null): void {
    const rejected = code === null ? [] : [{ method: this.#method, code, count: 1 }];
    this.#report({ kind: "calls", durationUs: 0, okCount: 1 - rejected.length, rejected });
  }
}
