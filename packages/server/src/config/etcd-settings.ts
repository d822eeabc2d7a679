/**
 * Maps etcd's settings to ours. A node does not emulate etcd's command line, but it must not ignore an etcd
 * setting silently: an operator who sets ETCD_CLIENT_CERT_AUTH believes that the port is protected.
 * Messages name the settings and never their values, which may be secrets.
 */

const key = (name: string): string => `set ${name} in the configuration file`;

/** Maps each etcd flag that has an equivalent to the advice for it. */
const EQUIVALENTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "config-file": "use --config, with a file in Raftarium's format",
    name: key("id (a number)"),
    "data-dir": key("dataDir"),
    "wal-dir": `${key("dataDir")}; the log is stored there`,
    "listen-client-urls": key("listen"),
    "listen-client-http-urls": key("listen"),
    "listen-peer-urls": `${key("listen")}; peers and clients share one port`,
    "advertise-client-urls": key("advertiseClientUrls"),
    "initial-advertise-peer-urls": key("this node's address in peers"),
    "initial-cluster": key("peers"),
    "initial-cluster-state": `${key("join: true")} to join an existing cluster`,
    "initial-cluster-token": key("cluster"),
    "force-new-cluster": "use --recover",
    "heartbeat-interval": key("timing.heartbeatMs"),
    "election-timeout": key("timing.electionTimeoutMinMs and timing.electionTimeoutMaxMs"),
    "pre-vote": key("features.preVote"),
    "snapshot-count": key("limits.snapshotEntries"),
    "snapshot-catchup-entries": key("limits.trailingEntries"),
    "max-request-bytes": key("limits.requestBytesMax"),
    "max-txn-ops": key("limits.txnOperationsMax"),
    "quota-backend-bytes": key("limits.quotaBytes"),
    "watch-progress-notify-interval": key("timing.watchProgressIntervalMs"),
    "experimental-watch-progress-notify-interval": key("timing.watchProgressIntervalMs"),
    "auto-compaction-mode": key("autoCompactionMode"),
    "auto-compaction-retention": key("autoCompactionRetention"),
    "cert-file": key("tls.certFile"),
    "key-file": key("tls.keyFile"),
    "trusted-ca-file": key("tls.trustedCaFile"),
    "client-cert-auth": key("tls.clientCertAuth"),
    "auto-tls": `${key("tls.certFile and tls.keyFile")}; a node does not generate certificates`,
    "client-transport-security": key("tls"),
    "peer-cert-file": key("peerTls.certFile"),
    "peer-key-file": key("peerTls.keyFile"),
    "peer-client-cert-file": key("peerTls.certFile"),
    "peer-client-key-file": key("peerTls.keyFile"),
    "peer-trusted-ca-file": key("peerTls.trustedCaFile"),
    "peer-client-cert-auth": `${key("tls")}; peers then always present certificates`,
    "peer-auto-tls": `${key("peerTls.certFile and peerTls.keyFile")}; a node does not generate certificates`,
    "peer-transport-security": key("peerTls"),
    "auth-token": key("jwt"),
    "listen-metrics-urls": key("metrics.listen"),
    "log-level": key("log.level"),
    debug: key("log.level"),
  }),
);

/** The other flags of etcd 3.4 to 3.7. Families of flags are matched by `FLAG_FAMILIES`. */
const WITHOUT_EQUIVALENT: ReadonlySet<string> = new Set(
  `auth-token-ttl bcrypt-cost bootstrap-defrag-threshold-megabytes cipher-suites client-cert-allowed-hostname
  client-cert-file client-crl-file client-key-file compact-hash-check-time compaction-batch-limit
  compaction-sleep-interval corrupt-check-time cors downgrade-check-time enable-distributed-tracing
  enable-grpc-gateway enable-log-rotation enable-pprof enable-v2 feature-gates host-whitelist
  initial-election-tick-advance log-format log-outputs log-package-levels log-rotation-config-json logger
  max-concurrent-streams max-learners max-snapshots max-wals memory-mlock metrics
  peer-cert-allowed-cn peer-cert-allowed-hostname peer-crl-file peer-skip-client-san-verification
  raft-read-timeout raft-write-timeout self-signed-cert-validity socket-reuse-address
  socket-reuse-port strict-reconfig-check tls-max-version tls-min-version unsafe-no-fsync v2-deprecation
  warning-apply-duration warning-unary-request-duration`.split(/\s+/),
);

const FLAG_FAMILIES =
  /^(backend|discovery|distributed-tracing|experimental|grpc-keepalive|proxy)(-|$)/;

const NO_EQUIVALENT = "Raftarium has no equivalent";

/** Returns what to do instead of an etcd flag, named without its dashes, or null if etcd has no such flag. */
export function adviceForEtcdFlag(name: string): string | null {
  const isKnown = WITHOUT_EQUIVALENT.has(name) || FLAG_FAMILIES.test(name);
  return EQUIVALENTS.get(name) ?? (isKnown ? NO_EQUIVALENT : null);
}

/**
 * Returns an error message that explains each of etcd's flags among the arguments, or null if there is none.
 *
 * @param ownFlags the names of the node's own flags, some of which etcd has too
 */
export function explainEtcdFlags(
  args: readonly string[],
  ownFlags: readonly string[],
): string | null {
  const lines = args.flatMap((arg) => {
    // etcd accepts its flags with one dash, too.
    const name = /^--?([a-z][a-z\d-]*)(=|$)/.exec(arg)?.[1];
    const advice = name === undefined || ownFlags.includes(name) ? null : adviceForEtcdFlag(name);
    return advice === null ? [] : [`  --${name}: ${advice}`];
  });
  if (lines.length === 0) return null;
  const heading =
    "expected settings in --config FILE (docs/reference/configuration.md), got flags of etcd:";
  return [heading, ...new Set(lines)].join("\n");
}

/** Returns one warning for each ETCD_* variable that would configure etcd. */
export function warningsForEtcdVariables(variables: NodeJS.ProcessEnv): string[] {
  return Object.entries(variables)
    .filter(
      ([name, value = ""]) =>
        name.startsWith("ETCD_") && value !== "" && !isForClients(name, value),
    )
    .map(([name]) => {
      const flag = name.slice("ETCD_".length).toLowerCase().replaceAll("_", "-");
      const advice =
        adviceForEtcdFlag(flag) ?? "see docs/reference/configuration.md for its settings";
      return `${name} is ignored, because a node does not read etcd's environment variables: ${advice}`;
    })
    .toSorted();
}

/**
 * Recognizes environment variables that give clients the address of an etcd server. Kubernetes
 * injects such variables into every pod, for each Service in the pod's namespace, such as `etcd` or
 * `etcd-client`.
 */
function isForClients(name: string, value: string): boolean {
  return (
    name === "ETCD_ENDPOINTS" ||
    /_SERVICE_(HOST|PORT(_\w+)?)$/.test(name) ||
    /_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name) ||
    // Only the value distinguishes a variable from Kubernetes, such as ETCD_CLIENT_PORT, from the
    // etcd setting ETCD_SOCKET_REUSE_PORT.
    (name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(value))
  );
}
