/**
 * Reports this node's active watches and leases to observers. The state is polled while an observer
 * is attached and sent when it changes. Long lists are truncated, so the cost is bounded under any
 * load.
 */
import type { LeaseView, ObservationBody, WatcherView } from "@raftarium/observer";
import { describeRequest } from "./describe.ts";
import type { KvEvent } from "../watch/events.ts";
import type { Lease } from "../lease/leases.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { KvMachine } from "../state-machine.ts";
import type { WatchStream } from "../watch/watch-stream.ts";

/**
 * Unchanged leases are reported again after this many polls, because the speed of cluster time may
 * have changed.
 */
const POLLS_PER_REPEAT = 20;
const WATCHERS_MAX = 32;
const RANGES_MAX = 3;
/** Maximum number of `watcher-notified` observations per poll. */
const NOTIFIED_MAX = 4;

type Stream = Pick<WatchStream, "client" | "ranges" | "size" | "sent">;

export interface ClientStateSources {
  readonly machine: Pick<KvMachine, "leases" | "leaseViews">;
  readonly lessor: Lessor;
  readonly streams: Iterable<Stream>;
  readonly node: {
    basicStatus(): { readonly role: string };
    observe(body: ObservationBody): void;
  };
  readonly observing: () => boolean;
  /**
   * Returns how many full node views have been sent to observers. An increase means that an
   * observer has missed the earlier reports.
   */
  readonly viewsSent: () => number;
}

export class ClientStateReporter {
  readonly #sources: ClientStateSources;
  #isObserved = false;
  #viewsSent = 0;
  #watchers = "";
  #leases = "";
  /** The remaining TTL of each lease at the last poll, in milliseconds. */
  #remainingMs = new Map<string, number>();
  #reportedLeases: readonly Lease[] = [];
  #pollsSinceReport = 0;

  constructor(sources: ClientStateSources) {
    this.#sources = sources;
  }

  /**
   * Reports changes; call it about ten times a second. Returns false if polling can pause until a
   * stream is opened or the node becomes active.
   */
  poll(): boolean {
    const { observing, streams } = this.#sources;
    const isObserved = observing();
    if (!isObserved && !this.#isObserved) return false;
    this.#isObserved = isObserved;
    const viewsSent = this.#sources.viewsSent();
    if (!isObserved || viewsSent !== this.#viewsSent) {
      this.#viewsSent = viewsSent;
      this.#watchers = "";
      this.#leases = "";
    }
    if (isObserved) {
      this.#pollWatches(streams);
      this.#pollLeases();
    } else for (const stream of streams) stream.sent = null;
    const [first] = streams;
    return first !== undefined || this.#reportedLeases.length > 0;
  }

  #observe(body: ObservationBody): void {
    this.#sources.node.observe(body);
  }

  #pollWatches(streams: Iterable<Stream>): void {
    const now = watchersOf(streams);
    const text = now.watchers.length === 0 ? "" : JSON.stringify(now);
    if (text !== this.#watchers) this.#observe({ kind: "watchers-changed", ...now });
    this.#watchers = text;
    let notified = 0;
    for (const stream of streams) {
      const { sent, client } = stream;
      if (sent?.last === null) continue;
      stream.sent = { count: 0, last: null };
      if (sent === null || notified === NOTIFIED_MAX) continue;
      notified += 1;
      const description = describeEvent(sent.last);
      this.#observe({ kind: "watcher-notified", client, count: sent.count, description });
    }
  }

  #pollLeases(): void {
    const { machine, node, lessor } = this.#sources;
    const isLeader = node.basicStatus().role === "leader";
    if (!isLeader || !machine.leases().wereUsed) {
      this.#leases = "";
      this.#reportedLeases = [];
      return;
    }
    const now = machine.leaseViews(lessor);
    const text = JSON.stringify(now, (name, value: unknown) => (name === "leftMs" ? 0 : value));
    this.#pollsSinceReport += 1;
    const left = this.#remainingMs;
    this.#remainingMs = new Map(now.leases.map(({ leaseId, leftMs }) => [leaseId, leftMs]));
    const isRenewed = ({ leaseId, leftMs }: LeaseView) => leftMs > (left.get(leaseId) ?? 0);
    const isDue = this.#pollsSinceReport >= POLLS_PER_REPEAT && now.leases.length > 0;
    if (text === this.#leases && !isDue && !now.leases.some(isRenewed)) return;
    const expired = this.#reportedLeases
      .filter((lease) => machine.leases().get(lease.id) !== lease && lessor.isOver(lease))
      .map(({ id }) => id.toString(16));
    this.#observe({ kind: "leases-changed", ...now, expired });
    this.#leases = text;
    this.#pollsSinceReport = 0;
    this.#reportedLeases = now.leases.flatMap(
      ({ leaseId }) => machine.leases().get(parseLeaseId(leaseId)) ?? [],
    );
  }
}

function describeEvent({ key, kv }: KvEvent): string {
  if (kv === null) return describeRequest({ kind: "delete-range", key });
  return describeRequest({ kind: "put", key, value: kv.value });
}

/** Groups watches by client, across all of a client's streams. */
function watchersOf(streams: Iterable<Stream>) {
  const byAddress = new Map<string, WatcherView>();
  let otherCount = 0;
  for (const stream of streams) {
    const { client, size } = stream;
    const known = byAddress.get(client.address);
    if (known === undefined && byAddress.size === WATCHERS_MAX) otherCount += size;
    else if (size > 0) {
      const { ranges = [], count = 0 } = known ?? {};
      const more = ranges.length < RANGES_MAX ? stream.ranges(RANGES_MAX - ranges.length) : [];
      byAddress.set(client.address, {
        client,
        ranges: [...ranges, ...more],
        count: count + size,
      });
    }
  }
  return { watchers: [...byAddress.values()], otherCount };
}

/** Parses the result of `id.toString(16)`. `BigInt` accepts no sign in a hexadecimal number. */
function parseLeaseId(hex: string): bigint {
  return hex.startsWith("-") ? -BigInt(`0x${hex.slice(1)}`) : BigInt(`0x${hex}`);
}
