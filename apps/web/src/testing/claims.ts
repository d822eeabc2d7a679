/**
 * Checks the sentences of the event list, the summary and the inspector against the truth. Each
 * table lists sentences with what must hold for them. A sentence that no table lists is an error,
 * so a new kind of claim cannot go unchecked.
 */
import type { ClientRequest } from "@raftarium/faults";
import type { RaftStatus, GroundTruth } from "@raftarium/sim-cluster/testing";

/** A request that the test sent, and its response once it has arrived. */
export interface SentRequest {
  readonly request: ClientRequest;
  /** The ground truth's `sentCount` when the request was sent. */
  readonly sentCount: number;
  readonly text: string;
  readonly nodeId: number;
  /** True if the client retries, so that its response may differ from that to one attempt. */
  readonly isRetried: boolean;
  response?: { readonly outcome: string; readonly value: string | null };
}

export type IndexName = "lastIndex" | "durableIndex" | "commitIndex" | "appliedIndex";

/** The true state of the cluster at the moment of a check. */
export interface TrueClusterState {
  readonly truth: GroundTruth;
  readonly nodeIds: readonly number[];
  readonly running: readonly RaftStatus[];
  readonly paused: ReadonlySet<number>;
  readonly requests: readonly SentRequest[];
  /**
   * The statuses of a moment ago. A busy node reports its indexes a few times per second, so a
   * displayed index may be that old.
   */
  readonly recent: ReadonlyMap<number, RaftStatus>;
  /** True once the nodes have been busy enough to delay their reports. */
  readonly hasBeenBusy: boolean;
  /** Returns the last few values of the test's key in a node's store, oldest first. */
  recentValuesOf(nodeId: number): readonly (string | null)[];
  /** Returns an index's lowest value since that moment, because a truncation or a restart lowers it. */
  findLowestIndex(nodeId: number, index: IndexName): number;
  areConnected(a: number, b: number): boolean;
}

/** Checks a sentence about `nodeId`. `found` has the groups of the sentence's pattern. */
export type Check = (world: TrueClusterState, nodeId: number, found: readonly string[]) => boolean;
export type SentenceChecks = readonly (readonly [RegExp, Check])[];

export const numbersIn = (text = ""): number[] => text.match(/\d+/g)?.map(Number) ?? [];
export const statusOf = ({ truth }: TrueClusterState, nodeId: number): RaftStatus =>
  truth.statuses.get(nodeId)!;

/**
 * Returns a check that the ground truth contains a fact. In `template`, `$0` stands for the node id
 * and `$1` for the pattern's first group.
 */
export function fact(template: string): Check {
  return ({ truth }, nodeId, found) =>
    truth.facts.has(template.replaceAll(/\$(\d)/g, (_, at) => [nodeId, ...found][Number(at)] + ""));
}

const hasVotes: Check = ({ truth }, nodeId, [term, voters]) =>
  truth.facts.has(`${nodeId} is leader in ${term}`) &&
  numbersIn(voters).every((id) => truth.facts.has(`${id} voted for ${nodeId} in ${term}`));

const ranPreVote: Check = ({ truth }, nodeId, [term]) =>
  truth.facts.has(`${nodeId} is pre-candidate in ${Number(term) - 1}`) ||
  // A sole voter becomes leader within one step, so it is never seen as a pre-candidate.
  truth.facts.has(`${nodeId} is leader in ${term}`);

const wasSent: Check = ({ requests }, _, [text]) =>
  text!.includes("load") || requests.some((sent) => sent.text === text);

/** A paused node rejects a request after its client has given up, so the logs decide. */
const wasRejected: Check = ({ requests, truth }, _, [text]) => {
  const [, value] = text!.split(" = ");
  const entries = value === undefined ? [] : truth.entriesContaining(value);
  const tookEffect = entries.some(({ index, term }) => truth.committedTerms.get(index) === term);
  return (
    text!.includes("load") ||
    requests.some(
      ({ response, ...sent }) =>
        sent.text === text &&
        (sent.isRetried || (response !== undefined && response.outcome !== "ok" && !tookEffect)),
    )
  );
};

/** Accepts a sentence that only repeats an action of the user, or that has nothing to check. */
export const noClaim: Check = () => true;

