/** A lesson on the consistency check of AppendEntries, and on the Log Matching property. */
import { entryAt, leaderOf, nodeById } from "@raftarium/observer";
import { all, not } from "../condition.ts";
import { replicatedBy, firstOwnEntry, hasEntryOnDisk, rejectedAppend } from "../conditions/logs.ts";
import { converged, lostElection, leader, noLeader } from "../conditions/nodes.ts";
import { fact, stepRequirement, stillLeads, type Lesson } from "../lesson.ts";
import { predict, predictNodes, rightOption, wrongOption } from "../prediction.ts";
import { timeOut } from "../tasks/faults.ts";
import { stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { column, overwrites, votes, type Marker } from "../view/marks.ts";
import { nodeMark } from "../view/stage-view.ts";

/** The logs of Figure 7 of the Raft paper: the leader's, and then those of followers (a) to (f). */
const FIGURE_7 = [
  [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
  [1, 1, 1, 4, 4, 5, 5, 6, 6],
  [1, 1, 1, 4],
  [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
  [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
  [1, 1, 1, 4, 4, 4, 4],
  [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
];

/** Shows each follower's decision on the first AppendEntries, once it has heard from the leader. */
const consistencyChecks: Marker = ({ view, start }) =>
  start.nodes.slice(1).flatMap((before) => {
    const { nodeId } = before;
    if (nodeById(view, nodeId)?.leaderId === null) return [];
    const term = entryAt(before, 10)?.term;
    if (term === 6) return nodeMark(nodeId, "accepts", "term 6 matches", "yes");
    return nodeMark(
      nodeId,
      "rejects",
      term === undefined ? "no entry 10" : `term ${term}, not 6`,
      "no",
    );
  });

const nextIndexes: Marker = ({ view }) =>
  (leaderOf(view)?.progress ?? []).map(({ peerId, nextIndex }) =>
    nodeMark(peerId, `nextIndex ${nextIndex}`),
  );

/** Compares the last entry of node 7 with that of each voter that has answered it. */
const refusals: Marker = ({ view }) =>
  view.nodes
    .filter(({ term }) => term === nodeById(view, 7)?.term)
    .flatMap(({ nodeId, lastIndex: index, entries }) => [
      { kind: "cell", nodeId, index, text: "" },
      nodeId === 7
        ? nodeMark(nodeId, "lost the election", "its last term is 3")
        : nodeMark(nodeId, "no vote", `last term ${entries.at(-1)?.term} > 3`, "no"),
    ]);

export const logMatchingLesson: Lesson = {
  name: "log-matching",
  title: "Figure 7: the consistency check and Log Matching",
  idea: "Seven nodes have seven different logs. How does a leader find where each one goes wrong?",
  reading: "Raft paper, section 5.3 and Figure 7",
  minutes: 5,
  nodes: 7,
  seed: 42,
  frozen: true,
  needsExactWrites: true,
  onlySimulated: "The lesson starts from prepared logs.",
  logs: FIGURE_7,
  steps: [
    {
      title: "Elect a leader",
      text:
        "Crashes in seven terms have left the logs of the paper's Figure 7. An entry's color " +
        "and its number show its term.",
      view: {
        shows: "logs",
        cells: "terms",
        marks: [votes],
        evidence: [column(11, "the new leader's no-op")],
      },
      tasks: [timeOut("leader", "node {leader}"), stepUntil("it leads")],
      until: all(leader({ node: "leader" }), firstOwnEntry("leader", "noOp")),
      requires: [
        stepRequirement(not(leader({ not: ["leader"] })), "Another node won the election."),
      ],
      facts: [
        fact(
          not(replicatedBy("leader")),
          "Time ran on, and a follower already has the first entry of node {leader}.",
        ),
      ],
      freezes: true,
      result:
        "Node {leader} leads {leader.term}. Like every new leader, it appended an empty " +
        "**no-op** entry, here at index {noOp}. It does not know what the other logs contain.",
    },
    {
      title: "Offer the new entry",
      text:
        "Every AppendEntries names the entry that precedes the new ones. Here, " +
        "**prevLogIndex** is 10 and **prevLogTerm** is 6.",
      prediction: predictNodes(
        "Which followers will accept the no-op?",
        ({ nodes }) => ({ kind: "append-entries", leaderTerm: nodes[0]!.term, prevLogIndex: 10 }),
        ["appends", "overwrites"],
      ),
      view: {
        shows: "logs",
        cells: "terms",
        marks: [column(10, "prevLogIndex 10, prevLogTerm 6"), consistencyChecks],
      },
      tasks: [{ ...stepUntil("every follower has replied"), button: "Deliver all six" }],
      until: all(
        hasEntryOnDisk("c", "noOp"),
        hasEntryOnDisk("d", "noOp"),
        ...["a", "b", "e", "f"].map(rejectedAppend),
      ),
      requires: [
        stillLeads("leader"),
        stepRequirement(
          not(hasEntryOnDisk("f", "noOp")),
          "Time ran too far: node {f} already has the no-op.",
        ),
      ],
      freezes: true,
      result:
        "This is the **consistency check**. Nodes {c+d} have term 6 at index 10, so they " +
        "accepted the no-op in place of their extra entries. Nodes {a+b+e} have no " +
        "index 10, and node {f} has term 3 there, so they rejected it.",
    },
    {
      title: "Search backward",
      text: "After a rejection, the leader lowers that follower's nextIndex and tries again.",
      prediction: predict(
        "How many of its 11 entries will node {f} keep?",
        wrongOption(
          "None, because the leader sends its whole log.",
          "The leader sends only what follows the last matching entry, so a repair costs no " +
            "more than the part that differs.",
        ),
        rightOption("Three, because the logs agree only that far."),
        wrongOption(
          "All of them, because logs only grow.",
          "Only a leader never deletes entries. A follower deletes a conflicting entry and " +
            "everything after it. None of those can have been committed.",
        ),
      ),
      view: {
        shows: "logs",
        cells: "terms",
        marks: [nextIndexes],
        evidence: [overwrites, column(3, "node 7 last matches here")],
      },
      tasks: [stepUntil("node {f} accepts")],
      until: hasEntryOnDisk("f", "noOp"),
      requires: [stillLeads("leader")],
      freezes: true,
      result:
        "The check passed at index 3, term 1. Node {f} replaced entries 4 to 11 with the " +
        "leader's. The paper goes back one index at a time; here, the rejection carried a hint " +
        "that skipped whole terms.",
    },
    {
      title: "Compare the logs",
      text: "Each follower compared only one entry.",
      prediction: predict(
        "Could an earlier entry still differ?",
        wrongOption(
          "Yes, because no node compared the earlier entries.",
          "Each earlier entry passed the same check when it was appended.",
        ),
        rightOption("No, because each entry was checked in the same way."),
        wrongOption(
          "No, because the leader sent its whole log.",
          "The leader sent only the entries after the last match.",
        ),
      ),
      view: {
        shows: "logs",
        cells: "terms",
        evidence: [column(11, "same index and term: identical up to here")],
      },
      tasks: [unfreeze, waitUntil("every node has committed the no-op")],
      until: converged,
      requires: [stillLeads("leader")],
      result:
        "No. A leader creates only one entry for each index of its term, and a follower accepts " +
        "an entry only if the one before it matches. By induction, two logs that share an index " +
        "and term are identical up to there. This is the **Log Matching** property.",
    },
  ],
  question: {
    from: 0,
    title: "What if node 7 had timed out first?",
    text: "You are back at the start. Node {f} has more entries than nodes {leader+a+b+e}.",
    prediction: predictNodes("Which of the other nodes will vote for node {f}?", () => ({
      kind: "request-vote",
      senderId: 7,
    })),
    view: { shows: "logs", cells: "terms", evidence: [refusals] },
    tasks: [timeOut("f", "node {f}"), stepUntil("the election is decided")],
    until: lostElection("f"),
    requires: [stepRequirement(noLeader, "A node has already won an election.")],
    freezes: true,
    result:
      "Node {f} lost. Its last entry is from term 3, and every other log ends in a later term. " +
      "As leader, it would have overwritten entries 4 to 9, which a quorum stores.",
  },
};
