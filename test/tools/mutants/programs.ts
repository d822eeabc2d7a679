/** Bugs in what nodes do for programs that watch keys, hold leases, or wait for a lock. */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const PROGRAMS: readonly Mutant[] = [
  {
    bug: "a watch loses an event between history and now",
    world: worlds.WATCHES,
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "this.isSynced = this.next >= nextRevision;",
        to: "this.isSynced = this.next >= nextRevision - 1;",
      },
    ],
  },
  {
    bug: "the header of a watch names a revision whose events are still to come",
    world: worlds.WATCHES,
    packageName: "kv",
    patches: [
      {
        file: "watch/watch-stream.ts",
        from: "      if (!isSynced) return;\n",
        to: "",
      },
    ],
  },
  {
    bug: "a lagging member reports progress below the start of a watch",
    world: worlds.WATCHES,
    packageName: "kv",
    patches: [
      {
        file: "watch/watch-stream.ts",
        from: "return this.#stream.watches.revision >= (this.#creation.startRevision ?? 0);",
        to: "return true;",
      },
    ],
  },
  {
    bug: "a watch of a slow client goes on after what it had no room for",
    world: worlds.WATCHES,
    packageName: "kv",
    patches: [
      {
        file: "watch/watches.ts",
        from: "      this.fallBehind(revision, null);",
        to: "      this.fallBehind(revision + 1, null);",
      },
    ],
  },
  {
    bug: "a late keep-alive revives a lease whose end is on its way",
    world: worlds.LATE_ENDS,
    packageName: "kv",
    patches: [
      {
        file: "lease/lessor.ts",
        from: "if (lease === undefined || this.#expired.has(lease) || this.#remainingMs(lease) <= 0) return 0;",
        to: "if (lease === undefined) return 0;",
      },
    ],
  },
  {
    bug: "a lease's time goes on while others lead",
    world: worlds.LEASE_HOLDERS,
    packageName: "kv",
    patches: [
      {
        file: "lease/lessor.ts",
        from: "      this.#expiresAtMs = new WeakMap();\n",
        to: "",
      },
    ],
  },
  {
    bug: "whoever waits for a lock has it once the one before has gone",
    world: worlds.LEASE_HOLDERS,
    packageName: "kv",
    patches: [
      {
        file: "lease/wait-queue.ts",
        from: '    yield { kind: "change", watched, fromRevision: revision + 1 };',
        to: '    yield { kind: "change", watched, fromRevision: revision + 1 };\n    return true;',
      },
    ],
  },
];
