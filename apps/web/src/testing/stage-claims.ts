/** Checks each node's value, lag and mark on the stage against the truth. */
import { nodeOutcomesOf, type FollowedRead } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import type { RaftStatus } from "@raftarium/sim-cluster/testing";
import {
  checkSentence,
  numbersIn,
  statusOf,
  type IndexName,
  type SentenceChecks,
  type TrueClusterState,
} from "./claims.ts";

type Entry = { readonly index: number; readonly term: number };

/** Returns the entries that put a value. A write that was proposed again has several. */
function entriesOf({ truth }: TrueClusterState, value = ""): readonly Entry[] {
  return truth.entriesContaining(value);
}

function isCommitted({ truth }: TrueClusterState, { index, term }: Entry): boolean {
  return truth.committedTerms.get(index) === term;
}

/** Returns the position of a node's log that its last report must at least have covered. */
export function reportedIndexOf(world: TrueClusterState, nodeId: number, index: IndexName): number {
  return world.hasBeenBusy ? world.findLowestIndex(nodeId, index) : statusOf(world, nodeId)[index];
}

function stores(world: TrueClusterState, nodeId: number, { index, term }: Entry): boolean {
  return (
    world.truth.termAt(nodeId, index) === term && statusOf(world, nodeId).durableIndex >= index
  );
}

function votersOf(world: TrueClusterState, nodeId: number, half?: string): readonly number[] {
  return statusOf(world, nodeId).configuration[half === "old" ? "votersOutgoing" : "voters"];
}

const majorityOf = (voters: readonly number[]): number => Math.floor(voters.length / 2) + 1;

/** Checks a count of the voters whose copy of an entry the leader knows of. */
function isCount(
  world: TrueClusterState,
  leaderId: number,
  voters: readonly number[],
  entry: Entry,
  count: number,
): boolean {
  const countIn = ({ progress, durableIndex }: RaftStatus): number =>
    voters.filter(
      (id) =>
        (id === leaderId
          ? durableIndex
          : (progress.find((peer) => peer.nodeId === id)?.matchIndex ?? 0)) >= entry.index,
    ).length;
  const now = statusOf(world, leaderId);
  const reported = world.hasBeenBusy ? world.recent.get(leaderId) : now;
  return count <= countIn(now) && count >= (reported?.term === now.term ? countIn(reported) : 0);
}

const REFUSALS: Readonly<Record<string, string>> = {
  "still had a leader": "hears-leader",
  "had a newer log": "longer-log",
  "had a later term": "later-term",
};

function hasMissed(world: TrueClusterState, nodeId: number, entry: Entry): boolean {
  return (
    isCommitted(world, entry) &&
    (world.truth.termAt(nodeId, entry.index) !== entry.term ||
      reportedIndexOf(world, nodeId, "lastIndex") < entry.index)
  );
}

/** Counts the leader and the voters that have written to it since the latest request began. */
function countResponders(
  world: TrueClusterState,
  leaderId: number,
  voters: readonly number[],
): number {
  const { sentCount } = world.requests.at(-1)!;
  const hasSent = (id: number, type: string): boolean =>
    (world.truth.lastSent.get(`${id} ${leaderId} ${type}`) ?? 0) > sentCount;
  return voters.filter(
    (id) => id === leaderId || hasSent(id, "append-entries-response") || hasSent(id, "read-index"),
  ).length;
}

