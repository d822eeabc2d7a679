/** Every vote that a node counts was cast in that term, and a quorum of them precedes each new role. */
import type { NodeId } from "@raftarium/raft";
import { formatConfiguration } from "@raftarium/sim-environment/checks/configuration-chain";
import { isQuorum, formatNodeIds } from "./core-step.ts";
import type { CoreHost, CoreStep, CoreView } from "./core-step.ts";

export class VoteInvariants {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #host: CoreHost;
  /** The members whose vote of the current term has arrived. */
  readonly #votes = new Set<NodeId>();
  /** The members whose pre-vote for the next term has arrived. */
  readonly #preVotes = new Set<NodeId>();

  constructor(core: CoreView, step: CoreStep, host: CoreHost) {
    this.#core = core;
    this.#step = step;
    this.#host = host;
  }

  check(): void {
    const [core, step] = [this.#core, this.#step];
    const { message } = step;
    if (message?.type === "request-vote-response" && message.voteGranted && step.isFromMember) {
      const { term, preVote } = message;
      if (preVote && term === step.termBefore + 1) this.#preVotes.add(step.from);
      if (!preVote && term === step.termBefore) this.#votes.add(step.from);
    }
    if (core.term !== step.termBefore) {
      if (core.votedFor === core.id) this.#checkCandidacy();
      this.#votes.clear();
      this.#preVotes.clear();
    }
    const hasWon = core.role === "leader" && step.roleBefore !== "leader";
    if (hasWon) this.#checkVictory();
    if (hasWon || core.role === "candidate" || core.role === "pre-candidate") this.#checkCounted();
  }

  #checkCounted(): void {
    const { id, role, term, votes } = this.#core;
    const isPreVote = role === "pre-candidate";
    for (const [voter, isGranted] of votes) {
      if (!isGranted) continue;
      if (voter !== id) {
        if ((isPreVote ? this.#preVotes : this.#votes).has(voter)) continue;
        const vote = isPreVote ? `pre-vote for term ${term + 1}` : `vote in term ${term}`;
        this.#host.fail("internal state", `counts a ${vote} that node ${voter} has not cast`);
      } else if (!isPreVote && !this.#host.hasDurableOwnVote(term)) {
        this.#host.fail(
          "internal state",
          `counts its own vote in term ${term} before it is durable`,
        );
      }
    }
  }

  #checkCandidacy(): void {
    const { id, term, configuration, options } = this.#core;
    const { input, message } = this.#step;
    const knowsLeaderIsGone = input.kind === "campaign" && typeof input.endedTerm === "number";
    if (!options.preVote || message?.type === "timeout-now" || knowsLeaderIsGone) return;
    if (isQuorum(configuration, (voter) => voter === id || this.#preVotes.has(voter))) return;
    this.#host.fail(
      "rules of Figure 2",
      `starts an election for term ${term} with pre-votes from ${formatNodeIds(this.#preVotes)}, ` +
        `which is no quorum of (${formatConfiguration(configuration)})`,
    );
  }

  #checkVictory(): void {
    const { id, term } = this.#core;
    const { configurationBefore: configuration } = this.#step;
    const votes = new Set(this.#votes);
    if (this.#host.hasDurableOwnVote(term) && this.#host.isListedIn(configuration)) votes.add(id);
    if (isQuorum(configuration, (voter) => votes.has(voter))) return;
    this.#host.fail(
      "election safety",
      `leads term ${term} with the durable votes of ${formatNodeIds(votes)}, ` +
        `which is no quorum of (${formatConfiguration(configuration)})`,
    );
  }
}
