/**
 * Keeps a node out of elections while its leader is silent for a known reason. The node withholds the
 * tick at which it would campaign, and drops vote requests. To the Raft core these are a slow clock at a
 * follower and lost messages, so they cannot affect safety or a leader's lease.
 */
import type { Message } from "@raftarium/raft";
import type { Raft } from "./addresses/types.ts";
import type { Scheduler } from "./ports.ts";

export class SilenceTolerance {
  readonly #raft: Pick<Raft, "basicStatus" | "waitsFor">;
  readonly #scheduler: Pick<Scheduler, "nowUs">;
  /** The tolerated silence, or 0 if the election timeout applies. */
  #toleratedUs = 0;
  /** The last time at which this node led or heard from a leader. Valid while silence is tolerated. */
  #heardUs = 0;

  constructor(raft: Pick<Raft, "basicStatus" | "waitsFor">, scheduler: Pick<Scheduler, "nowUs">) {
    this.#raft = raft;
    this.#scheduler = scheduler;
  }

  set(toleratedMs: number): void {
    this.#toleratedUs = 1000 * toleratedMs;
    this.#heardUs = this.#scheduler.nowUs();
  }

  withholdsTick(): boolean {
    return this.#isWaiting() && this.#raft.waitsFor().timerTicks === 1 && !this.#isLeader;
  }

  /** Must be called for each message that the node receives. */
  drops(message: Message): boolean {
    if (this.#toleratedUs === 0) return false;
    // A leader that hands over is not silent.
    if (message.type === "request-vote") return !message.leadershipTransfer && this.#isWaiting();
    const isFromLeader = message.type === "append-entries" || message.type === "install-snapshot";
    if (isFromLeader && message.term >= this.#raft.basicStatus().term)
      this.#heardUs = this.#scheduler.nowUs();
    return false;
  }

  get #isLeader(): boolean {
    return this.#raft.basicStatus().role === "leader";
  }

  #isWaiting(): boolean {
    if (this.#toleratedUs === 0) return false;
    const nowUs = this.#scheduler.nowUs();
    if (this.#isLeader) this.#heardUs = nowUs;
    return nowUs < this.#heardUs + this.#toleratedUs;
  }
}
