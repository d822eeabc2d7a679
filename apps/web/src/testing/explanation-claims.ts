/** Checks the sentences that say why a request or an election waits, and what may happen next. */
import {
  SUMMARY_CLAIMS,
  checkSentence,
  haveRole,
  isSplit,
  isUpToDate,
  leadersOf,
  numbersIn,
  reachesQuorum,
  statusOf,
  type Check,
  type SentenceChecks,
  type TrueClusterState,
} from "./claims.ts";
import { MARK_CLAIMS, reportedIndexOf } from "./stage-claims.ts";

export interface Entry {
  readonly index: number;
  readonly term: number;
}

/** Returns a claim about the node with which the sentence begins. */
function ofNode(predicate: RegExp, check: Check): SentenceChecks[number] {
  return [
    new RegExp(`^Node (\\d+) ${predicate.source}`),
    (world, _, [id, ...found]) => check(world, Number(id), found),
  ];
}

const isRunning = ({ running }: TrueClusterState, nodeId: number): boolean =>
  running.some(({ id }) => id === nodeId);

/** Checks a statement that the stage also makes. */
const isMark = (world: TrueClusterState, nodeId: number, mark: string): boolean =>
  checkSentence(MARK_CLAIMS, mark, world, nodeId) === null;

const REFUSALS = {
  "hears-leader": /still had a leader/,
  "has-voted": /voted/,
  "longer-log": /had a newer log/,
  "later-term": /later term/,
};

export const wasRefused: Check = ({ truth }, nodeId, [groups = ""]) =>
  groups.split(/, (?=node)/).every((group) => {
    const [voters, reason = ""] = group.split(" refused");
    const [why] = Object.entries(REFUSALS).find(([, words]) => words.test(reason)) ?? [];
    return numbersIn(voters).every((id) => truth.facts.has(`${id} refused ${nodeId}: ${why}`));
  });

/** Returns true if the leader has an entry of an older term that it is not known to have committed. */
function isOldEntry(world: TrueClusterState, index: number): boolean {
  const { id, term } = leadersOf(world)[0]!;
  return world.truth.termAt(id, index)! < term && reportedIndexOf(world, id, "commitIndex") < index;
}

export const DIAGNOSIS_CLAIMS: SentenceChecks = [
  ofNode(/(reaches .*?)(?: of them, too)?$/, (world, id, [text]) =>
    isMark(world, id, text!.replace(" nodes;", ";")),
  ),
  ofNode(/is paused/, ({ paused }, id) => paused.has(id)),
  ofNode(
    /(?:does not run|is starting)$/,
    (world, id) => !isRunning(world, id) && !world.paused.has(id),
  ),
  ofNode(/is processing the request$/, isRunning),
  ofNode(/is a learner/, (world, id) => haveRole(world, `${id}`, "learner")),
  ofNode(
    /does not hear node (\d+)$/,
    (world, id, [other]) => !world.areConnected(id, Number(other)),
  ),
  ofNode(/hears nothing from node (\d+)/, (world, id, [other]) =>
    isMark(world, id, `no heartbeat from ${other}`),
  ),
  ofNode(/knows no leader/, (world, id) => statusOf(world, id).leaderId === null),
  ofNode(
    /asks for (\w+)s: it has (\d+) of the (\d+)/,
    (world, id, [noun, count, needed]) =>
      ["", " of old voters"].some((half) =>
        isMark(world, id, `${count} ${noun}${half}, needs ${needed}`),
      ) && Number(count) < Number(needed),
  ),
  ofNode(/asked for \w+; (.*)$/, wasRefused),
  ofNode(
    /has not heard yet that node (\d+) leads term (\d+)$/,
    (world, id, [other, term]) =>
      haveRole(world, other, "leader", term) && statusOf(world, id).term < Number(term),
  ),
  ofNode(
    /has not applied index (\d+) yet, which is committed$/,
    (world, id, [index]) =>
      world.truth.committedTerms.has(Number(index)) &&
      reportedIndexOf(world, id, "appliedIndex") < Number(index),
  ),
  ofNode(/receives a snapshot from node (\d+)$/, ({ truth }, id, [source]) =>
    truth.lastSent.has(`${source} ${id} install-snapshot`),
  ),
  [/^Nodes (.*) split the vote in term (\d+)/, isSplit],
  // A learner that joined during a partition reaches both sides, but cannot be elected.
  [
    /^No side has/,
    (world) => !world.running.some((node) => node.role !== "learner" && reachesQuorum(world, node)),
  ],
  [
    /^(\d+ of \d+ .* running); (a quorum is \d+)$/,
    (world, _, [count, quorum]) =>
      checkSentence(SUMMARY_CLAIMS, `No leader: ${count}, and ${quorum}`, world, 0) === null,
  ],
  [
    /^The log of node (\d+) ends before the leader's: at index (\d+), not (\d+)$/,
    (world, _, [id, own, leaders]) =>
      reportedIndexOf(world, Number(id), "lastIndex") <= Number(own) &&
      Number(own) < Number(leaders) &&
      Number(leaders) <= leadersOf(world)[0]!.lastIndex,
  ],
  [
    /^Index (\d+), an entry of an older term, waits/,
    (world, _, [index]) => isOldEntry(world, Number(index)),
  ],
  [
    /^Index (\d+), of the leader's own term, commits (\d+) with it$/,
    (world, _, [own, index]) => {
      const { id, term } = leadersOf(world)[0]!;
      return isOldEntry(world, Number(index)) && world.truth.termAt(id, Number(own)) === term;
    },
  ],
];

