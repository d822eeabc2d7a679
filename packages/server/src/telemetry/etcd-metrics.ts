/**
 * The metrics that are exported under etcd's names, so that its dashboards and alerts keep working.
 */
import type { DescService } from "@bufbuild/protobuf";
import type { NodeId } from "@raftarium/node";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Counter, Gauge, Histogram, exponentialBuckets, type Registry } from "prom-client";
import {
  addCounter,
  addGauge,
  type MetricSources,
  type RequestListener,
} from "./metric-sources.ts";
import { API_VERSION, goStatusName, measureSpace } from "@raftarium/services";

const SERVICES: readonly DescService[] = [KV, Watch, Lease, Cluster, Maintenance, Auth];

/** Registers the metrics, and returns the listener that records finished requests. */
export function addEtcdMetrics(registry: Registry, sources: MetricSources): RequestListener {
  const { node, hosted, storage, freeBytes } = sources;
  const measure = () => measureSpace(hosted, storage.stats().diskBytes, freeBytes());
  const registers = [registry];
  const gauges: Readonly<Record<string, readonly [help: string, read: () => number]>> = {
    server_has_leader: [
      "Whether this node knows a leader",
      () => Number(node.status().leaderId !== null),
    ],
    server_is_leader: [
      "Whether this node is the leader",
      () => Number(node.status().role === "leader"),
    ],
    server_is_learner: ["Whether this node is a learner", () => Number(isLearner(node.status()))],
    server_proposals_committed_total: ["Commit index", () => node.status().commitIndex],
    server_proposals_applied_total: ["Applied index", () => node.status().appliedIndex],
    mvcc_db_total_size_in_bytes: ["Size that counts against the quota", () => measure().size],
    server_quota_backend_bytes: ["Size at which writes are rejected", () => measure().quota],
    ...(hosted.kind === "kv" && {
      mvcc_db_total_size_in_use_in_bytes: [
        "Size of the keys, values, history, leases and users",
        () => hosted.machine.usage().bytes,
      ],
      debugging_mvcc_current_revision: ["Latest revision", () => hosted.machine.stats().revision],
    }),
  };
  for (const [name, [help, read]] of Object.entries(gauges)) {
    addGauge(registry, `etcd_${name}`, help, read);
  }
  const version = { name: "etcd_server_version", help: "Version of etcd's API, as a label" };
  new Gauge({ ...version, labelNames: ["server_version"], registers }).set(
    { server_version: API_VERSION },
    1,
  );
  addCounter(
    registry,
    "etcd_server_leader_changes_seen_total",
    "Terms whose leader this node has known since it started",
    () => sources.leaderChanges.count,
  );
  addDiskMetrics(registry, sources);
  addPeerMetrics(registry, sources);
  return addRequestMetrics(registry);
}

function addDiskMetrics(registry: Registry, { storage }: MetricSources): void {
  const shared = { buckets: exponentialBuckets(0.001, 2, 14), registers: [registry] };
  const durations = {
    log: new Histogram({
      name: "etcd_disk_wal_fsync_duration_seconds",
      help: "Duration of each fsync of the write-ahead log",
      ...shared,
    }),
    // This etcd metric measures the backend commits that make applied state durable. The equivalent
    // here is writing a snapshot.
    snapshot: new Histogram({
      name: "etcd_disk_backend_commit_duration_seconds",
      help: "Duration of each fsync of a snapshot file",
      ...shared,
    }),
  };
  storage.observeSyncs((file, durationUs) => durations[file].observe(durationUs / 1e6));
}

function addPeerMetrics(registry: Registry, { transport }: MetricSources): void {
  const shared = { labelNames: ["To"], registers: [registry] };
  const roundTrips = new Histogram({
    name: "etcd_network_peer_round_trip_time_seconds",
    help: "Round-trip time of pings on the connection to a peer",
    buckets: exponentialBuckets(0.0001, 2, 16),
    ...shared,
  });
  transport.observeRoundTrips((peerId, ms) => roundTrips.observe(peerLabel(peerId), ms / 1000));
  void new Counter({
    name: "etcd_network_peer_sent_failures_total",
    help: "Messages to a peer that were dropped instead of sent",
    ...shared,
    collect() {
      this.reset();
      for (const [peerId, count] of transport.sendFailures()) this.inc(peerLabel(peerId), count);
    },
  });
}

/** etcd writes member ids in hexadecimal. */
function peerLabel(peerId: NodeId): { To: string } {
  return { To: peerId.toString(16) };
}

/** As in etcd, a proposal has also failed if its caller stopped waiting. */
const FAILED_PROPOSAL_CODES: ReadonlySet<string> = new Set([
  "UNAVAILABLE",
  "DEADLINE_EXCEEDED",
  "CANCELLED",
]);

function addRequestMetrics(registry: Registry): RequestListener {
  const registers = [registry];
  const labelNames = ["grpc_type", "grpc_service", "grpc_method"];
  const handled = new Counter({
    name: "grpc_server_handled_total",
    help: "Finished unary requests, including rejected ones",
    labelNames: [...labelNames, "grpc_code"],
    registers,
  });
  const handling = new Histogram({
    name: "grpc_server_handling_seconds",
    help: "Time from the arrival of a request to its response",
    labelNames,
    registers,
  });
  const failedProposals = new Counter({
    name: "etcd_server_proposals_failed_total",
    help: "Writes that failed because they could not be committed in time",
    registers,
  });
  const serviceOf = new Map(
    SERVICES.flatMap(({ typeName, methods }) => methods.map(({ name }) => [name, typeName])),
  );
  return (method, code, seconds, { isWrite, forwardedBy }) => {
    // As in etcd, only the node that the client contacted counts a request.
    if (forwardedBy !== null) return;
    if (isWrite && FAILED_PROPOSAL_CODES.has(code)) failedProposals.inc();
    const grpc_service = serviceOf.get(method);
    if (grpc_service === undefined) return;
    const labels = { grpc_type: "unary", grpc_service, grpc_method: method };
    handled.inc({ ...labels, grpc_code: goStatusName(code) });
    handling.observe(labels, seconds);
  };
}

function isLearner({ id, configuration }: ReturnType<MetricSources["node"]["status"]>): boolean {
  return configuration.learners.includes(id);
}