export const MARK_CLAIMS: SentenceChecks = [
  [
    /^read confirmed by (\d+) (?:node|(old|new) voter)s?(?:, needs (\d+))?$/,
    (world, id, [count, half, needed]) => {
      const voters = votersOf(world, id, half);
      return (
        statusOf(world, id).role === "leader" &&
        Number(count) <= countResponders(world, id, voters) &&
        (needed === undefined
          ? Number(count) >= majorityOf(voters)
          : Number(needed) === majorityOf(voters))
      );
    },
  ],
  [
    /^confirmed the read$/,
    (world, id) => {
      const { nodeId, sentCount } = world.requests.at(-1)!;
      // The leader that has served a follower's read may have stepped down since.
      const servedAt = world.truth.lastSent.get(`${id} ${nodeId} read-index-response`) ?? 0;
      return (
        servedAt > sentCount ||
        world.nodeIds.some((other) => other !== id && countResponders(world, other, [id]) === 1)
      );
    },
  ],
  [
    /^read waits( for a majority)?$/,
    ({ requests }, _, [majority]) =>
      majority === undefined || !requests.at(-1)!.request.serializable,
  ],
  [
    /^(?:read v\d+v|found no key)(, asked nobody)?$/,
    ({ requests }, id, [nobody]) => {
      const { nodeId, request } = requests.at(-1)!;
      return nodeId === id && request.serializable === (nobody !== undefined);
    },
  ],
  [
    /^(v\d+v) in log, not applied yet$/,
    (world, id, [value]) =>
      entriesOf(world, value).some(
        (entry) =>
          stores(world, id, entry) && reportedIndexOf(world, id, "appliedIndex") < entry.index,
      ),
  ],
  [
    /^applied (v\d+v)$/,
    (world, id, [value]) =>
      entriesOf(world, value).some(
        (entry) => stores(world, id, entry) && statusOf(world, id).appliedIndex >= entry.index,
      ),
  ],
  [
    /^missed (v\d+v)$/,
    (world, id, [value]) => entriesOf(world, value).some((entry) => hasMissed(world, id, entry)),
  ],
  [
    /^missed entry (\d+)$/,
    (world, id, [digits]) => {
      const index = Number(digits);
      return hasMissed(world, id, { index, term: world.truth.committedTerms.get(index) ?? 0 });
    },
  ],
  [
    /^its (v\d+v) cannot commit$/,
    (world, _, [value]) =>
      entriesOf(world, value).some(
        (entry) => world.truth.committedTerms.has(entry.index) && !isCommitted(world, entry),
      ),
  ],
  [
    /^(v\d+v) committed(?:, acknowledged by (\d+)(?: (old|new))? (?:node|voter)s?)?$/,
    (world, id, [value, count, half]) =>
      entriesOf(world, value).some(
        (entry) =>
          isCommitted(world, entry) &&
          statusOf(world, id).commitIndex >= entry.index &&
          (count === undefined ||
            isCount(world, id, votersOf(world, id, half), entry, Number(count))),
      ),
  ],
  [
    /^(v\d+v) in log, acknowledged by (\d+)(?: (old|new))? (?:node|voter)s?, (?:needs (\d+)|from an older term)$/,
    (world, id, [value, count, half, needed]) => {
      const voters = votersOf(world, id, half);
      return (
        (needed === undefined
          ? Number(count) >= majorityOf(voters)
          : Number(needed) === majorityOf(voters) && Number(count) < Number(needed)) &&
        entriesOf(world, value).some(
          (entry) =>
            reportedIndexOf(world, id, "commitIndex") < entry.index &&
            (needed !== undefined || entry.term < statusOf(world, id).term) &&
            isCount(world, id, voters, entry, Number(count)),
        )
      );
    },
  ],
  [
    /^(v\d+v) acknowledged by (\d+)(?: (old|new))? (?:node|voter)s?$/,
    (world, id, [value, count, half]) =>
      entriesOf(world, value).some(
        (entry) =>
          isCommitted(world, entry) &&
          isCount(world, id, votersOf(world, id, half), entry, Number(count)),
      ),
  ],
  [
    /^(\d+) (PreVote|vote)s?(?: of (old|new) voters)?, needs (\d+)$/,
    (world, id, [count, noun, half, needed]) => {
      const { role, votesGranted } = statusOf(world, id);
      const voters = votersOf(world, id, half);
      return (
        role === (noun === "vote" ? "candidate" : "pre-candidate") &&
        votesGranted.filter((voter) => voters.includes(voter)).length === Number(count) &&
        Number(needed) === majorityOf(voters)
      );
    },
  ],
  [
    /^elected(?: by (.*))?$/,
    (world, id, [voters]) => {
      const { role, term } = statusOf(world, id);
      return (
        role === "leader" &&
        numbersIn(voters).every((voter) =>
          world.truth.facts.has(`${voter} voted for ${id} in ${term}`),
        )
      );
    },
  ],
  [
    /^voted for (?:itself|(\d+))$/,
    (world, id, [other]) => statusOf(world, id).votedFor === Number(other ?? id),
  ],
  [
    /^would vote for (\d+)$/,
    (world, id, [other]) => statusOf(world, Number(other)).votesGranted.includes(id),
  ],
  [
    /^refused (\d+): (.*)$/,
    ({ truth }, id, [other, reason = ""]) =>
      truth.facts.has(`${id} refused ${other}: ${REFUSALS[reason] ?? "has-voted"}`),
  ],
  [
    /^no heartbeat from (\d+)$/,
    (world, id, [other]) =>
      !world.running.some(
        (node) =>
          node.id === Number(other) && node.role === "leader" && world.areConnected(id, node.id),
      ),
  ],
  [
    /^reaches (\d+) of (?:(\d+)|nodes? (.*)); an? \w+ needs (\d+)$/,
    (world, id, [count, of, listed, needed]) => {
      const known = listed === undefined ? votersOf(world, id) : numbersIn(listed);
      const reached = world.running.filter(
        (node) => known.includes(node.id) && world.areConnected(id, node.id),
      );
      return (
        reached.length === Number(count) &&
        known.length === Number(of ?? known.length) &&
        majorityOf(known) === Number(needed)
      );
    },
  ],
  [
    /^refused by (?:node \d+|(\d+) nodes)/,
    ({ truth, nodeIds }, id, [count = "1"]) =>
      nodeIds.filter((voter) =>
        [...truth.facts].some((fact) => fact.startsWith(`${voter} refused ${id}:`)),
      ).length >= Number(count),
  ],
  [
    /^deposed: does not know of term (\d+)/,
    (world, id, [term]) => statusOf(world, id).term < Number(term),
  ],
];

