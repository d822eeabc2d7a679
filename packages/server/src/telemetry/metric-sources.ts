/**
 * The data sources of the metrics, and helpers to register metrics that are read at each scrape.
 */
import type { KvLimits, KvMachine } from "@raftarium/kv";
import type { NodeApi } from "@raftarium/node";
import type { Replica } from "@raftarium/state-machine/replica";
import type { OpenedStorage } from "@raftarium/storage";
import type { PeerTransport } from "@raftarium/transport";
import { Counter, Gauge, type Registry } from "prom-client";
import type { ServiceHost } from "@raftarium/services";
import type { NodeCertificates } from "../net/tls-certificates.ts";

/**
 * Records a finished request. `method` is the RPC's name, and `code` is the name of its gRPC
 * status, such as `NOT_FOUND`.
 */
export type RequestListener = NonNullable<ServiceHost["requestEnded"]>;

export interface MetricSources {
  readonly node: Pick<NodeApi<never>, "status">;
  readonly storage: Pick<OpenedStorage, "stats" | "observeSyncs">;
  /** Returns by how many bytes the data can grow before writes are refused. */
  readonly freeBytes: () => number;
  /** Null if TLS is disabled. */
  readonly certificates: NodeCertificates | null;
  readonly leaderChanges: { readonly count: number };
  readonly transport: Pick<PeerTransport, "stats" | "sendFailures" | "observeRoundTrips">;
  readonly hosted:
    | {
        readonly kind: "kv";
        readonly machine: Pick<KvMachine, "alarms" | "stats" | "usage">;
        readonly limits: KvLimits;
      }
    | {
        readonly kind: "custom";
        readonly replica: Pick<
          Replica,
          "health" | "state" | "exceptions" | "timers" | "clusterTimeMs"
        >;
      };
}

/** Adds a gauge whose value is read at each scrape. */
export function addGauge(registry: Registry, name: string, help: string, read: () => number): void {
  // The gauge needs no variable, because the registry keeps a reference to it.
  void new Gauge({
    name,
    help,
    registers: [registry],
    collect() {
      this.set(read());
    },
  });
}

/** Adds a metric with one label, whose samples are read at each scrape. */
export function addLabeled(
  registry: Registry,
  Kind: typeof Gauge | typeof Counter,
  { name, help, label }: { readonly name: string; readonly help: string; readonly label: string },
  read: () => Iterable<readonly [labelValue: string | number, value: number]>,
): void {
  const metric: Gauge | Counter = new Kind({
    name,
    help,
    labelNames: [label],
    registers: [registry],
    collect() {
      metric.reset();
      for (const [labelValue, value] of read()) metric.inc({ [label]: labelValue }, value);
    },
  });
}

/** Adds a counter whose value is kept elsewhere and read at each scrape. */
export function addCounter(
  registry: Registry,
  name: string,
  help: string,
  read: () => number,
): void {
  void new Counter({
    name,
    help,
    registers: [registry],
    collect() {
      this.reset();
      this.inc(read());
    },
  });
}
