/** Test helper that generates the output of a small cluster, with one method per node action. */
import { createReader, type ReaderOptions } from "../reader.ts";
import type { Run } from "../run.ts";

type Log = readonly (readonly [term: number, command: string])[];

interface State {
  readonly role?: string;
  readonly term?: number;
  readonly vote?: number;
  readonly commit?: number;
  readonly log?: Log;
}

/** Reads a complete text and returns its runs. */
export function runsOf(text: string, options: Partial<ReaderOptions> = {}): readonly Run[] {
  const reader = createReader(options);
  reader.read(text);
  reader.end();
  return reader.runs();
}

export class PrintedCluster {
  readonly lines: string[] = [];
  readonly #states = new Map<number, Required<State>>();
  #us = 0;

  constructor(nodeCount = 3) {
    for (let node = 0; node < nodeCount; node += 1) this.start(node, nodeCount);
  }

  get text(): string {
    return `${this.lines.join("\n")}\n`;
  }

  get runs(): readonly Run[] {
    return runsOf(this.text);
  }

  print(raft: string, node: number, more: object): void {
    this.#us += 1000;
    this.lines.push(JSON.stringify({ raft, node, us: this.#us, ...more }));
  }

  wait(us: number): void {
    this.#us += us;
  }

  start(node: number, peers = 3, state: State = {}): void {
    this.print("start", node, { peers });
    const blank = { role: "Follower", term: 0, vote: -1, commit: 0, log: [] };
    this.#states.set(node, blank);
    this.state(node, { log: [], ...state });
  }

  /** Prints a `state` event. Omitted fields keep their previous values. */
  state(node: number, change: State): void {
    const state = { ...this.#states.get(node)!, ...change };
    this.#states.set(node, state);
    const { role, term, vote, commit, log } = state;
    const changed = change.log !== undefined && { from: 1, log };
    this.print("state", node, { role, term, vote, commit, ...changed });
  }

  send(from: number, to: number, message: object, arrives = true): void {
    this.print("send", from, { to, message });
    if (arrives) this.print("got", to, { from, message });
  }

  /** Prints an election that `node` wins with the votes of `voters`. */
  elect(node: number, term: number, voters: readonly number[]): void {
    this.state(node, { role: "Candidate", term, vote: node });
    const { log } = this.#states.get(node)!;
    const last = { LastLogIndex: log.length, LastLogTerm: log.at(-1)?.[0] ?? 0 };
    for (const voter of voters) {
      this.send(node, voter, { Term: term, CandidateId: node, ...last });
      this.send(voter, node, { Term: term, VoteGranted: true });
      this.state(voter, { role: "Follower", term, vote: node });
    }
    this.state(node, { role: "Leader" });
  }

  /** Prints the leader storing `log`, replicating it to the nodes in `to`, and committing it. */
  replicate(node: number, log: Log, to: readonly number[]): void {
    this.state(node, { log });
    const { term } = this.#states.get(node)!;
    for (const other of to) {
      const entries = log.map(([of, command]) => ({ Term: of, Command: command }));
      const position = { PrevLogIndex: 0, PrevLogTerm: 0, LeaderCommit: 0 };
      this.send(node, other, { Term: term, ...position, Entries: entries });
      this.state(other, { log });
      this.send(other, node, { Term: term, Success: true });
    }
    this.state(node, { commit: log.length });
  }
}