export const EVENT_CLAIMS: SentenceChecks = [
  [/^won term (\d+) with the votes? of (.*)$/, hasVotes],
  [/^voted for node (\d+) in term (\d+)$/, fact("$0 voted for $1 in $2")],
  [/^accepted node (\d+) as the leader of term (\d+)$/, fact("$0 follows $1 in $2")],
  [/^(?:sent RequestVote|became a candidate) for term (\d+)/, fact("$0 voted for $0 in $1")],
  [/(?:started|retrying|lost the|withdrew from the) PreVote for term (\d+)/, ranPreVote],
  [/^lost the election of term (\d+)/, fact("$0 is candidate in $1")],
  [
    /^(?:abandoned its election|stepped down): node (\d+) leads term (\d+)$/,
    fact("$1 is leader in $2"),
  ],
  [/^stepped down/, fact("$0 stepped down")],
  [/^abandoned its election/, noClaim],
  [
    /^committed index(?:es \d+ to)? (\d+)[^:]*(?:: on (.*) disks)?$/,
    ({ truth }, nodeId, [index, counts]) => {
      const shares = truth.commits.get(`${nodeId} ${index}`);
      return (
        shares !== undefined &&
        (counts?.split(", and ") ?? []).map(numbersIn).every(([stored = 0, voters = 0]) => {
          const isTrue = shares.some((share) => share.voters === voters && share.stored >= stored);
          return isTrue && stored * 2 > voters;
        })
      );
    },
  ],
  [
    /^stored index(?:es \d+ to)? (\d+)/,
    ({ truth }, nodeId, [index]) => truth.durableIndexes.get(nodeId)! >= Number(index),
  ],
  [
    /^Reported on disk: (.*)$/,
    ({ truth }, _, [list]) =>
      [...list!.matchAll(/nodes? (.*?) to index (\d+)/g)].every(([, ids, index]) =>
        numbersIn(ids).every((id) => (truth.durableIndexes.get(id) ?? 0) >= Number(index)),
      ),
  ],
  [/^truncated index(?:es)? (\d+).*never committed/, fact("$0 lost $1")],
  [/^compacted the log through index (\d+)$/, fact("$0 compacted $1")],
  [/^restored a snapshot through index (\d+)$/, fact("$0 has snapshot $1")],
  [/InstallSnapshot to node \d+, through index (\d+)$/, fact("$0 has snapshot $1")],
  [/^(proposed|committed) configuration: (.*)$/, fact("$0 $1 $2")],
  [
    /^confirmed leadership for .* with (\d+) follower/,
    (world, nodeId, [count]) =>
      // A deposed leader may have learned a larger configuration since it confirmed the read.
      [statusOf(world, nodeId), world.recent.get(nodeId)].some(
        (status) =>
          status !== undefined && (Number(count) + 1) * 2 > status.configuration.voters.length - 1,
      ) && Number(count) < world.truth.statuses.size,
  ],
  [
    /^confirmed leadership for .*: it is the only voter$/,
    ({ truth }, nodeId) => truth.facts.has(`${nodeId} proposed voter ${nodeId}`),
  ],
  [
    /^A client asked node (\d+) to (.*?)(?:; node \1 forwarded it to node (\d+)(?!; node \1 forwarded it to node \3\b))*$/,
    ({ requests }, _, [nodeId, text]) =>
      text!.includes("load") ||
      requests.some(
        (sent) => sent.text === text && (sent.isRetried || sent.nodeId === Number(nodeId)),
      ),
  ],
  [
    /^answered (get \w+) after [^:]*: (.*), stale: (.*) is committed$/,
    ({ requests }, nodeId, [text, read, committed]) =>
      read !== committed &&
      requests.some(
        ({ response, ...sent }) =>
          sent.text === text &&
          sent.nodeId === nodeId &&
          // A paused node responds after its client has given up.
          (response?.outcome !== "ok" || (response.value ?? "that there is no such key") === read),
      ),
  ],
  [/open (?:a )?session/, ({ requests }) => requests.some(({ isRetried }) => isRetried)],
  [/^rejected (?!\d)(.*?):/, wasRejected],
  [/^does not know whether (.*) took effect/, wasSent],
  [/^(?:forwarded|proposed) (.*?) (?:to node|again)/, wasSent],
  [/^The same client asked node \d+ again to (.*?):/, wasSent],
  [/^was killed/, fact("$0 crash")],
  [/^was paused/, fact("$0 pause")],
  [/^was resumed/, fact("$0 resume")],
  [/^was restarted/, fact("$0 restart")],
  [/^(?:is|are) (?:up|starting)$/, ({ truth }, nodeId) => truth.statuses.has(nodeId)],
  [
    /^responded to its client|^sent .*heartbeat|^Clients (?:made|write)|^The (?:load|speed)|^Elections now run/,
    noClaim,
  ],
  [/^(?:rejected|does not know the outcome of) \d+ request/, noClaim],
  [/cut off from all others$|^The network was split|links? .*(?:cut|healed)/, noClaim],
];

