/** A lesson on how a leader repairs follower logs that diverge from its own. */
import { all, any, isBound, not } from "../condition.ts";
import { putAppended, entryCommitted, hasEntryOnDisk, entryTruncated } from "../conditions/logs.ts";
import { votedForItself, termAhead, leader, leaderForgotten } from "../conditions/nodes.ts";
import { requestSettled, writeCompleted } from "../conditions/requests.ts";
import { fact, stepRequirement, otherwise, stillLeads, when, type Lesson } from "../lesson.ts";
import { resolveNode } from "../names.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import type { Task } from "../task.ts";
import { crash, isolate, reconnect, restart, timeOut } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { freeze, unfreeze, waitUntil } from "../tasks/time.ts";
import { copiesOf, note, overwrites, writesOf } from "../view/marks.ts";

const timeOutD = timeOut(
  "d",
  "node {d}",
  all(
    termAhead("d", "heir", 1),
    votedForItself("d"),
    not(hasEntryOnDisk("d", "tea")),
    ({ names }) => ({ campaigner: names["d"]! }),
  ),
);
/**
 * Makes node `d` campaign in a term above the current leader's. Node `d` missed the leader's term,
 * and in that term the other nodes would reject it regardless of its log.
 */
const campaignInNewTerm: Task = {
  ...timeOutD,
  text: `${timeOutD.text} Repeat this until it has passed {heir.term}.`,
  moves(context) {
    const [from = 0, to = 0] = ["d", "heir"].map((node) => resolveNode(node, context)?.term);
    return Array.from({ length: Math.max(1, to + 1 - from) }, () =>
      timeOutD.moves!(context),
    ).flat();
  },
};

const REPAIRED =
  "For each follower, node {heir} found the last entry on which their logs agree " +
  "(**nextIndex** points just after it) and sent the rest. Node {d} got what it missed, " +
  "and node {leader} lost its conflicting entry.";

export const logRepairLesson: Lesson = {
  name: "log-repair",
  title: "Log repair",
  idea: "One node missed entries, and another has an entry that nobody else has. Whose log wins?",
  reading: "Raft paper, sections 5.3 and 5.4.1",
  minutes: 4,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Create an extra entry",
      text: "While time is frozen, the leader does not notice that it is cut off.",
      view: {
        shows: "both",
        marks: [copiesOf("fig")],
        evidence: [note("leader", "an extra entry", "that it cannot replicate")],
      },
      tasks: [
        isolate("leader"),
        put("fruit", "fig", { to: "leader", as: "order", response: "none" }),
      ],
      until: all(putAppended("leader", "fruit", "fig", "fig"), hasEntryOnDisk("leader", "fig")),
      requires: [
        stillLeads("leader"),
        stepRequirement(
          not(any(...["a", "b", "c", "d"].map((node) => putAppended(node, "fruit", "fig", "fig")))),
          "The fig reached a follower before node {leader} was isolated.",
        ),
      ],
      freezes: true,
      result: "Node {leader} has the fig at index {fig} and cannot replicate it.",
    },
    {
      title: "Create a missing entry",
      text: "The three remaining nodes are still a quorum.",
      view: {
        shows: "both",
        evidence: [
          writesOf("fig", "one index, two terms"),
          note("leader", "a conflicting entry"),
          note("d", "missing entries"),
        ],
      },
      tasks: [
        crash("d"),
        unfreeze,
        waitUntil("one of them leads", leader({ not: ["leader", "d"], as: "heir" })),
        put("drink", "tea", { to: "any" }),
      ],
      until: all(
        leader({ not: ["leader"], as: "heir" }),
        putAppended("heir", "drink", "tea", "tea"),
        entryCommitted("tea", "heir"),
      ),
      requires: [
        stepRequirement(
          not(putAppended("d", "drink", "tea", "tea")),
          "Node {d} received the tea before it crashed.",
        ),
      ],
      result:
        "Nodes {tea.holders} have the tea, and node {d} missed it. Compare index {fig}: node " +
        "{leader} has the fig from {fig.term} there, but node {heir} has an entry from a " +
        "later term.",
    },
    {
      title: "Bring both nodes back",
      text: "Watch the log rows of nodes {d+leader}.",
      prediction: predict(
        "What happens to the entry of node {leader} at index {fig}?",
        wrongOption(
          "The others adopt it, because it was written first.",
          "Entries flow only from the current leader to its followers. The age of an " +
            "uncommitted entry gives it no priority.",
        ),
        rightOption("It is replaced, because the leader's log differs there."),
        wrongOption(
          "It stays, and the tea is added after it.",
          "Then two nodes would apply different entries at index {fig}, and diverge. A " +
            "follower's log must become a copy of the leader's.",
        ),
      ),
      view: {
        shows: "logs",
        marks: [overwrites],
        evidence: [note("d", "received what it missed", "", "yes")],
      },
      tasks: [restart("d"), reconnect("leader"), waitUntil("the logs agree")],
      until: all(
        hasEntryOnDisk("leader", "tea"),
        hasEntryOnDisk("d", "tea"),
        entryTruncated("leader", "fig"),
        requestSettled("order"),
      ),
      requires: [stillLeads("heir")],
      result: [
        when(
          writeCompleted("order"),
          `${REPAIRED} The waiting fig was appended again, at index {order.index}.`,
        ),
        otherwise(`${REPAIRED} The fig had never been committed.`),
      ],
    },
  ],
  question: {
    from: 2,
    title: "Could the node without the tea become leader?",
    text: "You are back before the repair. As leader, node {d} would overwrite a committed entry.",
    view: {
      shows: "logs",
      marks: [copiesOf("tea")],
      evidence: [
        note("d", "cannot win", "its log is less up to date", "no"),
        note("third", "elected", "has the committed tea", "yes"),
      ],
    },
    tasks: [
      crash("heir"),
      // Until their timeouts expire, the followers reject any candidate regardless of its log.
      waitUntil(
        "its followers have timed out",
        any(leaderForgotten, leader({ not: ["leader", "heir"] })),
      ),
      { ...freeze, isOrdered: true },
      restart("d"),
      campaignInNewTerm,
      unfreeze,
      waitUntil("a node leads"),
    ],
    until: all(leader({ not: ["leader", "heir"], as: "third" }), hasEntryOnDisk("third", "tea")),
    requires: [
      stepRequirement(
        not(hasEntryOnDisk("d", "tea")),
        "Node {d} has received the tea, so its log is no longer behind.",
      ),
    ],
    facts: [
      fact(
        isBound("campaigner"),
        "Node {third} won before node {d} had campaigned in a later term.",
      ),
    ],
    freezes: true,
    result:
      "Node {third} leads and has the tea. This is the **election restriction**: a node " +
      "rejects a RequestVote from a candidate whose log is less up to date than its own. " +
      "Every quorum includes a node with the tea, so a candidate without it cannot win.",
  },
};
