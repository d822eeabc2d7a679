/** Mutants for watches, leases and locks. */
import { LOCK_CONTENTION, type Mutant } from "./mutant.ts";

export const WATCH_LEASE_LOCK_MUTANTS: readonly Mutant[] = [
  {
    bug: "a watch loses an event between past and live events",
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "if (next > this.revision) this.#addSynced(watch);",
        to: "if (next >= this.revision) this.#addSynced(watch);",
      },
    ],
  },
  {
    bug: "a progress response names a revision whose events are not yet delivered",
    packageName: "kv",
    patches: [
      {
        file: "watch/watch-stream.ts",
        from: "    if (!watches.areSynced(this)) return;\n",
        to: "",
      },
    ],
  },
  {
    bug: "a lagging member reports progress below the start of a watch",
    packageName: "kv",
    patches: [
      {
        file: "watch/watch-stream.ts",
        from: "return this.owner.watches.deliveredRevision >= this.#startRevision;",
        to: "return true;",
      },
    ],
  },
  {
    bug: "a watch skips the revision at which its client applied backpressure",
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "    this.#fallBehind(watch, revision, this.#holdFor(watch));",
        to: "    this.#fallBehind(watch, revision + 1, this.#holdFor(watch));",
      },
    ],
  },
  {
    bug: "a delete at the compacted revision is delivered before the earlier writes of its revision",
    overrides: {
      watcherCount: 30,
      watchesPerStream: 1,
      historyRevisionsMax: 1,
      maintenanceEntries: 2,
      keyCount: 2,
      clientCount: 2,
      readShare: 0,
      deleteShare: 0,
      thinkUs: 100_000,
      restUs: 0,
      valueBytesMax: 8,
      faults: [],
    },
    packageName: "kv",
    patches: [
      {
        file: "watch/events.ts",
        from: "revision, order, kv: null",
        to: "revision, order: 0 * order, kv: null",
      },
    ],
  },
  {
    bug: "a late keep-alive renews a lease whose revocation is pending",
    packageName: "kv",
    overrides: LOCK_CONTENTION,
    patches: [
      {
        file: "lease/lessor.ts",
        from: "if (lease === undefined || this.#expired.has(lease) || this.#remainingMs(lease) <= 0) return 0;",
        to: "if (lease === undefined) return 0;",
      },
    ],
  },
  {
    bug: "a lease's TTL is not reset when a node becomes leader again",
    packageName: "kv",
    patches: [
      {
        file: "lease/lessor.ts",
        from: "      this.#timers = new WeakMap();\n",
        to: "",
      },
    ],
  },
  {
    bug: "a leader that is cut off renews a lease without confirming its leadership",
    packageName: "services",
    patches: [
      {
        file: "request-path/confirm-leadership.ts",
        from: "  node.read((outcome) => {",
        to: '  return done({ kind: "applied", index: 0, term, result: null });\n  node.read((outcome) => {',
      },
    ],
  },
  {
    bug: "a node that knows a leader counts as current, and keeps its watches and lock waiters",
    packageName: "node",
    patches: [{ file: "freshness.ts", from: 'this.#seen.has("read") ||', to: "true ||" }],
  },
  {
    bug: "a waiter acquires a lock as soon as its predecessor leaves the queue",
    packageName: "kv",
    overrides: LOCK_CONTENTION,
    patches: [
      {
        file: "lease/wait-queue.ts",
        from: '    yield { kind: "change", watched, fromRevision: revision + 1 };',
        to: '    yield { kind: "change", watched, fromRevision: revision + 1 };\n    return true;',
      },
    ],
  },
];