export function reachesQuorum(world: TrueClusterState, { id, configuration }: RaftStatus): boolean {
  const reached = world.running.filter((other) => world.areConnected(id, other.id));
  return [configuration.voters, configuration.votersOutgoing].every(
    (set) =>
      set.length === 0 || reached.filter((other) => set.includes(other.id)).length * 2 > set.length,
  );
}

export const leadersOf = ({ running }: TrueClusterState) =>
  running.filter(({ role }) => role === "leader").toSorted((a, b) => b.term - a.term);

function isLeader(
  world: TrueClusterState,
  [id, term]: readonly string[],
  hasQuorum: boolean,
): boolean {
  const [leader] = leadersOf(world);
  const isNewest = leader?.id === Number(id) && leader.term === Number(term);
  return isNewest && reachesQuorum(world, leader) === hasQuorum;
}

export const haveRole = (
  world: TrueClusterState,
  ids: string | undefined,
  role: string,
  term?: string,
): boolean =>
  numbersIn(ids).every((id) =>
    world.running.some((n) => n.id === id && n.role === role && n.term === Number(term ?? n.term)),
  );

/** Checks that several nodes voted for themselves in a term that none of them has won or can win. */
export const isSplit: Check = (world, _, [ids, term]) =>
  numbersIn(ids).length > 1 &&
  world.nodeIds.every((id) => !world.truth.facts.has(`${id} is leader in ${term}`)) &&
  numbersIn(ids).every((id) => {
    const own = statusOf(world, id);
    const running = world.running.filter((voter) =>
      voter.term === own.term && voter.votedFor !== null
        ? voter.votedFor === id
        : voter.term <= own.term && isUpToDate(own, voter),
    );
    const canWin = own.role === "candidate" && reachesQuorum({ ...world, running }, own);
    return own.term === Number(term) && own.votedFor === id && !canWin;
  });

export function isUpToDate(candidate: RaftStatus, voter: RaftStatus): boolean {
  return (candidate.lastTerm - voter.lastTerm || candidate.lastIndex - voter.lastIndex) >= 0;
}

/** Returns the voters that reach a quorum of nodes without a newer log. */
function possibleWinnersOf(world: TrueClusterState): readonly RaftStatus[] {
  return world.running.filter((node) => {
    const running = world.running.filter((voter) => isUpToDate(node, voter));
    return node.role !== "learner" && reachesQuorum({ ...world, running }, node);
  });
}

/** Checks that the leader keeps a quorum without that many more voters, but not without another. */
const checkSpares: Check = (world, _, [word]) => {
  const leader = leadersOf(world)[0]!;
  const voters = world.running.filter(
    ({ id }) => leader.configuration.voters.includes(id) && world.areConnected(id, leader.id),
  );
  const survives = (count: number): boolean =>
    reachesQuorum({ ...world, running: voters.slice(count) }, leader);
  const count = ["no", "one", "two", "three", "four"].indexOf(word ?? "no");
  return survives(count) && (word === undefined || !survives(count + 1));
};

