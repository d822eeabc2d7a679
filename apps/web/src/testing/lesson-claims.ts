/**
 * Checks the results of the lessons against the simulator's own state. It reads the displayed text, and
 * shares no condition with the lessons.
 */
import type { RaftStatus, ReplayedRun } from "@raftarium/sim-cluster/testing";

/** A pattern of a result or a mark, and its check, which receives the numbers in the match. */
type Claim = readonly [RegExp, (run: ReplayedRun, ...numbers: number[]) => boolean];

const isCommitted = (run: ReplayedRun, value: string): boolean => run.committed(value).length > 0;
const isCommittedAt = (run: ReplayedRun, value: string, at: number): boolean =>
  run.committed(value).some(({ index }) => index === at);
const lastIndexOf = (run: ReplayedRun, value: string): number =>
  run.committed(value).at(-1)?.index ?? NaN;
const hold = (run: ReplayedRun, value: string, ...nodeIds: number[]): boolean =>
  nodeIds.every((nodeId) => run.holders(value).includes(nodeId));
const allHold = (run: ReplayedRun, value: string): boolean =>
  hold(run, value, ...run.live.map(({ id }) => id));
const all = (run: ReplayedRun, check: (node: RaftStatus) => boolean): boolean =>
  run.live.every(check);
const hasNoLeader = (run: ReplayedRun): boolean => run.cluster.leaderId === null;
const isAlone = (run: ReplayedRun, leaderId: number): boolean =>
  all(run, ({ id, lastTerm }) => id === leaderId || lastTerm < run.node(leaderId).term);
const crashedId = (run: ReplayedRun): number =>
  [...run.truth.statuses.keys()].find((id) => run.isDown(id))!;

const ELECTION_CLAIMS: readonly Claim[] = [
  [/Node \d (?:in site \w )?(?:still )?leads term \d+/giu, (run, id, term) => run.leads(id, term)],
  [/Node \d (?:took over|leads,|leads and)/gu, (run, id) => run.leads(id)],
  [/elected node \d for term \d+/gu, (run, id, term) => run.leads(id, term)],
  [
    /Nothing has changed for the followers/gu,
    (run) => all(run, ({ role }) => role === "follower") && hasNoLeader(run),
  ],
  [
    /Node \d timed out (?:first )?and started a PreVote/gu,
    (run, id) =>
      run.node(id).role === "pre-candidate" &&
      all(run, ({ term }) => term === run.node(crashedId(run)).term),
  ],
  [
    /Node \d became a candidate in term \d+/gu,
    (run, id, term) => run.node(id).role === "candidate" && run.node(id).term === term,
  ],
  [
    /Nodes [\d, and]+ voted for node \d/gu,
    (run, ...ids) => ids.every((id) => run.node(id).votedFor === ids.at(-1)),
  ],
  [
    /Node \d (?:saw term \d+ and )?follows node \d/gu,
    (run, id, ...rest) => run.node(id).leaderId === rest.at(-1),
  ],
  [
    /Node \d: stepped down, saw the higher/gu,
    (run, id) => [...run.truth.facts].some((fact) => fact.startsWith(`${id} was deposed`)),
  ],
  [
    /Nodes \d and \d are both candidates in term \d+/gu,
    (run, a, b, term) =>
      [a, b].every((id) => run.node(id).role === "candidate" && run.node(id).term === term),
  ],
  [
    /Node \d got \d and node \d got \d of the/gu,
    (run, a, votesA, b, votesB) =>
      hasNoLeader(run) && votesA + votesB === 3 && run.node(a).term === run.node(b).term,
  ],
  [
    /Small differences in timing|The nodes time out together/gu,
    (run) =>
      [...run.last("timing")!.statuses.values()].every(
        ({ term }) => term === run.node(crashedId(run)).term,
      ),
  ],
  [
    /There is no leader|there is still no leader|none can lead|cannot elect a leader/gu,
    hasNoLeader,
  ],
  [
    /node \d stepped down\.|Node \d noticed that too few/gu,
    (run, id) => run.node(id).role !== "leader",
  ],
  [
    /Node \d (?:is a stale leader|still believes)/gu,
    (run, id) => run.node(id).role === "leader" && !run.leads(id),
  ],
  [
    /Node \d: cannot win, its log is less/gu,
    (run, id) => !hold(run, "tea", id) && run.last("campaign", id) !== undefined,
  ],
  [/Node \d: could not win/gu, (run, id) => !run.leads(id)],
  [
    /Node \d lost\. Its last entry is from term \d/gu,
    (run, id, term) => run.node(id).role === "follower" && run.node(id).lastTerm === term,
  ],
  [
    /Node \d starts one election .* reached term \d+/gu,
    (run, id, term) => run.node(id).term === term && isCommitted(run, "pear"),
  ],
  [/Node \d saw the higher term of node/gu, (run, id) => run.truth.facts.has(`${id} stepped down`)],
  [
    /Node \d sends PreVote .* stays in term \d+/gu,
    (run, id, term) =>
      run.node(id).role === "pre-candidate" && run.leads(run.cluster.leaderId!, term),
  ],
];

