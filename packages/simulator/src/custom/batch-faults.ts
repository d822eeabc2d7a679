/** Disturbs a leader's batches, and counts the rare situations that they get into. */
import { readReplicaEntry, type Replica, type ReplicaNode } from "@raftarium/state-machine/replica";
import type { CustomMachineHost } from "@raftarium/sim-environment/base/environment";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type { RunContext } from "../clients/run-context.ts";

/** A late refusal lets the leader append further batches behind the missing one. */
const REFUSAL_DELAYS_US = [0, 5000, 100_000];
/** The cause of a refusal often lasts, so the next entry is refused with this probability. */
const REPEATED_REFUSAL_SHARE = 0.5;
/** The entries that an interrupted leader has appended may commit in this time. */
const INTERRUPTION_US_MAX = 300_000;

type Process = CustomMachineHost & { readonly node: ReplicaNode; readonly replica: Replica };

export class BatchFaults {
  readonly #rng: Rng;
  /** The fraction of a batch's entries that the nodes refuse. */
  #refusalShare: number;
  /** The fraction of those entries at which a leader stops appending, and soon restarts. */
  #interruptionShare: number;
  /** The fraction of the pauses between a batch's entries in which a node takes a snapshot. */
  #snapshotShare: number;
  /** A batch that its leader has not appended. A node can append one late, after it is elected again. */
  #stale: { readonly bytes: Uint8Array; readonly term: number } | null = null;

  /** @param isHarsh false to keep most batches, because a user's run should apply many commands */
  constructor(rng: Rng, isHarsh: boolean) {
    this.#rng = rng;
    this.#refusalShare = rng.pick(isHarsh ? [0, 0.02, 0.15] : [0, 0.01, 0.05]);
    this.#interruptionShare = isHarsh ? rng.pick([0, 0.01, 0.05]) : 0;
    this.#snapshotShare = isHarsh ? rng.pick([0, 0.1, 0.5]) : 0;
  }

  stop(): void {
    [this.#refusalShare, this.#interruptionShare, this.#snapshotShare] = [0, 0, 0];
  }

  /** Must be called before the node starts, because it then restores its own snapshot. */
  countRestores({ state, listeners }: Replica, { counts }: RunContext): void {
    const onRestored = (): void => {
      if (state.partialBatch !== null) counts.add("batches: snapshot between parts restored");
    };
    listeners.add({ onRestored });
  }

  watch(process: Process, run: RunContext, restart: () => void): void {
    const { nodeId, node, replica, enter } = process;
    const { counts, timeline, log } = run;
    const { state } = replica;
    const rng = this.#rng;
    const propose = node.propose.bind(node);
    let isInterrupted = false;
    let wasRefused = false;
    node.propose = (bytes, done, onAccepted) => {
      if (isInterrupted) return;
      const entry = readReplicaEntry(bytes);
      if (entry.kind !== "batch") return propose(bytes, done, onAccepted);
      const { term, serial, offset, isLast } = entry;
      if ((state.partialBatch?.term ?? term) < term)
        counts.add("batches: leader change between parts");
      if (offset === 0) this.#appendStale(term, propose, process, run);
      const isRefused = rng.happens(wasRefused ? REPEATED_REFUSAL_SHARE : this.#refusalShare);
      wasRefused = isRefused;
      if (rng.happens(this.#interruptionShare)) {
        log?.(`node ${nodeId} appends nothing from an entry of its batch ${serial} on`);
        isInterrupted = true;
        if (offset === 0 && isLast) this.#stale = { bytes, term };
        // The restart must not run inside the process.
        const restartSoon = (): void => timeline.soon(restart);
        timeline.after(rng.integer(0, INTERRUPTION_US_MAX), () => enter(restartSoon));
      } else if (isRefused) {
        counts.add("batches: refused");
        log?.(`node ${nodeId} refuses an entry of its batch ${serial}`);
        const refuse = (): void =>
          done({ kind: "refused", reason: "overloaded", leaderId: nodeId });
        timeline.after(rng.integer(0, rng.pick(REFUSAL_DELAYS_US)), () => enter(refuse));
      } else {
        const onOutcome: typeof done = (outcome) => {
          if (isLast && outcome.kind === "applied" && state.commandIndex < outcome.index)
            counts.add("batches: ignored");
          done(outcome);
        };
        propose(bytes, onOutcome, onAccepted);
      }
    };
    this.#restoreBetweenParts(process, run, restart);
  }

  /** Sometimes takes a snapshot that holds the parts of an incomplete batch, and restarts from it. */
  #restoreBetweenParts(
    { node, replica }: Process,
    { timeline }: RunContext,
    restart: () => void,
  ): void {
    const { state } = replica;
    let requestedIndex: number | null = null;
    node.follow(() => {
      if (this.#snapshotShare === 0) return;
      if (requestedIndex !== null) {
        if (node.status().snapshotIndex >= requestedIndex) timeline.soon(restart);
      } else if (state.partialBatch !== null && this.#rng.happens(this.#snapshotShare)) {
        requestedIndex = replica.appliedIndex;
        node.requestSnapshot();
      }
    });
  }

  #appendStale(
    term: number,
    propose: ReplicaNode["propose"],
    { nodeId, replica }: Process,
    { counts, checker }: RunContext,
  ): void {
    const stale = this.#stale;
    if (stale === null || stale.term >= term) return;
    this.#stale = null;
    propose(stale.bytes, (outcome) => {
      if (outcome.kind !== "applied") return;
      counts.add("batches: appended in a later term");
      if (replica.state.commandIndex !== outcome.index) return;
      const explanation = `node ${nodeId} applies a batch of term ${stale.term} in an entry of term ${outcome.term}`;
      checker.report({ invariant: "state-machine safety", explanation, nodeIds: [nodeId] });
    });
  }
}
