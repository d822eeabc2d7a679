/** Passes each step of a Raft core to the election, replication and read checks. */
import type { Effect, Input, Raft, RaftOptions } from "@raftarium/raft";
import { CoreStep, type CoreView } from "./core-step.ts";
import { ElectionChecks } from "./election-checks.ts";
import type { NodeMonitor } from "./monitor.ts";
import { ReadChecks } from "./read-checks.ts";
import { ReplicationChecks } from "./replication-checks.ts";

/** Wraps a core that `tapRaft` has wrapped, so that the invariant checker sees each step first. */
export function monitorCore(raft: Raft, options: RaftOptions, monitor: NodeMonitor): Raft {
  const checks = new CoreChecks(raft, options, monitor);
  return {
    ...raft,
    step(input) {
      checks.beforeStep(input);
      const effects = raft.step(input);
      checks.afterStep(effects);
      return effects;
    },
  };
}

class CoreChecks {
  readonly #monitor: NodeMonitor;
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #elections: ElectionChecks;
  readonly #replication: ReplicationChecks;
  readonly #reads: ReadChecks;
  /** The highest index that any node had committed before the current step. */
  #clusterCommitIndex = 0;

  constructor(raft: Raft, options: RaftOptions, monitor: NodeMonitor) {
    const core = raft.inside() as CoreView;
    const step = new CoreStep(core);
    this.#monitor = monitor;
    this.#core = core;
    this.#step = step;
    this.#elections = new ElectionChecks(core, step, options, monitor);
    this.#replication = new ReplicationChecks(core, step, options, monitor);
    this.#reads = new ReadChecks(core, step, options, monitor);
  }

  beforeStep(input: Input): void {
    this.#step.begin(this.#core, input);
    this.#clusterCommitIndex = this.#monitor.run.checker.commitIndex;
  }

  /** Returns true if a message is not from the copy of its sender that the configuration names. */
  #isFromCopy(
    { from, message }: Input & { kind: "message" },
    address: string | undefined,
  ): boolean {
    const { serverIdAt } = this.#monitor;
    const logged = this.#step.configurationBefore.addresses[from] ?? "";
    // Only a leader sends this response, and a lagging follower may not know it as a member yet.
    if (logged === "" || message.type === "read-index-response") return false;
    return serverIdAt(from, address) !== serverIdAt(from, logged);
  }

  afterStep(effects: readonly Effect[]): void {
    const step = this.#step;
    const { input } = step;
    step.effects = effects;
    step.message = null;
    if (input.kind === "tick") step.ticks += 1;
    else if (input.kind === "message") {
      const { envelope, run } = this.#monitor;
      step.message = input.message;
      step.from = input.from;
      step.sentAtUs = envelope!.sentAtUs;
      const isImpostor = run.impostorEnvelopes.size > 0 && run.impostorEnvelopes.has(envelope!);
      step.isFromMember = !isImpostor && !this.#isFromCopy(input, envelope!.sender?.address);
      if (isImpostor) this.#monitor.reach("a node receives a message from an impostor");
    }
    this.#elections.onInput();
    this.#replication.onInput(this.#clusterCommitIndex);
    this.#reads.onInput();
    for (const effect of effects) {
      if (effect.kind !== "send") {
        this.#replication.onEffect(effect);
        this.#reads.onEffect(effect);
        continue;
      }
      const { to, message } = effect;
      this.#elections.onSend(to, message);
      this.#replication.onSend(to, message);
      this.#reads.onSend(to, message);
    }
  }
}