const LOG_CLAIMS: readonly Claim[] = [
  [/The pear is on the node's disk/gu, (run) => hold(run, "pear", 1) && run.isDown(1)],
  [/all three have the same data/gu, (run) => run.live.length === 3 && allHold(run, "pear")],
  [
    /at index \d+, and the four followers copied it/gu,
    (run, index) => isCommittedAt(run, "red", index) && allHold(run, "red"),
  ],
  [
    /gave green index \d+ and blue index \d+/gu,
    (run, green, blue) => isCommittedAt(run, "green", green) && isCommittedAt(run, "blue", blue),
  ],
  [
    /The write waited, .* term \d+, and the write got index \d+/gu,
    (run, _, term, index) => run.truth.committedTerms.get(index) === term,
  ],
  [
    /Node \d appended this write in term \d+/gu,
    (run, _, term) => run.committed("black").at(-1)?.term === term,
  ],
  [
    /it could still be lost/gu,
    (run) => run.outcome("pear") === "pending" && run.holders("pear").length < 3,
  ],
  [
    /Nodes [\d, and]+ have the entry/gu,
    (run, ...ids) =>
      ids.length >= 3 && hold(run, "pear", ...ids) && run.outcome("pear") === "pending",
  ],
  [/the entry is committed, .* index \d+/gu, (run, index) => isCommittedAt(run, "pear", index)],
  [
    /fruit is still pear|the pear stays|The pear survived|The write took effect/gu,
    (run) => run.value("fruit") === "pear",
  ],
  [/The entry survived/gu, (run) => isCommitted(run, "pear")],
  [/The entry is lost|The key does not exist/gu, (run) => !isCommitted(run, "pear")],
  [/The key exists/gu, (run) => isCommitted(run, "pear")],
  [
    /Node \d: crashed before committing/gu,
    (run, id) => run.isDown(id) && run.node(id).commitIndex < run.node(id).lastIndex,
  ],
  [
    /committed although node \d is down/gu,
    (run, id) => run.isDown(id) && run.outcome("pear") === "ok",
  ],
  [/The write was not committed/gu, (run) => !isCommitted(run, "plum")],
  [
    /Three nodes also tolerate one crash/gu,
    (run) => run.live.length === 2 && isCommitted(run, "fig"),
  ],
  [
    /The pear is committed at index \d+\. The tea is not/gu,
    (run, index) => isCommittedAt(run, "pear", index) && !isCommitted(run, "tea"),
  ],
  [
    /All nodes follow node \d and have the pear/gu,
    (run, id) => run.leads(id) && allHold(run, "pear"),
  ],
  [/committed only now, at index \d+/gu, (run, index) => isCommittedAt(run, "tea", index)],
  [/gave up without a response/gu, (run) => run.outcome("tea") === "unknown"],
  [/refused the tea/gu, (run) => run.outcome("tea") === "failed"],
  [
    /Node \d (?:appended|has) the fig at index/gu,
    (run, id) => run.holders("fig").join() === `${id}` && run.outcome("fig") === "pending",
  ],
  [
    /(?:fig is now at|appended again, at) index \d+/gu,
    (run, index) => isCommittedAt(run, "fig", index),
  ],
  [
    /was replaced\. It was never committed|fig had never been committed/gu,
    (run) => !isCommitted(run, "fig"),
  ],
  [/node \d missed it/gu, (run, id) => !hold(run, "tea", id) && isCommitted(run, "tea")],
  [/Node \d got what it missed/gu, (run) => allHold(run, "tea")],
  [
    /Node \d leads term \d+(?:\. Like every new leader, it| and) appended/gu,
    (run, id) => isAlone(run, id),
  ],
  [
    /Nodes \d and \d have term 6 at/gu,
    (run, a, b) => [a, b].every((id) => run.node(id).lastTerm >= 8) && run.node(7).lastTerm < 8,
  ],
  [/Node 7 replaced entries 4 to 11/gu, (run) => run.node(7).lastTerm >= 8],
  [
    /This is the Log Matching property/gu,
    (run) => all(run, ({ commitIndex }) => commitIndex >= 11),
  ],
  [
    /have the pear at index \d+, which is no quorum|The logs conflict at/gu,
    (run) => run.holders("pear").length === 2,
  ],
  [
    /the border is still dashed/gu,
    (run) => run.holders("pear").length >= 3 && !isCommitted(run, "pear"),
  ],
  [/Node \d won and overwrote the pear/gu, (run, id) => run.leads(id) && !hold(run, "pear", id)],
  [
    /Node \d saved its state at index \d+/gu,
    (run, id, index) =>
      run.node(id).snapshotIndex === index &&
      run.node(crashedId(run)).lastIndex + 1 < run.node(id).firstIndex,
  ],
  [
    /sent an InstallSnapshot message/gu,
    (run) => [...run.truth.lastSent.keys()].some((key) => key.endsWith("install-snapshot")),
  ],
  [
    /Node \d replaced its log with the snapshot of index \d+/gu,
    (run, id, index) => run.node(id).snapshotIndex === index,
  ],
  [
    /Nodes \d and \d know nothing of the change/gu,
    (run, ...ids) => ids.every((id) => run.node(id).configuration.voters.length === 3),
  ],
  [
    /The tea is stuck, because node \d/gu,
    (run, id) => hold(run, "tea", id) && !isCommitted(run, "tea") && isCommitted(run, "pear"),
  ],
  [
    /append C-new, with five voters/gu,
    (run) =>
      all(
        run,
        ({ configuration }) =>
          configuration.voters.length === 5 && configuration.votersOutgoing.length === 0,
      ),
  ],
  [/Node \d joined as a learner/gu, (run, id) => run.node(id).configuration.voters.includes(id)],
];

const CLIENT_CLAIMS: readonly Claim[] = [
  [/One server holds all the data/gu, (run) => run.cluster.nodeIds.length === 1],
  [/Each node applies its own copy/gu, (run) => run.cluster.nodeIds.length > 0],
  [
    /Three servers hold the same data/gu,
    (run) => run.cluster.nodeIds.length === 3 && hold(run, "pear", ...run.cluster.nodeIds),
  ],
  [
    /but node \d still has the pear/gu,
    (run, id) => run.value("fruit", id) === "pear" && isCommitted(run, "plum"),
  ],
  [/returned pear, although plum/gu, (run) => run.request()?.result?.value === "pear"],
  [
    /The read returned the latest value/gu,
    (run) => run.outcome() === "pending" || run.request()?.result?.value === "plum",
  ],
  [
    /Node \d sent its round of heartbeats/gu,
    (run, id) => run.request()?.statuses.get(id)?.role === "leader" && run.outcome() !== "ok",
  ],
  [
    /Its local copy has the latest value/gu,
    (run) => new Set(run.live.map(({ id }) => run.value("load-1", id))).size === 1,
  ],
  [
    /node \d committed the write (?:without waiting|as before)/giu,
    (run, id) => run.leads(id) && run.last("sites") !== undefined,
  ],
  [
    /(?:took|takes) [\d.]+ m?s\b/gu,
    (run, ms, tenths) =>
      tenths === undefined
        ? Math.abs(tookMs(run) - ms) < 2
        : Math.abs(tookMs(run) - ms * 1000 - tenths * 100) < 100,
  ],
  [/where node \d leads/gu, (run, id) => run.leads(id) && isCommitted(run, "fig")],
  [
    /forwarded the put to node \d, which then waited/gu,
    (run, id) => run.committed("kiwi").at(-1)?.term === run.node(id).term,
  ],
  [/this is an unknown outcome/gu, (run) => run.outcome("pear") !== "ok"],
  [/knows only that its connection broke/gu, (run) => run.last("cancel-request") === undefined],
  [
    /The plum is lost/gu,
    (run) =>
      run.committed("pear").length === 2 && lastIndexOf(run, "plum") < lastIndexOf(run, "pear"),
  ],
  [/again the client has no response yet/gu, (run) => run.outcome("fig") === "pending"],
  [/and got its response/gu, (run) => run.outcome("fig") === "ok"],
  [/the client has its response/gu, (run) => run.outcome("plum") === "ok"],
  [/Only now does the client get/gu, (run) => ["pending", "ok"].includes(run.outcome("pear"))],
  [/The fig is in the log twice/gu, (run) => run.committed("fig").length >= 2],
  [/sent the event as soon as it applied/gu, (run) => isCommitted(run, "pear")],
  [/The reader reconnected to node \d/gu, (run, id) => run.value("fruit", id) === "plum"],
  [
    /Node \d sent the plum/gu,
    (run, id) => run.value("fruit", id) === "plum" && run.last("restart") !== undefined,
  ],
  [
    /The leader revoked the expired lease/gu,
    (run) => run.cluster.keys(run.cluster.leaderId!, { prefix: "job", after: null })?.count === 1,
  ],
  [/Alice overwrote Bob's report/gu, (run) => run.value("report") === "old"],
  [/applied Bob's write and rejected Alice's/gu, (run) => run.value("report") === "new"],
  // A restarted lease ends at least 2 s after the crash.
  [
    /it restarts the full 2 seconds/gu,
    (run) => run.cluster.nowUs - run.last("crash")!.atUs > 2_000_000,
  ],
];

const hasEntryOfLeader = (run: ReplayedRun, nodeId: number): boolean =>
  run.termAt(nodeId, 11) === run.node(1).term;
const isLedByQuorum = (run: ReplayedRun): boolean => !hasNoLeader(run) && run.live.length >= 3;
const lastPutOf = (run: ReplayedRun) =>
  run.actions.findLast(({ action }) => action.kind === "request" && action.request.value !== "")
    ?.result;
const tookMs = (run: ReplayedRun): number => (lastPutOf(run)?.tookUs ?? NaN) / 1000;

/** The right answers to the predictions, and the explanations for the nodes of Figure 7. */
const PREDICTION_CLAIMS: readonly Claim[] = [
  [/Right: The pear, because the other two/gu, (run) => run.request()?.result?.value === "pear"],
  [
    /Right: All nodes store the same one/gu,
    (run) => new Set(run.live.map(({ id }) => run.value("color", id))).size === 1,
  ],
  [/Right: When two followers have replied/gu, (run) => isCommitted(run, "pear")],
  // Either outcome agrees with this answer, once there is a next leader.
  [/Right: It is undecided/gu, isLedByQuorum],
  [/Right: No, because they are only half/gu, (run) => !isCommitted(run, "plum")],
  [/Right: One, because two nodes/gu, (run) => run.live.length === 2 && isCommitted(run, "fig")],
  [
    /Right: They notice that nothing|Right: Neither candidate|Right: No, because it has only two/gu,
    hasNoLeader,
  ],
  [/Right: It follows node \d/gu, (run, id) => all(run, ({ leaderId }) => leaderId === id)],
  [
    /Right: Yes, if all three vote/gu,
    (run) => run.live.length === 3 && all(run, ({ votedFor }) => votedFor === run.cluster.leaderId),
  ],
  [
    /Right: One, because only one side/gu,
    (run) => isCommitted(run, "pear") && !isCommitted(run, "tea"),
  ],
  [/Right: Only append it/gu, (run) => run.holders("fig").length === 1 && !isCommitted(run, "fig")],
  [
    /Right: It is replaced/gu,
    (run) => {
      const { index, term } = run.truth.entriesContaining("fig")[0]!;
      return all(run, ({ id }) => run.termAt(id, index) !== term);
    },
  ],
  [/Node \d overwrites entries/gu, hasEntryOfLeader],
  [
    /Node \d overwrites .* At index \d+ it has term \d+, not \d+/gu,
    (run, id, index, _, term) => run.termAt(id, index) === term,
  ],
  [
    /Node \d rejects .* no entry at prevLogIndex \d+/gu,
    (run, id, index) => run.actions[0]!.statuses.get(id)!.lastIndex < index,
  ],
  [
    /Node \d rejects .* At prevLogIndex \d+ it has term \d+, not \d+/gu,
    (run, id, index, own, term) => run.termAt(id, index) === own && run.termAt(1, index) === term,
  ],
  [
    /Node \d denies its vote\. Its last term is \d+, and the candidate's is \d+/gu,
    (run, id, own, term) =>
      run.node(id).votedFor !== 7 && run.node(id).lastTerm === own && run.node(7).lastTerm === term,
  ],
  [/Right: Three, because the logs/gu, (run) => run.termAt(7, 3) === 1 && run.termAt(7, 4) === 4],
  [/Right: No, because each entry/gu, (run) => all(run, ({ id }) => run.termAt(id, 10) === 6)],
  [/Right: No, because an earlier leader/gu, (run) => !isCommitted(run, "pear")],
  [/Right: Yes, because node \d can still win/gu, (run, id) => run.leads(id)],
  [
    /Right: It steps down/gu,
    (run) => [...run.truth.facts].some((fact) => /was deposed/u.test(fact)),
  ],
  [/Right: The pear, because it has seen/gu, (run) => run.request()?.result?.value === "pear"],
  [/Right: Return nothing/gu, (run) => run.outcome() !== "ok"],
  [
    /Right: The leader sends its state/gu,
    (run) => [...run.truth.lastSent.keys()].some((key) => key.endsWith("install-snapshot")),
  ],
  [
    /Right: Both, because they count/gu,
    (run) => run.live.filter(({ configuration }) => configuration.voters.length === 3).length === 2,
  ],
  [/Right: No, as they always share/gu, (run) => run.live.length === 6],
  [/Right: None, because site A/gu, (run) => tookMs(run) < 40],
  [
    /Right: It commits, because three|Right: Yes, because together/gu,
    (run) => isLedByQuorum(run) && run.live.length < 5,
  ],
  [/Right: (?:About|Roughly) \d+ ms/gu, (run, ms) => Math.abs(tookMs(run) - ms) < ms / 4],
  [/Right: Yes, because the next leader has/gu, (run) => isCommitted(run, "pear")],
  [/Right: Pear, because the retry/gu, (run) => run.value("fruit") === "pear"],
  [/Right: The change that it missed/gu, (run) => isCommitted(run, "plum")],
  [/Right: It succeeds, because a put/gu, (run) => run.value("report") === "old"],
  [/Right: The store does/gu, (run) => run.value("report") === "new"],
];

/** Returns the statements of a text that are false of the run, or the text if it has no known one. */
export function findFalseClaims(text: string, run: ReplayedRun): readonly string[] {
  const verdicts = [
    ...ELECTION_CLAIMS,
    ...LOG_CLAIMS,
    ...CLIENT_CLAIMS,
    ...PREDICTION_CLAIMS,
  ].flatMap(([pattern, check]) =>
    [...text.matchAll(pattern)].map(([statement]) => ({
      statement,
      isTrue: check(run, ...(statement.match(/\d+/gu) ?? []).map(Number)),
    })),
  );
  if (verdicts.length === 0) return [`No claim matches: ${text}`];
  return verdicts.filter(({ isTrue }) => !isTrue).map(({ statement }) => statement);
}
