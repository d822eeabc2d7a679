/**
 * Sends viewers what clients have here that stays: their watches, and the leases that this node counts.
 * It is looked up now and then while somebody views, and sent if it has changed: the first of many,
 * whatever goes on.
 */
import type { LeaseView, ObservationBody, WatcherView } from "@raftarium/observer";
import { describeRequest } from "./describe.ts";
import type { KvEvent } from "../watch/events.ts";
import type { Lease } from "../lease/leases.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { KvMachine } from "../machine.ts";
import type { WatchStream } from "../watch/watch-stream.ts";

/** Leases are sent again after so many looks: their time may pass at another speed than before. */
const LOOKS_PER_REPEAT = 20;
const WATCHERS_MAX = 32;
const RANGES_MAX = 3;
/** Of the clients that heard of changes since the last look. */
const NOTIFIED_MAX = 4;

type Stream = Pick<WatchStream, "client" | "ranges" | "size" | "sent">;

export interface StandingParts {
  readonly machine: Pick<KvMachine, "leases" | "shownLeases">;
  readonly lessor: Lessor;
  readonly streams: Iterable<Stream>;
  readonly node: {
    basicStatus(): { readonly role: string };
    observe(body: ObservationBody): void;
  };
  readonly observing: () => boolean;
  /** How often viewers were sent a full view: they know nothing yet of what was sent before. */
  readonly viewsSent: () => number;
}

export class Standing {
  readonly #parts: StandingParts;
  #isViewed = false;
  #viewsSent = 0;
  #watchers = "";
  #leases = "";
  /** What was left of each lease at the last look. */
  #left = new Map<string, number>();
  #known: readonly Lease[] = [];
  #looks = 0;

  constructor(parts: StandingParts) {
    this.#parts = parts;
  }

  /**
   * To be called about ten times a second. False: there is neither a stream nor a lease to look at,
   * until a stream is opened, or the node does something.
   */
  look(): boolean {
    const { observing, streams } = this.#parts;
    const isViewed = observing();
    if (!isViewed && !this.#isViewed) return false;
    this.#isViewed = isViewed;
    const viewsSent = this.#parts.viewsSent();
    if (!isViewed || viewsSent !== this.#viewsSent) {
      this.#viewsSent = viewsSent;
      this.#watchers = "";
      this.#leases = "";
    }
    if (isViewed) {
      this.#lookAtWatches(streams);
      this.#lookAtLeases();
    } else for (const stream of streams) stream.sent = null;
    const [first] = streams;
    return first !== undefined || this.#known.length > 0;
  }

  #observe(body: ObservationBody): void {
    this.#parts.node.observe(body);
  }

  #lookAtWatches(streams: Iterable<Stream>): void {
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

  #lookAtLeases(): void {
    const { machine, node, lessor } = this.#parts;
    const isLeader = node.basicStatus().role === "leader";
    if (!isLeader || !machine.leases().wereUsed) {
      this.#leases = "";
      this.#known = [];
      return;
    }
    const now = machine.shownLeases(lessor);
    const text = JSON.stringify(now, (name, value: unknown) => (name === "leftMs" ? 0 : value));
    this.#looks += 1;
    const left = this.#left;
    this.#left = new Map(now.leases.map(({ leaseId, leftMs }) => [leaseId, leftMs]));
    const isRenewed = ({ leaseId, leftMs }: LeaseView) => leftMs > (left.get(leaseId) ?? 0);
    const isDue = this.#looks >= LOOKS_PER_REPEAT && now.leases.length > 0;
    if (text === this.#leases && !isDue && !now.leases.some(isRenewed)) return;
    const expired = this.#known
      .filter((lease) => machine.leases().get(lease.id) !== lease && lessor.isOver(lease))
      .map(({ id }) => id.toString(16));
    this.#observe({ kind: "leases-changed", ...now, expired });
    this.#leases = text;
    this.#looks = 0;
    this.#known = now.leases.flatMap(
      ({ leaseId }) => machine.leases().get(parseLeaseId(leaseId)) ?? [],
    );
  }
}

function describeEvent({ key, kv }: KvEvent): string {
  if (kv === null) return describeRequest({ kind: "delete-range", key });
  return describeRequest({ kind: "put", key, value: kv.value });
}

/** By client, whatever number of streams it has. */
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
