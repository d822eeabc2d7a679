/** Mutants that appear only around a snapshot that replaces a longer, conflicting log. */
import type { Swarm } from "@raftarium/simulator";
import type { Mutant } from "./mutant.ts";

const overrides: Partial<Swarm> = {
  nodeCount: 3,
  clientCount: 1,
  snapshotEntries: 8,
  trailingEntries: 0,
  uncommittedBytesMax: 1 << 22,
  recoveryCheckRate: 0.05,
  faults: [{ kind: "conflicting log", intervalUs: 3_000_000, durationUs: 1 }],
};

const withStaleMessages: Partial<Swarm> = {
  ...overrides,
  network: {
    delayUsMin: 500,
    jitterUs: 1000,
    dropRate: 0,
    duplicateRate: 0,
    staleRate: 0.5,
    reorder: false,
    cutsStopFlying: true,
  },
};

/** A crash interrupts each installation. */
const withCrashes: Partial<Swarm> = {
  ...overrides,
  triggers: [
    {
      probe: "a snapshot replaces a longer log",
      kind: "installation interrupted",
      rate: 1,
      delayUsMax: 1,
      durationUs: 1,
    },
  ],
};

export const CONFLICTING_LOG_MUTANTS: readonly Mutant[] = [
  {
    bug: "a snapshot keeps the configurations of the discarded entries after its index",
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: "core.configurations = [snapshot];",
        to: "core.configurations = [snapshot, ...core.configurations.filter((at) => at.configurationIndex > snapshot.index)];",
      },
    ],
    overrides,
  },
  {
    bug: "the indexes of a longer log still count as durable after a snapshot has replaced it",
    packageName: "raft",
    patches: [
      {
        file: "log.ts",
        from: "    this.durableIndex = 0;",
        to: "    if (this.durableIndex <= index) this.durableIndex = 0;",
      },
    ],
    overrides,
  },
  {
    bug: "a delayed snapshot is installed if its last entry has been compacted",
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "if (index <= core.commitIndex ||",
        to: "if ((index <= core.commitIndex && index >= core.log.baseIndex) ||",
      },
    ],
    overrides: withStaleMessages,
  },
  {
    bug: "the proposal at a restored snapshot's index is reported as applied",
    packageName: "node",
    patches: [
      {
        file: "pending-proposals.ts",
        from: "    this.#markUnknownThrough(index);\n",
        to:
          '    this.#accepted.take(index)?.done({ kind: "applied", index, term, result: undefined });\n' +
          "    this.#markUnknownThrough(index);\n",
      },
    ],
    overrides,
  },
  {
    bug: "the proposals of earlier terms that a snapshot covers are reported as superseded",
    packageName: "node",
    patches: [
      {
        file: "pending-proposals.ts",
        from: "    this.#markUnknownThrough(index);\n    this.#committedIn(term);",
        to: "    this.#committedIn(term);\n    this.#markUnknownThrough(index);",
      },
    ],
    overrides,
  },
  {
    bug: "storage does not reset a WAL that has another term at a received snapshot's index",
    packageName: "storage",
    patches: [{ file: "storage.ts", from: "|| logTerm === term;", to: "|| logTerm !== null;" }],
    overrides,
  },
  {
    bug: "recovery keeps the entries after a snapshot without comparing the terms",
    packageName: "storage",
    patches: [
      { file: "wal/recovery.ts", from: " && (logTerm === null || logTerm === term);", to: ";" },
    ],
    overrides: withCrashes,
  },
  {
    bug: "recovery discards a longer, conflicting log only in memory",
    packageName: "storage",
    patches: [
      {
        file: "wal/recovery.ts",
        from: "mustReset: !matchesSnapshot,",
        to: "mustReset: !matchesSnapshot && logTerm === null,",
      },
    ],
    overrides: withCrashes,
  },
];
