/**
 * The impact and the usual fix of each kind of finding. The advice for a language is for its common
 * library: clientv3 (Go), jetcd (Java), and the two packages named etcd3 (Python and Node.js).
 * Programs on `raftarium/client` get their own advice.
 */
import type { AdviceTopic } from "./concern.ts";

export type Language = "Go" | "Java" | "Python" | "Node.js";

/**
 * For each language, patterns for its gRPC user agents, its HTTP user agents and its executables.
 */
const SIGNS: readonly (readonly [Language, grpc: RegExp, http: RegExp, command: RegExp])[] = [
  ["Go", /\bgrpc-go\b/u, /\bGo-http-client\b/u, /^go$/u],
  ["Java", /\bgrpc-java/u, /\bJava\b|\bApache-HttpClient\b/u, /^java$/u],
  ["Python", /\bgrpc-python/u, /\bpython|\baiohttp\b/iu, /^python/u],
  ["Node.js", /\bgrpc-node/u, /^node$|\bundici\b|\bconnect-es\b|\baxios\b/u, /^node/u],
];

/** Guesses a client's language from its user agents, or else from the name of its executable. */
export function languageOf(agents: readonly string[], command: string): Language | null {
  const byAgent = SIGNS.find(([, grpc, http]) =>
    agents.some((it) => grpc.test(it) || http.test(it)),
  );
  return (byAgent ?? SIGNS.find(([, , , runtime]) => runtime.test(command)))?.[0] ?? null;
}

/** Returns true if the client uses a gRPC library, and so probably its language's etcd library. */
function usesLibrary(agents: readonly string[]): boolean {
  return SIGNS.some(([, grpc]) => agents.some((agent) => grpc.test(agent)));
}

/**
 * Matches the user agent of `raftarium/client`. Other Connect clients add a version, and the
 * command-line client calls itself raft-client.
 */
const OWN_AGENT = /^(?!raft-client )(?:\S+ )?connect-es$/u;

interface Fix extends Readonly<Partial<Record<Language | "raftarium/client", string>>> {
  readonly impact: string;
  readonly general: string;
  /** Advice for a client of the JSON API, or of an unknown library. */
  readonly protocol?: string;
}

const LOST_LEASE_FIX: Fix = {
  impact: "Other programs can no longer tell from the key whether this instance is alive.",
  general:
    "When the lease is lost, grant a new one, put the key again and renew it. Retry indefinitely, with backoff.",
  protocol: "Renewing a lost lease is not an error: the response has a TTL of 0, or none in JSON.",
  Go: "The lease is lost when the `KeepAlive` channel or `Session.Done()` closes.",
  Java: "Do this at the first `onError` or `onCompleted` of the `keepAlive` observer, and `close()` the old `keepAlive` first, because jetcd may resume it.",
  Python: "The lease is lost when `refresh()` raises an exception or returns a TTL of 0.",
  "Node.js": "Do this in a handler for the lease's `lost` event.",
  "raftarium/client": "The lease is lost when the signal `lost` of `holdLease` is aborted.",
};
const DUPLICATE_FIX: Fix = {
  impact:
    "Each extra watch repeats every event, and each extra lease loads etcd and may register the instance twice.",
  general:
    "Close the old watch, or revoke the old lease, before you replace it, and replace it in one place only.",
  Go: "clientv3 resumes watches and renewals by itself until their context is canceled.",
  Java: "jetcd may resume a watcher or a `keepAlive` after `onError`, until you `close()` it.",
  "Node.js": "A watcher reconnects by itself after `disconnected`, until you `cancel()` it.",
  "raftarium/client":
    "`watch` resumes until its `signal` is aborted, and `holdLease` renews until `revoke()`.",
};
const FROZEN_NODE_FIX: Fix = {
  impact: "One unresponsive node stalls the program, although the cluster still works.",
  general: "Detect a connection that is open but silent, and then use another node.",
  protocol: "Enable HTTP/2 pings, or give each request and each watch a timeout.",
  Go: "Set `DialKeepAliveTime` and `DialKeepAliveTimeout` in `clientv3.Config`.",
  Java: "Set `keepaliveTime` and `keepaliveTimeout` in `Client.builder()`.",
  Python:
    "Pass `timeout`. In `grpc_options`, set `grpc.keepalive_time_ms` and `grpc.http2.ping_timeout_ms`, and set `grpc.http2.max_pings_without_data` to 0.",
  "Node.js": "Set `grpc.keepalive_time_ms` in `grpcOptions`.",
};
const LIBRARY_ADVICE =
  "If a library or framework makes these calls, check whether a newer version fixes this.";

