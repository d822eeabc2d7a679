/** The in-memory disk of a scenario node. Every write is durable immediately. */
import type { Effect, Entry, HardState, RecoveredState, SnapshotMetadata } from "@raftarium/raft";

type EffectOf<Kind extends Effect["kind"]> = Extract<Effect, { kind: Kind }>;

export class Disk {
  snapshot: SnapshotMetadata | null = null;
  /** The data of the latest snapshot, or null if there is none. */
  snapshotBytes: Uint8Array | null = null;
  #hardState: HardState = { term: 0, votedFor: null, commitIndex: 0 };
  #entries: readonly Entry[] = [];
  /** The bytes received so far of an incoming snapshot. */
  #incoming: readonly number[] = [];

  recovered(): RecoveredState {
    const { snapshot } = this;
    const entries = this.#entries.filter(({ index }) => index > (snapshot?.index ?? 0));
    return { hardState: this.#hardState, snapshot, entries };
  }

  /** Simulates a crash, which discards an incomplete incoming snapshot. */
  crash(): void {
    this.#incoming = [];
  }

  write({ hardState, entries }: EffectOf<"persist">): void {
    const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
    this.#entries = [...this.#entries.filter(({ index }) => index < first), ...entries];
    this.#hardState = hardState ?? this.#hardState;
  }

  writeChunk({ offset, data, done, snapshot }: EffectOf<"persist-snapshot-chunk">): void {
    this.#incoming = [...(offset === 0 ? [] : this.#incoming), ...data];
    if (!done) return;
    const { index, term } = snapshot;
    const agrees = this.#entries.some((entry) => entry.index === index && entry.term === term);
    this.#entries = agrees ? this.#entries.filter((entry) => entry.index > index) : [];
    this.snapshot = snapshot;
    this.snapshotBytes = Uint8Array.from(this.#incoming);
  }

  readChunk({ offset, bytesMax }: EffectOf<"read-snapshot-chunk">): {
    readonly data: Uint8Array;
    readonly done: boolean;
  } {
    const bytes = this.snapshotBytes ?? new Uint8Array(0);
    const data = bytes.slice(offset, offset + bytesMax);
    return { data, done: offset + data.length >= bytes.length };
  }
}
