/**
 * Mutants for a past bug that elected two leaders in one term. The simulator needed 14,198 seeds to
 * observe the two leaders.
 */
import type { Mutant } from "./mutant.ts";

export const LATE_VOTE_MUTANTS: readonly Mutant[] = [
  {
    // The core no longer counts votes that arrive late, so the first three patches restore that
    // feature.
    bug: "late votes and pre-votes share a map after a victory by a late vote",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "  readonly votes = new Map<NodeId, boolean>();",
        to: "  votes = new Map<NodeId, boolean>();\n  lateVotes = new Map<NodeId, boolean>();",
      },
      {
        file: "election.ts",
        from: '  startCampaign(core, "pre-candidate", reason);',
        to: `  if (core.role === "candidate") core.lateVotes = new Map(core.votes);
  startCampaign(core, "pre-candidate", reason);`,
      },
      {
        file: "election.ts",
        from: "  core.term = term;\n",
        to: "  core.term = term;\n  core.lateVotes.clear();\n",
      },
      {
        file: "election.ts",
        from: '  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;',
        to: `  if (core.role === "pre-candidate" && !preVote && message.term === core.term) {
    if (!core.lateVotes.has(core.id) || core.lateVotes.has(from)) return;
    core.lateVotes.set(from, voteGranted);
    if (tally(core.configuration, core.lateVotes) !== "won") return;
    core.role = "candidate";
    core.votes = core.lateVotes;
    return becomeLeader(core);
  }
  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;`,
      },
    ],
  },
  {
    // This mutant injects the effect of the previous mutant's shared map directly.
    bug: "a pre-vote that arrives during the election counts as a vote",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: '  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;',
        to: `  if (core.role === "candidate" && preVote && voteGranted && message.term === core.term) {
    return recordVote(core, from, true);
  }
  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;`,
      },
    ],
  },
];
