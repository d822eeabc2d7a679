/**
 * The invariants of a core's internal state, which the simulator and the model checker check after
 * every step. They restate two kinds of rule from packages/raft/spec/raft.qnt: everything that a
 * node counts toward a quorum has really happened, and each decision is backed by a quorum. A bug
 * is thus detected in the step that corrupts the state, even if it never leads to a second leader
 * or a lost write.
 */
import type { Effect } from "@raftarium/raft";
import type { CoreHost, CoreStep, CoreView } from "./core-step.ts";
import { checkFieldInvariants, checkNoSharedMutables } from "./fields.ts";
import { LivenessObligations } from "./obligations.ts";
import { ReadInvariants } from "./reads.ts";
import { ReplicationInvariants } from "./replication.ts";
import { VoteInvariants } from "./votes.ts";

export { CoreStep } from "./core-step.ts";
export type { CoreHost, CoreView } from "./core-step.ts";

/**
 * Checks one core, beginning with its first step. Call `step.begin` before each step, and `check`
 * after it.
 */
export class CoreInvariants {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #host: CoreHost;
  readonly #votes: VoteInvariants;
  readonly #replication: ReplicationInvariants;
  readonly #reads: ReadInvariants;
  readonly #obligations: LivenessObligations;

  constructor(core: CoreView, step: CoreStep, host: CoreHost) {
    this.#core = core;
    this.#step = step;
    this.#host = host;
    this.#votes = new VoteInvariants(core, step, host);
    this.#replication = new ReplicationInvariants(core, step, host);
    this.#reads = new ReadInvariants(core, step, host);
    this.#obligations = new LivenessObligations(core, step, host);
  }

  /**
   * Runs only the checks that keep state across steps. Use it to replay an already checked step.
   */
  follow(effects: readonly Effect[]): void {
    this.#votes.check();
    this.#replication.check(effects);
    this.#reads.check(effects);
    this.#obligations.check(effects);
  }

  check(effects: readonly Effect[]): void {
    this.follow(effects);
    // Most steps are ticks that only advance a timer, and these two checks read every field.
    const { input, roleBefore } = this.#step;
    if (input.kind === "tick" && effects.length === 0 && this.#core.role === roleBefore) return;
    checkFieldInvariants(this.#core, this.#host);
    checkNoSharedMutables(this.#core, this.#host);
  }
}