export const SUMMARY_CLAIMS: SentenceChecks = [
  [/^Node (\d+) leads term (\d+)$/, (world, _, found) => isLeader(world, found, true)],
  [/^Node (\d+) still leads term (\d+), but/, (world, _, found) => isLeader(world, found, false)],
  [
    /^Node (\d+) still believes that it leads term (\d+)$/,
    (world, _, [id, term]) => haveRole(world, id, "leader", term),
  ],
  [
    /^Writes succeed(?: on its side| as long as it runs)?(?:, (?:even if|with) (\w+) .* (?:fails?|to spare))?$/,
    checkSpares,
  ],
  [/^The other side can elect/, (world) => possibleWinnersOf(world).length > 0],
  [
    /^No other node can win|^No leader: no node that reaches a majority can win$/,
    (world) =>
      possibleWinnersOf(world).every(({ id }) =>
        leadersOf(world).some((leader) => world.areConnected(id, leader.id)),
      ),
  ],
  [/^Only node (\d+) can commit$/, (world, _, [id]) => leadersOf(world)[0]?.id === Number(id)],
  [
    /^A later term has begun/,
    (world) => world.running.some(({ term }) => term > leadersOf(world)[0]!.term),
  ],
  [
    /^Joint consensus: a majority of (.*) and one of (.*)$/,
    (world, _, [before, after]) => {
      const { voters, votersOutgoing } = leadersOf(world)[0]!.configuration;
      return votersOutgoing.join(", ") === before && voters.join(", ") === after;
    },
  ],
  [
    /^No leader: (\d+) of (?:the )?(\d+) (?:(?:old |new )?voters )?(?:is|are) running, and a quorum is (\d+)$/,
    (world, _, [count, of, quorum]) =>
      leadersOf(world).length === 0 &&
      Number(quorum) === Math.floor(Number(of) / 2) + 1 &&
      [...world.truth.statuses.values()]
        .flatMap(({ configuration }) => [configuration.voters, configuration.votersOutgoing])
        .filter((set) => set.length === Number(of))
        .some((set) => world.running.filter(({ id }) => set.includes(id)).length === Number(count)),
  ],
  [
    /^No leader: no side has/,
    (world) => world.running.every((node) => node.role !== "leader" || !reachesQuorum(world, node)),
  ],
  [/^No leader: nodes (.*) split the vote in term (\d+)/, isSplit],
  [
    /^The other side split its vote$/,
    (world) =>
      world.running.some(({ term }) => {
        const rivals = world.running.filter(
          (node) => node.term === term && node.votedFor === node.id && reachesQuorum(world, node),
        );
        return isSplit(world, 0, [rivals.map(({ id }) => id).join(), String(term)]);
      }),
  ],
  [
    /^No leader$|^Writes must wait$|^Slow disks delay the election$|^The first election timeout/,
    (world) => leadersOf(world).length === 0,
  ],
  [/^Nodes? (.*) running a PreVote$/, (world, _, [ids]) => haveRole(world, ids, "pre-candidate")],
  [
    /^Nodes? (.*) for (?:its disk|their disks) before requesting votes$/,
    (world, _, [ids]) => haveRole(world, ids, "candidate"),
  ],
  [
    /^Nodes? (.*) requesting votes in term (\d+)$/,
    (world, _, [ids, term]) => haveRole(world, ids, "candidate", term),
  ],
];

const hasRole = (role: string): Check => {
  return (world, nodeId, [term]) => haveRole(world, `${nodeId}`, role, term);
};

/** The sentences about a running node. */
export const INSPECTOR_CLAIMS: SentenceChecks = [
  [/^Leads term (\d+)(.*)$/, (...args) => hasRole("leader")(...args) && hasVotes(...args)],
  [/^Still believes that it leads term (\d+)/, hasRole("leader")],
  [/^Timed out in term (\d+)/, hasRole("pre-candidate")],
  [/^Is a candidate in term (\d+)/, hasRole("candidate")],
  [/^Is a learner in term (\d+)/, hasRole("learner")],
  [
    /^(?:Follows node (\d+)|Knows no leader) in term (\d+)$/,
    (world, nodeId, [leaderId, term]) =>
      haveRole(world, `${nodeId}`, "follower", term) &&
      (statusOf(world, nodeId).leaderId ?? 0) === Number(leaderId ?? 0),
  ],
  [
    /^Voted for (?:itself|node (\d+))$/,
    (world, nodeId, [id]) => statusOf(world, nodeId).votedFor === Number(id ?? nodeId),
  ],
  [
    /^Last log index (\d+), commit index (\d+)$|^Its log is empty$/,
    (world, nodeId, [last = "0", commit = "0"]) => {
      const [now, before] = [statusOf(world, nodeId), world.recent.get(nodeId)];
      // The web UI shows the leader's commit index for a follower slightly before the follower
      // learns it.
      return (
        Number(last) >= world.findLowestIndex(nodeId, "lastIndex") &&
        Number(last) <= Math.max(before?.lastIndex ?? 0, now.lastIndex) &&
        Number(commit) >= world.findLowestIndex(nodeId, "commitIndex") &&
        Number(commit) <= Math.min(Number(last), world.truth.committedTerms.size)
      );
    },
  ],
  [
    /^(\d+) of (\d+) followers? responding$/,
    (world, nodeId, [count, of]) => {
      const { term, progress } = statusOf(world, nodeId);
      const responding = world.running.filter(
        ({ id, ...peer }) =>
          progress.some((each) => each.nodeId === id) &&
          peer.term <= term &&
          world.areConnected(nodeId, id),
      );
      return responding.length === Number(count) && progress.length === Number(of);
    },
  ],
];

/** Returns "false" or "unchecked" for a sentence that is wrong or unknown, and otherwise null. */
export function checkSentence(
  claims: SentenceChecks,
  sentence: string,
  world: TrueClusterState,
  nodeId: number,
): string | null {
  for (const [pattern, check] of claims) {
    const found = pattern.exec(sentence);
    if (found !== null) return check(world, nodeId, found.slice(1)) ? null : "false";
  }
  return "unchecked";
}
