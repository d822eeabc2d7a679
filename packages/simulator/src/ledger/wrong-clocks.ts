/**
 * The clocks of a ledger's nodes. In the end it sets those of the voters wrong, and checks which voters
 * run commands, that the commands commit, and that the handovers end.
 */
import { EPOCH_MS } from "@raftarium/machine-testing";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunContext } from "../clients/run-context.ts";
import type { HealedVoters } from "./healed-voters.ts";

const SKEWS_MS = [0, 0, -300_000, 300_000, -600_000];
/** A leader has learned the voters' clocks after this long, also if one of them is silent. */
const POLLING_US = 2_000_000;
const TIMEOUT_US = 30_000_000;
/** No client's command has an id from this one. */
const FIRST_ID = 3_000_000;
/** A clock that differs from `timeMs` by less than this follows it. */
const MARGIN_MS = 10_000;

export class WrongClocks {
  /** The amount by which each node's clock is ahead. It is 0 for the others. */
  readonly skewsMs = new Map<number, number>();
  readonly #run: RunContext;
  #nextId = FIRST_ID;
  /** The voters whose clocks are compared with that of each leader, or null outside of a check. */
  #compared: { readonly voters: HealedVoters; readonly ids: readonly number[] } | null = null;

  constructor(run: RunContext) {
    this.#run = run;
  }

  wallMs(nodeId: number): number {
    const skewMs = this.skewsMs.get(nodeId) ?? 0;
    return EPOCH_MS + Math.floor(this.#run.timeline.nowUs() / 1000) + skewMs;
  }

  /** Must be called for each command that a leader runs. */
  checkRunner(nodeId: number, timeMs: number): void {
    if (this.#compared === null) return;
    const { voters, ids } = this.#compared;
    const leadMsOf = (id: number): number => this.wallMs(id) - timeMs;
    const countEqual = (id: number): number =>
      ids.filter((other) => leadMsOf(other) === leadMsOf(id)).length;
    const hasMajority = (id: number): boolean => countEqual(id) >= voters.majority;
    const isBehind = leadMsOf(nodeId) < -MARGIN_MS;
    const isContradicted = ids.length - countEqual(nodeId) >= voters.majority;
    const isAhead = isContradicted && leadMsOf(nodeId) > MARGIN_MS;
    const betterId = ids.find((id) =>
      leadMsOf(id) < 0
        ? isBehind && isContradicted && hasMajority(id)
        : isBehind || (isContradicted && hasMajority(id)) || (isAhead && leadMsOf(id) < 1000),
    );
    if (betterId === undefined) return;
    voters.fail(
      `expected node ${nodeId} to hand over before a command, because node ${betterId} has a better clock`,
    );
  }

  check(voters: HealedVoters, rng: Rng): void {
    if (!this.#checkJumpAtLeader(voters, rng)) return;
    const skewsMs = voters.running.map(() => rng.pick(SKEWS_MS));
    this.checkSkews(voters, skewsMs, rng.happens(0.5) ? rng.pick(voters.running) : undefined);
  }

  /** Sets the leader's clock wrong. Another voter must run the next command, and keep the leadership. */
  #checkJumpAtLeader(voters: HealedVoters, rng: Rng): boolean {
    if (!voters.wait(this.#settlingUs)) return false;
    const nodeId = voters.leader?.nodeId;
    if (nodeId === undefined) return false;
    this.skewsMs.set(nodeId, rng.pick([-300_000, 300_000]));
    this.#compared = { voters, ids: voters.running.map((each) => each.nodeId) };
    if (!this.#expectCommit(voters, rng.pick(voters.running))) return false;
    const endUs = this.#run.timeline.nowUs() + 2 * this.#settlingUs;
    const isBack = (): boolean => voters.leader?.nodeId === nodeId;
    const isOver = (): boolean => isBack() || this.#run.timeline.nowUs() >= endUs;
    if (!voters.expect("the time to pass", isOver, 2 * this.#settlingUs)) return false;
    if (isBack()) voters.fail(`expected node ${nodeId} not to lead again with its wrong clock`);
    else this.#run.counts.add("replicas: handover for a wrong clock");
    return !isBack();
  }

  /** Sets the voters' clocks, may stop one voter, and makes each of the others the leader. */
  checkSkews(voters: HealedVoters, skewsMs: readonly number[], stopped?: VirtualProcess): void {
    const { counts, log } = this.#run;
    this.#compared = null;
    const running = voters.running.filter((each) => each !== stopped);
    for (const [at, { nodeId }] of voters.running.entries()) this.skewsMs.set(nodeId, skewsMs[at]!);
    log?.(`the clocks are ahead by ${JSON.stringify(Object.fromEntries(this.skewsMs))} ms`);
    // A paused voter keeps its last report, which must show its new clock.
    if (!voters.wait(POLLING_US)) return;
    stopped?.pause();
    const findLeader = () => running.find((each) => each.isLeader());
    if (!voters.expect("a leader", () => findLeader() !== undefined, TIMEOUT_US)) return;
    // That report no longer counts once a poll has timed out.
    if (!voters.wait(4 * POLLING_US)) return;
    this.#compared = { voters, ids: running.map((each) => each.nodeId) };
    for (const target of running) {
      // A node with a wrong clock hands over each time, although its earlier successors got no command.
      for (let count = 0; count < running.length; count += 1) {
        const leader = findLeader();
        leader?.inside(({ node }) => node.transferLeadership(target.nodeId));
        if (!voters.wait(POLLING_US)) return;
      }
      if (!this.#expectCommit(voters, target)) return;
    }
    // Each preferred voter may take over once, and hand over again.
    if (!voters.wait(POLLING_US + running.length * this.#settlingUs)) return;
    const readTerm = (): number => Math.max(...running.map((each) => each.term()));
    const term = readTerm();
    if (!voters.wait(2 * (POLLING_US + this.#settlingUs))) return;
    if (readTerm() > term) return voters.fail(`expected the handovers to end in term ${term}`);
    counts.add("replicas: handovers among several clocks");
    this.#compared = null;
    stopped?.resume();
  }

  /** A preferred voter takes over after ten election timeouts. */
  get #settlingUs(): number {
    const { priorities, electionTicksMax, tickUs } = this.#run.swarm;
    return (priorities ? 15 : 1) * electionTicksMax * tickUs;
  }

  #expectCommit(voters: HealedVoters, process: VirtualProcess): boolean {
    let isAnswered = false;
    voters.propose(this.#nextId, process, TIMEOUT_US, () => (isAnswered = true));
    this.#nextId += 1;
    return voters.expect("a command to commit", () => isAnswered, TIMEOUT_US);
  }
}
