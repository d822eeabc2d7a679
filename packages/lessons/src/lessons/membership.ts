/** A lesson on membership changes by joint consensus. */
import { all, any } from "../condition.ts";
import { joint, leader, voters } from "../conditions/nodes.ts";
import { succeeded } from "../conditions/requests.ts";
import { need, stillLeads, type Lesson } from "../lesson.ts";
import { crash, demote, restart } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { unfreeze, waitUntil } from "../tasks/time.ts";

export const membershipLesson: Lesson = {
  name: "new-members",
  title: "Membership changes: joint consensus",
  idea: "The set of voters changes while the cluster runs. When does the new set take over?",
  reading: "Raft paper, section 6",
  minutes: 4,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Run with three of five",
      text: "The set of voters is the cluster's **configuration**. It currently has five nodes.",
      tasks: [crash("b"), crash("c"), put("fruit", "pear", { as: "pear" })],
      until: succeeded("pear"),
      requires: [stillLeads("leader")],
      result: "Nodes {leader}, {a} and {d} are a quorum of five, so the write was committed.",
    },
    {
      title: "Change the configuration",
      text: "A **learner** receives the log, but it does not vote or count toward a quorum.",
      tasks: [demote("d"), waitUntil("the followers have the new entry")],
      until: joint("leader", "a", "d"),
      // The leader may step down as soon as it appends the joint entry, because it loses its quorum.
      requires: [need(any(joint("leader"), leader({ node: "leader" })), stillLeads("leader").text)],
      freezes: true,
      result:
        "Node {leader} appended an entry with both configurations, C-old,new. During this " +
        "**joint consensus**, everything needs a quorum of each. Three of the old five are " +
        "running, but only two of the new four, so the change is stuck.",
    },
    {
      title: "Reach both quorums",
      text: "Time is frozen. Node {b} belongs to both configurations.",
      tasks: [restart("b"), unfreeze, waitUntil("the change completes")],
      until: voters(4),
      result:
        "Three of the new four committed the joint entry, and the leader then appended C-new " +
        "alone. At no moment could the old and the new configuration have made different " +
        "decisions.",
    },
  ],
  question: {
    from: 2,
    title: "What if the leader crashes halfway?",
    text: "You are back in joint consensus. Will the cluster end up with five voters or four?",
    tasks: [
      crash("leader"),
      restart("b"),
      restart("c"),
      unfreeze,
      waitUntil("the change completes"),
    ],
    until: all(leader({ not: ["leader"], as: "heir" }), voters(4)),
    result:
      "Four. Node {heir} had the joint entry in its log, so as the new leader it finished " +
      "the change. The configuration is replicated through the log, like everything else.",
  },
};
