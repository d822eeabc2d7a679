/** Refuses some of a leader's batches, and counts the rare situations that batches get into. */
import { readReplicaEntry, type Replica, type ReplicaNode } from "@raftarium/state-machine/replica";
import type { CustomMachineHost } from "../base/environment.ts";
import type { Rng } from "../base/rng.ts";
import type { RunContext } from "../clients/run-context.ts";

/** A late refusal lets the leader append further batches behind the missing one. */
const REFUSAL_DELAYS_US = [0, 5000, 100_000];

export class BatchFaults {
  readonly #rng: Rng;
  /** The fraction of a batch's entries that the nodes refuse. */
  #refusalShare: number;

  constructor(rng: Rng) {
    this.#rng = rng;
    this.#refusalShare = rng.pick([0, 0.01, 0.05]);
  }

  stop(): void {
    this.#refusalShare = 0;
  }

  watch(
    {
      node,
      replica,
      enter,
    }: CustomMachineHost & { readonly node: ReplicaNode; readonly replica: Replica },
    { counts, timeline, log }: RunContext,
  ): void {
    const { state } = replica;
    const propose = node.propose.bind(node);
    node.propose = (bytes, done, onAccepted) => {
      const entry = readReplicaEntry(bytes);
      if (entry.kind !== "batch") return propose(bytes, done, onAccepted);
      if ((state.partialBatch?.term ?? entry.term) < entry.term)
        counts.add("batches: leader change between parts");
      if (this.#rng.happens(this.#refusalShare)) {
        const { id } = node.basicStatus();
        counts.add("batches: refused");
        log?.(`node ${id} refuses an entry of its batch ${entry.serial}`);
        const refuse = (): void => done({ kind: "refused", reason: "overloaded", leaderId: id });
        timeline.after(this.#rng.integer(0, this.#rng.pick(REFUSAL_DELAYS_US)), () =>
          enter(refuse),
        );
        return;
      }
      const onOutcome: typeof done = (outcome) => {
        if (entry.isLast && outcome.kind === "applied" && state.commandIndex < outcome.index)
          counts.add("batches: ignored");
        done(outcome);
      };
      propose(bytes, onOutcome, onAccepted);
    };
    const onRestored = (): void => {
      if (state.partialBatch !== null) counts.add("batches: snapshot between parts restored");
    };
    replica.listeners.add({ onRestored });
  }
}
