/**
 * Refuses a definition the data that it wrote inside a byte-level wrapper, and the reverse. From cluster
 * version 5, they have different entries and count `context.index` differently, so ids would repeat.
 */
import type { LogIndex, RecoveredState } from "@raftarium/raft";
import { rulesFor } from "../rules.ts";
import { UNKNOWN_CHECKSUM } from "../values/checksums.ts";
import { readReplicaEntry, type ChecksumRange } from "./base/entries.ts";
import type { ReplicaState } from "./base/snapshot-header.ts";

type Writer = "a definition" | "a byte-level state machine";

export class WriterCheck {
  readonly #own: Writer;
  /** The writer of the last command in the recovered log, which outranks that of its snapshot. */
  #logged: { readonly snapshotIndex: LogIndex; readonly writer: Writer } | null = null;
  /** The index of the recovered snapshot if only its writer tells who wrote the commands behind the switch. */
  #decidingIndex: LogIndex | null = null;

  constructor(isDefined: boolean) {
    this.#own = isDefined ? "a definition" : "a byte-level state machine";
  }

  checkLog({ snapshot, entries }: RecoveredState): void {
    const snapshotIndex = snapshot?.index ?? 0;
    let [isEmpty, hasSwitched] = [snapshot === null, false];
    // A definition's leader could append commands behind its switch, until its next checkpoint.
    let isBehindSwitch = !isEmpty;
    let unattributed: LogIndex[] = [];
    let writer: Writer | null = null;
    for (const { kind, index, data } of entries) {
      if (kind !== "command" || index <= snapshotIndex) continue;
      const entry = readReplicaEntry(data);
      if (entry.kind === "switch" && !hasSwitched && rulesFor(entry).storesEffects)
        [hasSwitched, isBehindSwitch, unattributed, writer] = [true, !isEmpty, [], null];
      else if (entry.kind === "checkpoint") {
        isBehindSwitch = false;
        // A definition ignores those commands, so they have no checksums.
        if (unattributed.some((each) => hasChecksum(entry, each)))
          writer ??= "a byte-level state machine";
      } else if (entry.kind === "batch") writer = "a definition";
      else if (entry.kind === "command" && isBehindSwitch) unattributed.push(index);
      else if (entry.kind === "command") writer = "a byte-level state machine";
      isEmpty = false;
    }
    if (writer === null && hasSwitched && unattributed.length > 0)
      this.#decidingIndex = snapshotIndex;
    if (writer === null) return;
    this.#logged = { snapshotIndex, writer };
    if (hasSwitched) this.#require(writer);
  }

  /** @param storedHash the header's hash of the state, which only a byte-level machine stores */
  checkSnapshot(header: ReplicaState, storedHash: number, index: LogIndex): void {
    if (index === this.#decidingIndex && storedHash !== 0)
      return this.#require("a byte-level state machine");
    if (!rulesFor(header).storesEffects) return;
    if (this.#logged?.snapshotIndex === index) return this.#require(this.#logged.writer);
    if (header.commandNumber === 0 || storedHash !== 0) this.#require("a byte-level state machine");
    // `restore` also accepts a byte-level machine that lacks `stateHash`, and gives it this number.
    else if (header.commandNumber !== index) this.#require("a definition");
  }

  #require(writer: Writer): void {
    if (writer === this.#own) return;
    const error = new Error(
      `cannot open the data: expected that of ${this.#own}, found that of ${writer}. A definition ` +
        "inside { name, create } counts as byte-level. The data directory is intact. To change between " +
        "them, run the earlier code, save a backup with node.backup(path), and pass it as restoreFrom to a " +
        "node with an empty dataDir (docs/reference/byte-level-state-machines.md#unwrap-a-definition)",
    );
    throw Object.assign(error, { name: "WriterError" });
  }
}

function hasChecksum({ firstIndex, checksums }: ChecksumRange, index: LogIndex): boolean {
  return (checksums[index - firstIndex] ?? UNKNOWN_CHECKSUM) !== UNKNOWN_CHECKSUM;
}
