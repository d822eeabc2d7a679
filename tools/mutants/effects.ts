/** Mutants of the path on which a leader runs a definition's commands, and replicas apply their effects. */
import type { Mutant, Patch } from "./mutant.ts";

const mutant = (bug: string, patch: Patch): Mutant => ({
  bug,
  packageName: "state-machine",
  patches: [patch],
  runsLedger: true,
});

export const EFFECTS_MUTANTS: readonly Mutant[] = [
  mutant("a node that has run a slow command helps to depose the next leader that runs it", {
    file: "replica/batches/slow-commands.ts",
    from: "2 * (durationMs + electionMs)",
    to: "0",
  }),
  mutant("a pause inside a command delays the failovers of later leaders", {
    file: "replica/batches/slow-commands.ts",
    from: "this.#readyMs < expiryMs",
    to: "expiryMs > -1",
  }),
  mutant("a slow timer that is always due starves the clients", {
    file: "replica/batches/batch-proposer.ts",
    from: "if (restMs > 0) this.#restEndMs = this.#host.ports.monotonicMs() + restMs;",
    to: "this.#restEndMs = -Infinity;",
  }),
  {
    ...mutant("a preferred voter that has run a slow command takes the leadership back", {
      file: "replica/coordinator.ts",
      from: "this.#slowCommands.withholdsPriority",
      to: "false",
    }),
    overrides: { priorities: true },
  },
  mutant("a timer fires before its delay has passed by the clock of Date", {
    file: "replica/batches/batch-proposer.ts",
    from: "(this.#longTurns.get(timer.setMs) ?? TIMER_MARGIN_MS)",
    to: "0",
  }),
  mutant("a leader whose clock the majority contradicts runs commands", {
    file: "replica/leader.ts",
    from: "this.#isYielding = this.#seekRightClock();",
    to: "",
  }),
  mutant("a leader whose clock is behind the time runs commands unless a majority contradicts it", {
    file: "replica/switches/clock.ts",
    from: "!isBehind(0) && ",
    to: "",
  }),
  mutant("a batch is applied although its tip belongs to an earlier term", {
    file: "replica/batches/batch-applier.ts",
    from: "term !== entryTerm || ",
    to: "",
  }),
  mutant("a batch is applied after a gap in the command numbers", {
    file: "replica/batches/batch-applier.ts",
    from: " || firstNumber !== state.commandNumber + 1",
    to: "",
  }),
  mutant("a batch is applied although one of its parts is missing", {
    file: "replica/batches/batch-applier.ts",
    from: 'if (offset !== sizeOfParts(before)) return "ignored";',
    to: "",
  }),
  {
    ...mutant("a batch is completed with the parts of another one", {
      file: "replica/batches/batch-applier.ts",
      from: "earlier?.term === term && earlier.serial === serial",
      to: "earlier !== null",
    }),
    // The bug needs the refusal of one batch's last parts, and of the next batch's first ones.
    overrides: { knobs: { "batch.partBytesMax": 150 }, faults: [], nodeCount: 1 },
  },
  mutant("a restored snapshot loses the parts of an incomplete batch", {
    file: "replica/snapshots.ts",
    from: "Object.assign(replica.state, state);",
    to: "Object.assign(replica.state, state, { partialBatch: null });",
  }),
  mutant("a leader makes a tip before a majority has confirmed the hash at the switch", {
    file: "replica/comparison/verifier.ts",
    from: " && verifiedIndex >= this.baseIndex",
    to: "",
  }),
  {
    ...mutant("a leader keeps its tip after a refused batch", {
      file: "replica/batches/batch-proposer.ts",
      from: "if (!isApplied && tip === this.#tip) this.discardTip();",
      to: "",
    }),
    // The next election would replace the tip, and hide the bug.
    overrides: { nodeCount: 2, clientCount: 1, faults: [] },
  },
  mutant("a leader acknowledges the commands of a batch that the replicas have ignored", {
    file: "replica/batches/batch-proposer.ts",
    from: ' && outcome.result === "batch-applied"',
    to: "",
  }),
  mutant("a timer whose command throws is dropped", {
    file: "machine/defined-replica.ts",
    from: "postponeTimer(timer, error, context.timeMs)",
    to: "null",
  }),
];
