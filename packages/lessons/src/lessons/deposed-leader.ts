/** A lesson on why a stale leader from an earlier term cannot commit writes. */
import { all, any } from "../condition.ts";
import { putAppended, hasEntryOnDisk } from "../conditions/logs.ts";
import {
  termAhead,
  converged,
  follows,
  nodeHasHealth,
  leader,
  noLeader,
  nodeHasRole,
  twoLeaders,
} from "../conditions/nodes.ts";
import { requestSettled, writeCompleted } from "../conditions/requests.ts";
import {
  isolatedBeforeElection,
  stepRequirement,
  otherwise,
  stillLeads,
  when,
  type Lesson,
} from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { isolate, pause, reconnect, resume } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { freeze, stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { copiesOf, markIf, note, overwrites, writesOf } from "../view/marks.ts";

export const staleLeaderLesson: Lesson = {
  name: "two-leaders",
  title: "Stale leaders",
  idea: "Two nodes can both believe that they lead. Why is that safe?",
  reading: "Raft paper, section 5.1",
  minutes: 3,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Pause the leader",
      text:
        "A process can stop for seconds without crashing, for example while " +
        "its virtual machine is migrated. Click a node to open its menu.",
      view: {
        shows: "ring",
        evidence: [
          note("leader", "believes that it leads", "missed the election"),
          note("heir", "leads {heir.term}", "", "yes"),
        ],
      },
      tasks: [isolate("leader"), pause("leader"), unfreeze, waitUntil("another node leads")],
      until: all(leader({ not: ["leader"], as: "heir" }), twoLeaders),
      requires: [
        stepRequirement(
          any(
            nodeHasRole("leader", { node: "leader" }),
            twoLeaders,
            all(nodeHasHealth("leader", "paused"), noLeader),
          ),
          "Node {leader} lost its leadership before you paused it.",
        ),
        isolatedBeforeElection("leader"),
      ],
      result:
        "Node {heir} leads {heir.term}. Node {leader} is a **stale leader**: no time has " +
        "passed for it, so it still believes that it leads {leader.term}.",
    },
    {
      title: "Send it a write",
      text: "Node {leader} is about to wake up, still isolated.",
      prediction: predict(
        "What will node {leader} do with a write?",
        wrongOption(
          "Reject it, because another node leads.",
          "A node knows only what messages tell it. No message from the new term has reached " +
            "node {leader}.",
        ),
        rightOption("Only append it, because no follower replies."),
        wrongOption(
          "Commit it, because it believes that it leads.",
          "Belief does not commit an entry. That takes replies from a quorum, and a quorum has " +
            "moved on to a later term.",
        ),
      ),
      view: {
        shows: "both",
        marks: [copiesOf("fig")],
        evidence: [note("leader", "stale leader", "appends, but cannot commit", "no")],
      },
      tasks: [freeze, resume("leader"), put("fruit", "fig", { to: "leader", as: "order" })],
      until: all(putAppended("leader", "fruit", "fig", "fig"), hasEntryOnDisk("leader", "fig")),
      requires: [
        stepRequirement(
          twoLeaders,
          "Node {leader} has already stepped down. Freeze time before you resume it.",
        ),
      ],
      freezes: true,
      result:
        "Node {leader} appended the fig at index {fig}. But the entry is on {fig.copies} of " +
        "{nodes} disks, and committing it takes {majority}.",
    },
    {
      title: "Reconnect it",
      text: "Watch the colors: node {leader} is in {leader.term}, and the others are in {heir.term}.",
      view: {
        shows: "ring",
        evidence: [note("leader", "stepped down", "saw the higher {heir.term}")],
      },
      tasks: [reconnect("leader"), stepUntil("it follows node {heir}")],
      until: follows("leader", "heir"),
      requires: [
        stillLeads("heir"),
        stepRequirement(
          any(twoLeaders, termAhead("leader", "heir", 0)),
          "Node {leader} stepped down for lack of replies, before it saw the higher term.",
        ),
      ],
      result:
        "Node {leader} saw {heir.term} and follows node {heir}. Two leaders can exist at " +
        "once, but never in the same term, and a quorum rejects the AppendEntries of the " +
        "older one.",
    },
  ],
  question: {
    title: "What happened to the write?",
    text: "The client that sent the fig needs a response.",
    view: {
      shows: "logs",
      marks: [overwrites],
      evidence: [
        markIf(writeCompleted("order"), writesOf("fig", "appended again by the new leader")),
      ],
    },
    tasks: [unfreeze, waitUntil("the logs agree")],
    until: all(requestSettled("order"), converged),
    result: [
      when(
        writeCompleted("order"),
        "The new leader committed it. Node {leader} saw that its entry at index {fig} had " +
          "been replaced, so it could safely forward the write. The fig is now at index " +
          "{order.index}.",
      ),
      otherwise(
        "The entry at index {fig} was replaced. It was never committed, and no node told the " +
          "client that it was.",
      ),
    ],
  },
};
