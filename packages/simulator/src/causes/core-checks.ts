/** Passes each step of a Raft core to its internal invariants and to the cause checks. */
import type { Input as NodeInput } from "@raftarium/node";
import type { Effect, Input, Raft, RaftOptions } from "@raftarium/raft";
import { serverIdOf } from "@raftarium/sim-environment/base/server-identity";
import type { NodeCauseMonitor } from "@raftarium/sim-environment/checks/monitor";
import { CoreInvariants, CoreStep } from "../core-invariants/index.ts";
import type { CoreHost, CoreView } from "../core-invariants/index.ts";
import { ElectionChecks } from "./election-checks.ts";
import { ReadChecks } from "./read-checks.ts";
import { ReplicationChecks } from "./replication-checks.ts";

/**
 * Adds the internal invariants and the cause checks to a core. `raft` must already be wrapped by
 * `tapRaft`, so that the invariant checker sees each step first.
 */
export function monitorCore(raft: Raft, options: RaftOptions, monitor: NodeCauseMonitor): Raft {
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

function hostOf(monitor: NodeCauseMonitor, reads: ReadChecks): CoreHost {
  const { nodeId, serverId, serverIdAt, run } = monitor;
  return {
    fail: (invariant, detail) => monitor.fail(invariant, detail),
    hasDurableOwnVote: (term) => run.checker.hasDurableVote(serverId, term, nodeId),
    durableIndex: () => run.checker.durableIndexOf(serverId),
    isListedIn: ({ addresses }) => serverIdAt(nodeId, addresses[nodeId]) === serverId,
    isReplaced(peerId, before, after) {
      const [old = "", current = ""] = [before.addresses[peerId], after.addresses[peerId]];
      return (
        old !== "" && current !== "" && serverIdAt(peerId, old) !== serverIdAt(peerId, current)
      );
    },
    holdsLease() {
      if (!reads.holdsLease()) return false;
      monitor.reach("a read is served from a leader lease");
      return true;
    },
  };
}

class CoreChecks {
  readonly #monitor: NodeCauseMonitor;
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #invariants: CoreInvariants;
  readonly #elections: ElectionChecks;
  readonly #replication: ReplicationChecks;
  readonly #reads: ReadChecks;
  /** The highest index that any node had committed before the current step. */
  #clusterCommitIndex = 0;

  constructor(raft: Raft, options: RaftOptions, monitor: NodeCauseMonitor) {
    const core = raft.inside() as CoreView;
    const step = new CoreStep(core);
    this.#monitor = monitor;
    this.#core = core;
    this.#step = step;
    this.#elections = new ElectionChecks(core, step, options, monitor);
    this.#replication = new ReplicationChecks(core, step, options, monitor);
    this.#reads = new ReadChecks(core, step, options, monitor);
    this.#invariants = new CoreInvariants(core, step, hostOf(monitor, this.#reads));
  }

  beforeStep(input: Input): void {
    this.#step.begin(this.#core, input);
    this.#clusterCommitIndex = this.#monitor.run.checker.commitIndex;
  }

  /**
   * Returns true if a message comes from a different copy of the sender's data directory than the
   * one whose address is in the configuration.
   */
  #isFromCopy({ from, message, sender }: NodeInput & { kind: "message" }): boolean {
    const { serverIdAt } = this.#monitor;
    const logged = this.#step.configurationBefore.addresses[from] ?? "";
    // A ReadIndex response is exempt: only a leader sends one, and a lagging follower may not know
    // that leader as a member yet.
    if (logged === "" || message.type === "read-index-response") return false;
    const instance = sender?.instance;
    return (instance === undefined ? from : serverIdOf(instance)) !== serverIdAt(from, logged);
  }

  afterStep(effects: readonly Effect[]): void {
    const step = this.#step;
    const { input } = step;
    if (input.kind === "message") {
      const { envelope, run } = this.#monitor;
      step.sentAtUs = envelope!.sentAtUs;
      const isImpostor = run.impostorEnvelopes.size > 0 && run.impostorEnvelopes.has(envelope!);
      step.isFromMember = !isImpostor && !this.#isFromCopy(input);
      if (isImpostor) this.#monitor.reach("a node receives a message from an impostor");
    }
    this.#elections.onInput(effects);
    this.#replication.onInput(this.#clusterCommitIndex);
    this.#reads.onInput();
    this.#invariants.check(effects);
    for (const effect of effects) {
      if (effect.kind !== "send") {
        this.#replication.onEffect(effect);
        this.#reads.onEffect(effect);
        continue;
      }
      const { to, message } = effect;
      this.#elections.onSend(to, message);
      this.#replication.onSend(to, message);
      this.#reads.onSend(message);
    }
  }
}
