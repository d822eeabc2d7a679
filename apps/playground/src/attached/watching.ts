/** Watches the nodes at some addresses: who is there, how they end, and what their clocks say. */
import { nodeById, type ObservationBody } from "@raftarium/observer";
import { nowUs } from "../base/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { LinkOptions } from "../cluster/node-link.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { Way } from "../cluster/processes.ts";
import type { AttachedProcesses } from "./attached-processes.ts";
import { EtcdNumbers, addressesOf, viewOfEtcd, type EtcdSight } from "./etcd.ts";
import { reportingRequests, watchMember } from "./etcd-clients.ts";
import { keepLooking, type Looking, type Sight } from "./looking.ts";
import { NodeClock } from "./node-clock.ts";
import { onOurClock } from "./stamps.ts";

/** A node gathers observations for a while before it sends them. */
const LATE_US = 20_000;
/** After so many looks it is gone, whatever its stream says: its machine may have been switched off. */
const ABSENCES_MAX = 4;
/** An error is reported anew once it is so many times better or worse. */
const NOTABLE = 1.5;

export interface WatchingOptions {
  readonly access: Pick<LinkOptions, "token" | "login" | "certificates">;
  readonly stream: ObservationStream;
  readonly processes: () => AttachedProcesses;
  readonly cluster: () => Pick<Cluster, "connect" | "renew" | "route">;
  /** For people who don't look at the page. */
  readonly report: (text: string) => void;
}

interface Watched {
  readonly looking: Looking;
  nodeId: number | null;
  /** So often in a row nothing listened there. */
  absences: number;
  /** Of an etcd: what it said last. Of nobody yet: why we wait. */
  reported?: string;
}

interface KnownClock {
  readonly clock: NodeClock;
  reportedUs: number;
}

export class Watching {
  readonly #options: WatchingOptions;
  readonly #clocks = new Map<number, KnownClock>();
  readonly #watched = new Map<string, Watched>();
  /** How the stream of each node ended. */
  readonly #ends = new Map<number, "stopped" | "crashed">();

  /** Of an etcd: ends our watch at each member. */
  readonly #watches = new Map<number, AbortController>();
  /** null: it is no etcd. */
  #etcd: EtcdNumbers | null = null;

  constructor(options: WatchingOptions) {
    this.#options = options;
  }

  /** @param nodeId who should be there, if that is known. */
  watch(address: string, nodeId: number | null = null): void {
    const known = this.#watched.get(address);
    if (known !== undefined) {
      // It was named at the start, and gave no answer that says who it is.
      known.nodeId ??= nodeId;
      return;
    }
    const looking = keepLooking(address, this.#options.access, (sight) =>
      this.#see(address, sight),
    );
    this.#watched.set(address, { looking, nodeId, absences: 0 });
  }

  /** Its members are found by themselves. */
  get isEtcd(): boolean {
    return this.#etcd !== null;
  }