/** Returns true if a node's log lacks `count` committed entries, as far as the nodes have reported. */
function isBehindBy(
  world: TrueClusterState,
  nodeId: number,
  count: number,
  isEstimate: boolean,
): boolean {
  const { truth } = world;
  const lacking = (through: number, lastIndex: number): number =>
    [...truth.committedTerms].filter(
      ([index, term]) =>
        index <= through && (index > lastIndex || truth.termAt(nodeId, index) !== term),
    ).length;
  // A node that restarts forgets its commit index.
  const known = Math.max(
    ...[...truth.statuses.keys()].map((id) => reportedIndexOf(world, id, "commitIndex")),
  );
  return (
    // An estimate may overlook conflicting entries, but no missing ones.
    count >= (isEstimate ? known - statusOf(world, nodeId).lastIndex : lacking(known, Infinity)) &&
    count <= lacking(Infinity, reportedIndexOf(world, nodeId, "lastIndex"))
  );
}

function hasValue(world: TrueClusterState, nodeId: number, value: string | null): boolean {
  const values = world.recentValuesOf(nodeId);
  if (!world.hasBeenBusy) return values.at(-1) === value;
  // A late report can also have a value that the store held only between two checks.
  const [from, to] = [
    world.recent.get(nodeId)?.appliedIndex ?? 0,
    statusOf(world, nodeId).appliedIndex,
  ];
  return (
    values.includes(value) ||
    (value !== null &&
      entriesOf(world, value).some(
        (entry) => isCommitted(world, entry) && entry.index >= from && entry.index <= to,
      ))
  );
}

/** Returns a verdict on each statement of the stage about `key`, which is null if it is true. */
export function checkStage(
  view: ClusterView,
  world: TrueClusterState,
  key: string,
  read: FollowedRead | null,
): readonly (string | null)[] {
  return nodeOutcomesOf(view, key, read).flatMap(
    ({ nodeId, mark, row, behindCount = 0, isEstimate = false }) => {
      const verdict = mark && checkSentence(MARK_CLAIMS, mark.wordings[0], world, nodeId);
      return [
        verdict && `${verdict} mark of node ${nodeId}: ${mark?.wordings[0]}`,
        row === undefined || hasValue(world, nodeId, row.value)
          ? null
          : `false value of node ${nodeId}: ${row.value}`,
        isBehindBy(world, nodeId, behindCount, isEstimate)
          ? null
          : `false lag of node ${nodeId}: ${behindCount}`,
      ];
    },
  );
}
