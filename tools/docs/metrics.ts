/** Generates the tables of metrics by scraping the registry of a stand-in node. */
import type { MetricSources } from "../../packages/server/src/telemetry/metric-sources.ts";
import { createMetrics } from "../../packages/server/src/telemetry/metrics.ts";
import { code, table } from "./markdown.ts";

/** Returns statistics in which every field is 0. */
const zeros = (): object => new Proxy({}, { get: () => 0 });

/** A node that has had one event of every kind, because labels appear only with a sample. */
const STAND_IN = {
  node: {
    status: () => ({
      role: "leader",
      progress: [{ nodeId: 2, matchIndex: 0 }],
      term: 0,
      commitIndex: 0,
      appliedIndex: 0,
      lastIndex: 0,
      configuration: { learners: [] },
    }),
  },
  storage: { stats: zeros, observeSyncs: () => {} },
  freeBytes: () => 0,
  certificates: { clients: { expiries: [["node.crt", new Date(0)]] }, peers: { expiries: [] } },
  leaderChanges: { count: 0 },
  transport: {
    stats: zeros,
    sendFailures: () => new Map([[2, 1]]),
    observeRoundTrips: (observe: (peerId: number, ms: number) => void) => observe(2, 1),
  },
  hosted: {
    kind: "kv",
    machine: { alarms: () => ({ active: [] }), stats: zeros, usage: zeros },
    limits: {},
  },
} as unknown as MetricSources;

const METRIC = /^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)\n(?:\w+\{(.*)\})?/gm;

export async function metricsTables(): Promise<Record<"etcd series" | "own series", string>> {
  const metrics = createMetrics(STAND_IN);
  metrics.requestEnded("Put", "OK", 0, { isWrite: true, forwardedBy: null });
  const { text } = await metrics.text().finally(() => metrics.close());
  const series = [...text.matchAll(METRIC)].map(
    ([, name = "", help = "", type = "", sample = ""]) => {
      const labels = (sample.match(/\w+(?==")/g) ?? []).filter((label) => label !== "le");
      const title = labels.length === 0 ? name : `${name}{${labels.join(", ")}}`;
      return { name, row: [code(title), type, help] };
    },
  );
  const tableOf = (prefix: RegExp): string =>
    table(
      ["series", "type", "meaning"],
      series
        .filter(({ name }) => prefix.test(name))
        .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
        .map(({ row }) => row),
    );
  return {
    "etcd series": tableOf(/^(etcd|grpc)_/),
    // The default series of prom-client depend on the platform.
    "own series": tableOf(/^(?!(etcd|grpc|process|nodejs)_)/),
  };
}