  wayTo(nodeId: number): Way {
    const clockOf = (id: number) => this.#clocks.get(id)?.clock;
    return {
      ...this.#options.access,
      isObserved: !this.isEtcd,
      ...(this.isEtcd && { interceptor: reportingRequests(this.#emitOf(nodeId)) }),
      read: (observation) => {
        if (observation.body.kind === "health-changed") {
          // Its last words.
          this.#ends.set(nodeId, "stopped");
          return null;
        }
        if (!this.#options.processes().reportsClock(nodeId)) {
          clockOf(nodeId)?.heard(observation.timeUs, nowUs(), LATE_US);
        }
        return onOurClock(observation, clockOf);
      },
      onEnd: () => {
        if (!this.#ends.has(nodeId)) this.#ends.set(nodeId, "crashed");
        for (const each of this.#watched.values()) {
          if (each.nodeId === nodeId) each.looking.hurry();
        }
      },
    };
  }

  close(): void {
    for (const { looking } of this.#watched.values()) looking.close();
    for (const watch of this.#watches.values()) watch.abort();
  }

  #see(address: string, sight: Sight): void {
    const { processes, report } = this.#options;
    const found = this.#watched.get(address)!;
    if (sight.kind === "node") return this.#meet(found, sight);
    if (sight.kind === "etcd") return this.#meetEtcd(found, sight);
    const { nodeId } = found;
    if (nodeId === null) {
      if (found.reported !== sight.cause) report(`Waiting for ${address}: ${sight.cause}`);
      found.reported = sight.cause;
      return;
    }
    processes().expect(nodeId, address);
    if (sight.kind === "silence") return void processes().lost(nodeId, "silent", sight.cause);
    found.absences += 1;
    const end = this.#ends.get(nodeId);
    // A node that leaves takes no connections any more before its last words have come.
    if (end === undefined && found.absences < ABSENCES_MAX) return;
    void processes().lost(nodeId, end ?? "crashed", sight.cause);
  }

  #meet(found: Watched, sight: Extract<Sight, { readonly kind: "node" }>): void {
    const { stream, cluster } = this.#options;
    const processes = this.#options.processes();
    const { nodeId, process, askedUs, answeredUs } = sight;
    const others = [...this.#watched.values()].filter((each) => each !== found);
    if (others.some((each) => each.nodeId === nodeId)) return found.looking.close();
    found.nodeId = nodeId;
    found.absences = 0;
    const known = this.#clocks.get(nodeId) ?? { clock: new NodeClock(), reportedUs: Infinity };
    this.#clocks.set(nodeId, known);
    if (process !== null) known.clock.compare(askedUs, Number(process.nowUs), answeredUs);
    const wasThere = processes.has(nodeId) && processes.view(nodeId).health === "running";
    const starts = nodeById(stream.view(), nodeId)?.incarnation ?? 1;
    processes.found(nodeId, found.looking.address, process, starts);
    this.#reportClock(nodeId, known);
    if (wasThere) return cluster().renew(nodeId);
    this.#ends.delete(nodeId);
    cluster().connect(nodeId);
  }

  #meetEtcd(found: Watched, sight: EtcdSight): void {
    const { stream, cluster } = this.#options;
    const processes = this.#options.processes();
    const numbers = (this.#etcd ??= new EtcdNumbers());
    numbers.learn(sight.members);
    for (const { nodeId, address } of addressesOf(sight.members, numbers)) {
      const isWatched = [...this.#watched.values()].some((each) => each.nodeId === nodeId);
      if (!isWatched && nodeId !== numbers.of(sight.memberId)) this.watch(address, nodeId);
    }
    const view = viewOfEtcd(sight, numbers);
    const { nodeId } = view;
    found.nodeId = nodeId;
    found.absences = 0;
    const wasThere = processes.has(nodeId) && processes.view(nodeId).health === "running";
    processes.isEtcd = true;
    processes.found(nodeId, found.looking.address, null, 1);
    const reported = JSON.stringify([view, sight.status.errors]);
    if (wasThere && found.reported === reported) return;
    found.reported = reported;
    if (!wasThere) cluster().connect(nodeId);
    if (!wasThere) this.#watchEtcd(nodeId, found.looking.address);
    const program = `etcd ${sight.status.version}`;
    const trouble = sight.status.errors.join(", ");
    stream.emit(nodeId, 1, { kind: "attached", clockErrorUs: 0, program, trouble });
    stream.emit(nodeId, 1, { kind: "node-view", view });
  }

  #emitOf(nodeId: number): (body: ObservationBody) => void {
    return (body) => this.#options.stream.emit(nodeId, 1, body);
  }

  #watchEtcd(nodeId: number, address: string): void {
    const { access, cluster, report } = this.#options;
    this.#watches.get(nodeId)?.abort();
    const ending = new AbortController();
    this.#watches.set(nodeId, ending);
    const { transport } = cluster().route(nodeId);
    watchMember(transport, this.#emitOf(nodeId), ending.signal, access.login?.user).catch(
      (error: Error) => report(`Cannot watch the keys at ${address}: ${error.message}`),
    );
  }

  #reportClock(nodeId: number, known: KnownClock): void {
    const { errorUs } = known.clock;
    const ratio = errorUs / known.reportedUs;
    if (!Number.isFinite(errorUs) || (ratio < NOTABLE && ratio > 1 / NOTABLE)) return;
    known.reportedUs = errorUs;
    const { incarnation } = this.#options.processes().view(nodeId);
    const clockErrorUs = Math.round(errorUs);
    this.#options.stream.emit(nodeId, incarnation, { kind: "attached", clockErrorUs });
  }
}
