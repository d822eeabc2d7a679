/** The cases of a node that enters a term, or changes its role within one (sections 5.1 and 5.2). */
import type { NodeId, Term } from "../../src/index.ts";
import { append, requestVote } from "../../src/testing/messages.ts";
import { Driver, optionsFor, recoveredWith, type Prefix } from "../driver.ts";
import { formatState, formatValue, type Case, type Terms } from "./case.ts";

const LOG: Terms = [1, 1, 2];

interface Event {
  readonly text: string;
  readonly run: (node: Driver) => void;
  readonly keepsTimer?: boolean;
}

const TIMEOUT: Event = { text: "It starts an election.", run: (node) => node.timeOut() };
const VICTORY: Event = { text: "It wins the next election.", run: (node) => node.lead(3) };

const heartbeat = (term: Term): Event => ({
  text: `It hears from node 2, the leader of term ${term}.`,
  run: (node) => node.receive(2, append(term, [0, 0])),
});

const staleCandidate = (term: Term): Event => ({
  text: `It refuses its vote to a candidate of term ${term}, whose log is empty.`,
  run: (node) => node.receive(2, requestVote(term, [0, 0])),
  keepsTimer: true,
});

type State = readonly [term: Term, votedFor: NodeId | null];

const describe = ([term, votedFor]: State): string =>
  `Node 1 has currentTerm ${formatValue(term)} and votedFor ${formatValue(votedFor)}.`;

function termCase(
  before: State,
  events: readonly Event[],
  after: State,
  prefix: Prefix = {},
): Case {
  const texts = events.map(({ text }) => text);
  return {
    situation: [describe(before), `Its log is ${formatState(LOG, prefix)}.`, ...texts].join(" "),
    expected: describe(after),
    run() {
      const recovered = recoveredWith(before[0], LOG, prefix, before[1]);
      const node = new Driver(optionsFor(1, { recovered }));
      node.tick(5);
      for (const { run } of events) run(node);
      const { term, votedFor, lastIndex, electionElapsedTicks } = node.raft.status();
      if (lastIndex < LOG.length) return "Node 1 deletes entries, which may be committed.";
      if (electionElapsedTicks === 0 && events.every(({ keepsTimer }) => keepsTimer))
        return "Node 1 resets its election timer, so a candidate that cannot win delays all others.";
      return describe([term, votedFor]);
    },
  };
}

export const TERM_CASES: readonly Case[] = [
  termCase([4, null], [heartbeat(5)], [5, null]),
  termCase([4, 3], [heartbeat(5)], [5, null]),
  termCase([4, 3], [heartbeat(4)], [4, 3]),
  termCase([4, null], [heartbeat(4)], [4, null]),
  termCase([4, 3], [staleCandidate(9)], [9, null]),
  termCase([4, 3], [TIMEOUT], [5, 1]),
  termCase([4, 3], [TIMEOUT, TIMEOUT], [6, 1]),
  termCase([4, 3], [TIMEOUT, heartbeat(5)], [5, 1]),
  termCase([4, 3], [TIMEOUT, heartbeat(6)], [6, null]),
  termCase([4, 3], [VICTORY, heartbeat(6)], [6, null]),
  termCase([2, 3], [heartbeat(2)], [2, 3], { commitIndex: 2 }),
  termCase([2, 2], [heartbeat(2), heartbeat(3)], [3, null], { commitIndex: 2 }),
  termCase([2, 3], [heartbeat(900)], [900, null], { snapshotIndex: 3 }),
];
