/** Checks the simulator's internal invariants after each step of a core in the model checker. */
import type { Violation } from "@raftarium/checker";
import type { Effect, Input, Raft } from "@raftarium/raft";
import { CoreInvariants, CoreStep } from "@raftarium/simulator/core-invariants";
import type { CoreHost, CoreView } from "@raftarium/simulator/core-invariants";
import { logOnDisk, type Disk } from "./disk.ts";

export class CheckedCore {
  readonly raft: Raft;
  /** The first violation in a step that was not replayed. */
  violation: Violation | null = null;
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #invariants: CoreInvariants;
  /** The node's disk during a new step, or null during a replay. */
  #disk: Disk | null = null;

  constructor(raft: Raft) {
    this.raft = raft;
    this.#core = raft.inside() as CoreView;
    this.#step = new CoreStep(this.#core);
    this.#invariants = new CoreInvariants(this.#core, this.#step, this.#createHost());
  }

  /**
   * Replays a step without checking it again. The invariants need the step's messages as history.
   */
  replay(input: Input): void {
    this.#step.begin(this.#core, input);
    this.#invariants.follow(this.raft.step(input));
  }

  step(input: Input, disk: Disk): readonly Effect[] {
    this.#disk = disk;
    this.#step.begin(this.#core, input);
    const effects = this.raft.step(input);
    this.#invariants.check(effects);
    return effects;
  }

  /**
   * Returns the environment that the invariants query. The model checker never copies a node, and
   * it checks lease reads by their results, so those queries have constant answers.
   */
  #createHost(): CoreHost {
    const { id, options } = this.#core;
    return {
      fail: (invariant, detail) => {
        if (this.#disk === null) return;
        this.violation ??= { invariant, explanation: `node ${id} ${detail}`, nodeIds: [id] };
      },
      hasDurableOwnVote: (term) => {
        const stored = this.#disk?.hardState ?? { term, votedFor: id };
        return stored.term > term || (stored.term === term && stored.votedFor === id);
      },
      durableIndex: () => (this.#disk === null ? Infinity : logOnDisk(this.#disk).length),
      isListedIn: () => true,
      isReplaced: () => false,
      holdsLease: () => options.leaseReads,
    };
  }
}