/** Returns true if the logs allow a node without the entry to win, were all nodes to run. */
function canWinWithout(world: TrueClusterState, { index, term }: Entry): boolean {
  const all = [...world.truth.statuses.values()];
  return all.some((node) => {
    const running = all.filter((voter) => isUpToDate(node, voter));
    return (
      node.role !== "learner" &&
      world.truth.termAt(node.id, index) !== term &&
      reachesQuorum({ ...world, running, areConnected: () => true }, node)
    );
  });
}

/** Returns the claims about the future of a write's entries. */
export function prospectClaims(entries: readonly Entry[]): SentenceChecks {
  const isLost = ({ truth }: TrueClusterState, { index, term }: Entry): boolean =>
    truth.committedTerms.has(index)
      ? truth.committedTerms.get(index) !== term
      : [...truth.committedTerms.values()].some((other) => other > term);
  return [
    [
      /^Every node that can win an election has it/,
      (world) => entries.some((entry) => !canWinWithout(world, entry)),
    ],
    [
      /^A leader that lacks it may still overwrite it$/,
      (world) =>
        entries.some(
          (entry) =>
            canWinWithout(world, entry) ||
            // A copy counts only once it is durable and reported.
            world.nodeIds.some(
              (id) =>
                world.truth.termAt(id, entry.index) === entry.term &&
                reportedIndexOf(world, id, "durableIndex") < entry.index,
            ),
        ),
    ],
    [/has not given up on it/, (world) => entries.some((entry) => isLost(world, entry))],
    ofNode(
      /leads now, and does not have this entry at index (\d+)$/,
      (world, id, [at]) =>
        leadersOf(world)[0]?.id === id &&
        entries.some(
          ({ index, term }) => index === Number(at) && world.truth.termAt(id, index) !== term,
        ),
    ),
  ];
}

/** Returns the claims about how a request was served, and about its order among the others. */
export function servingClaims(world: TrueClusterState, requestId: string): SentenceChecks {
  const { truth, requests } = world;
  const { request, response, sentCount } = requests.find(
    (sent) => sent.request.requestId === requestId,
  )!;
  const hasSent = (message: string): boolean => (truth.lastSent.get(message) ?? 0) > sentCount;
  const isCommitted = ({ index, term }: Entry): boolean => truth.committedTerms.get(index) === term;
  const indexOf = (value: string): number =>
    truth.entriesContaining(value).find(isCommitted)?.index ?? 0;
  const hasReplaced = (earlier = "", later = "", delay = ""): boolean => {
    const committed = requests
      .map((sent) => sent.request.value)
      .filter((value) => indexOf(value) > 0);
    const ordered = committed.toSorted((a, b) => indexOf(a) - indexOf(b));
    return (
      committed.indexOf(earlier) < committed.indexOf(later) &&
      ordered[ordered.indexOf(later) + 1] === earlier &&
      delay.startsWith("discarded") !== isCommitted(truth.entriesContaining(earlier)[0]!)
    );
  };
  return [
    [
      /^It was (.*), so it replaced a later write: (.*)$/,
      (_, __, [delay, other]) => hasReplaced(request.value, other, delay),
    ],
    [
      /^It was then replaced by (.*), an earlier write that was (.*)$/,
      (_, __, [other, delay]) => hasReplaced(other, request.value, delay),
    ],
    [
      /^The value is stale.*: (.*) was committed$/,
      (_, __, [newer]) => indexOf(newer!) > (response?.value ? indexOf(response.value) : 0),
    ],
    ofNode(/asked the leader, node (\d+),/, (_, id, [leaderId]) =>
      hasSent(`${id} ${leaderId} read-index`),
    ),
    [
      /^A majority confirmed that node (\d+) still leads: (.*)$/,
      (_, __, [leaderId, ids]) =>
        numbersIn(ids).every(
          (id) =>
            id === Number(leaderId) ||
            ["append-entries-response", "read-index"].some((type) =>
              hasSent(`${id} ${leaderId} ${type}`),
            ),
        ) &&
        [...truth.commits].some(
          ([key, shares]) =>
            key.startsWith(`${leaderId} `) &&
            shares.some(({ voters }) => voters > 0 && 2 * numbersIn(ids).length > voters),
        ),
    ],
    [
      /^Before node (\d+) responds, a majority must confirm that node (\d+) still leads$/,
      (_, __, [id, leaderId]) =>
        !request.serializable &&
        statusOf(world, Number(id)).leaderId === Number(leaderId) &&
        haveRole(world, leaderId, "leader"),
    ],
    ofNode(
      /responded( from its own copy)?/,
      (_, id, [isLocal]) =>
        id === request.nodeId && request.serializable === (isLocal !== undefined),
    ),
    [/^The client still waits/, () => response === undefined],
    [
      /^The outcome is unknown to the client|^The client (?:got no response|was not told)/,
      () => response?.outcome === "unknown",
    ],
  ];
}