const FIXES: Readonly<Record<AdviceTopic, Fix>> = {
  "registration-lost": LOST_LEASE_FIX,
  "lock-lost": {
    ...LOST_LEASE_FIX,
    impact:
      "The program may still act as the lock's holder or the leader after another instance has taken over. If it has stopped, it never takes over again.",
    general:
      "When the lease is lost, stop the work that the lock protects. Then grant and renew a new lease, and campaign or acquire the lock again before you resume that work.",
    "raftarium/client":
      "The lock is lost when the signal `lost` of `lock` or `campaign` is aborted.",
  },
  "watch-not-resumed": {
    impact: "The program works with outdated data until it is restarted.",
    general:
      "Watch in a loop, and resume after the last revision that was received. If the auth token was rejected, log in again and open a new stream.",
    protocol: "The watch has ended when its stream fails or closes, or a response has `canceled`.",
    Go: "When the watch channel closes, call `Watch` again with `WithRev(last + 1)`.",
    Java: "jetcd resumes a watcher after some errors, so after `onError`, `close()` the old watcher before you watch again with `withRevision(last + 1)`. Do not also watch again in `onCompleted`, which `close()` calls.",
    Python: "Catch the exception, and watch again with `start_revision=last + 1`.",
    "Node.js":
      "The watcher reconnects by itself, but not after an `error` event: create a new one.",
    "raftarium/client":
      "`watch` resumes by itself, but not after it throws: call it again with `fromRevision: last + 1n`.",
  },
  "compaction-ignored": {
    impact: "The program keeps values that have since been changed or deleted.",
    general:
      "After a compaction, read the range again, replace the cache, and watch from the read's revision plus one.",
    protocol: "A compacted watch receives a response with `canceled` and `compact_revision`.",
    Go: "The watch response's `Err()` is `rpctypes.ErrCompacted`.",
    Java: "The listener's `onError` receives a `CompactedException`.",
    Python: "The watch raises `RevisionCompactedError`.",
    "Node.js": "The watcher emits an `error` event.",
    "raftarium/client": "`watch` throws a `CompactedError`.",
  },
  "events-skipped": {
    impact: "The program keeps an outdated value until that key changes again.",
    general:
      "Start each watch one revision after the last read or event, or read the range after the watch was created.",
    protocol: "Set `start_revision` in the request; the read's revision is in its response header.",
    Go: "Pass `clientv3.WithRev(response.Header.Revision + 1)`.",
    Java: "Pass `WatchOption.builder().withRevision(revision + 1)`.",
    Python: "Pass `start_revision=response.header.revision + 1`.",
    "Node.js": "Call `startRevision()` on the watch builder.",
    "raftarium/client": "Pass `fromRevision: header.revision + 1n` to `watch`.",
  },
  "calls-not-resumed": {
    impact: "The process looks alive, but this part of its work has stopped.",
    general:
      "Handle errors inside the loop that makes the calls, and retry indefinitely, with backoff.",
    protocol: "Give each request a timeout, and log in again when a token is rejected.",
    Go: "Give each call a context with a timeout, and do not return from the goroutine on an error.",
    Java: "An exception cancels a task of a `ScheduledExecutorService`, so catch it in the task.",
    Python: "An exception ends the thread, so catch it inside the loop.",
    "Node.js": "Schedule the next call in a `finally` block, and give each call a `deadline`.",
    "raftarium/client": "Continue the loop after the outcomes `failed` and `unknown`.",
  },
  "busy-loop": {
    impact: "The loop wastes CPU time, and can overload etcd while it recovers.",
    general: "Wait between attempts, with exponential backoff and jitter.",
    protocol:
      "A node without a leader can reject a call at once, so a timeout does not slow a loop.",
    Go: "Also check for a closed channel, from which a receive returns at once.",
    Java: "Schedule the retry from `onError` instead of calling again at once.",
    Python: "Call `time.sleep()` in the `except` branch.",
    "Node.js": "Await a timer in the `catch` branch or the `error` handler.",
  },
  "no-failover": {
    impact: "The loss of one node stops the program, although the cluster still works.",
    general:
      "Give the client the addresses of all nodes, unless a load balancer is in front of them.",
    protocol: "Try the next address when a connection fails.",
    Go: "List them in `clientv3.Config.Endpoints`.",
    Java: "Pass them to `Client.builder().endpoints()`.",
    Python: "Create a client for the next address when a call fails.",
    "Node.js": "List them in the `hosts` option.",
    "raftarium/client": "Pass them all to `connectNodes`.",
  },
  "resource-leak": DUPLICATE_FIX,
  "resource-duplicated": DUPLICATE_FIX,
  "startup-not-retried": {
    impact: "An instance that starts during an outage looks alive, but never does this work.",
    general: "Retry the first calls with backoff, or exit so that a supervisor starts it again.",
  },
  "key-not-restored": {
    impact: "Callers cannot find this instance, although it still renews its lease.",
    general: "Unless a deletion is meant to drain the instance, watch the key and put it again.",
  },
  "check-failed": {
    impact: "The program's calls to etcd have recovered, but your own assertion no longer holds.",
    general: "Look for state that the program does not rebuild after this failure.",
  },
  "stale-on-isolated-node": {
    impact: "The program uses outdated data, without an error, until the partition ends.",
    general: "Make the watch fail when its node has no leader, and then watch at another node.",
    protocol:
      "Send the metadata `hasleader: true` (in JSON, the header `Grpc-Metadata-Hasleader`), or read the range periodically with a deadline.",
    Go: "Watch with `clientv3.WithRequireLeader(ctx)`, and set `DialKeepAliveTime`.",
    Java: "Use `withRequireLeader(true)` in the `WatchOption`, and set `keepaliveTime`.",
    Python:
      "etcd3's watches have no option to require a leader, so read the range periodically with a timeout.",
    "Node.js":
      "etcd3's watches have no option to require a leader, so read the range periodically with a deadline.",
  },
  "stuck-on-frozen-node": FROZEN_NODE_FIX,
  "calls-hang-on-frozen-node": FROZEN_NODE_FIX,
  "writes-lost-on-frozen-node": {
    impact:
      "One unresponsive node costs the program many writes, although the cluster still works.",
    general:
      "Stop using a node after a call to it has timed out, and send the write to another node if repeating it is safe.",
    protocol: "Try the node again only after it has answered a health check.",
  },
  "write-without-lock": {
    impact: "A former holder of the lock can overwrite the work of the current one.",
    general:
      "If the lock protects this key, write it in a transaction that compares the create revision of the lock's key.",
    protocol: "Pass that revision to other systems as a fencing token.",
    Go: "Use `Txn(ctx).If(mutex.IsOwner())`.",
    Java: "Use a `Cmp` with `CmpTarget.createRevision()`.",
    Python: "Use `client.transactions.create(key) == revision`.",
    "Node.js": 'Use `client.if(key, "Create", "==", revision)`.',
    "raftarium/client":
      "Use `client.txn({ compare: [fenceCompare], success })`, with the lock's `fenceCompare`.",
  },
  "write-repeated": {
    impact: "An operation can take effect twice, or be reported as failed after it succeeded.",
    general:
      "Treat a write without a response as having an unknown outcome. Include a unique id, and read it back before you retry.",
    protocol: "Also check whether the HTTP or gRPC library retries by itself.",
    Go: "Do not wrap transactions in a generic retry loop.",
    Java: "Upgrade jetcd, and avoid `withAutoRetry()`.",
    Python: "Do not wrap transactions in a generic retry decorator.",
    "Node.js": "The default `faultHandling.global` policy retries writes, so replace it.",
    "raftarium/client":
      "Do not retry after the outcome `unknown`, or write through `openSession`, which applies a write once.",
  },
  exited: {
    impact: "A short failure of etcd stops the program until something restarts it.",
    general: "Unless a supervisor restarts the program, retry transient errors with backoff.",
    protocol: "They are UNAVAILABLE (HTTP 503), timeouts and broken connections.",
    Go: "Do not call `log.Fatal` for `codes.Unavailable`, `ErrNoLeader` or an exceeded deadline.",
    Java: "Catch the `ExecutionException` of a call that failed with UNAVAILABLE.",
    Python: "Catch `ConnectionFailedError` and `ConnectionTimeoutError`.",
    "Node.js": "Catch rejected promises, and handle the `error` events of watchers.",
  },
};

/** Returns the usual fix for a client with these user agents. */
export function suggestedFixFor(topic: AdviceTopic, agents: readonly string[]): string {
  const fix = FIXES[topic];
  const isOwn = agents.some((agent) => OWN_AGENT.test(agent));
  const library = isOwn ? "raftarium/client" : usesLibrary(agents) ? languageOf(agents, "") : null;
  // `raftarium/client` hides the protocol, and rejects its field names as options.
  const fallback = isOwn ? undefined : fix.protocol;
  const specific = library && fix[library] ? `${library}: ${fix[library]}` : fallback;
  return [fix.general, specific, LIBRARY_ADVICE].filter(Boolean).join(" ");
}

/** Returns one sentence that says why a finding matters. */
export function impactOf(topic: AdviceTopic): string {
  return FIXES[topic].impact;
}
