/** A lesson on network partitions, in which only the majority side makes progress. */
import { all, any, not } from "../condition.ts";
import { converged, cutOff, leader, noLeader, twoLeaders } from "../conditions/nodes.ts";
import {
  requestFailed,
  requestSettled,
  requestSucceeded,
  writeCompleted,
} from "../conditions/requests.ts";
import { stepRequirement, otherwise, when, type Lesson } from "../lesson.ts";
import { storesValue } from "../conditions/logs.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { healAll, isolate, partition } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";
import { copiesOf, note, sides, writesOf } from "../view/marks.ts";

const LEADS_UNTIL_CUT = stepRequirement(
  any(cutOff("leader", "a"), leader({ node: "leader" })),
  "Node {leader} lost its leadership before the partition.",
);

export const partitionLesson: Lesson = {
  name: "two-sides",
  title: "Network partitions",
  idea: "The network splits in two, and both sides are running. Which side can continue?",
  reading: "Raft paper, sections 5.2 and 5.3",
  minutes: 4,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Split the network",
      text: "A **partition** separates the leader and one follower from nodes {b+c+d}.",
      view: {
        shows: "ring",
        marks: [sides],
        evidence: [note("heir", "elected", "by the larger side", "yes")],
      },
      tasks: [partition, waitUntil("the three nodes elect a leader")],
      until: leader({ not: ["leader", "a"], as: "heir" }),
      requires: [LEADS_UNTIL_CUT],
      result:
        "No node crashed, but three of them lost the leader's heartbeats. Three of five are a " +
        "quorum, so node {heir} leads {heir.term}.",
    },
    {
      title: "Write on both sides",
      text: "Node {a} is on the minority side, and node {heir} is on the majority side.",
      prediction: predict(
        "Which writes complete while the network is split?",
        wrongOption(
          "Both, and the logs are merged later.",
          "Raft never merges logs. It prevents conflicting commits instead: only one side can " +
            "contain a quorum.",
        ),
        wrongOption(
          "Neither, because the cluster is incomplete.",
          "Raft does not need every node. Any quorum that can communicate keeps working.",
        ),
        rightOption("One, because only one side has a quorum."),
      ),
      view: { shows: "both", marks: [copiesOf("pear")], evidence: [sides] },
      tasks: [
        put("drink", "tea", { to: "a", as: "tea", response: "no-success" }),
        put("fruit", "pear", { to: "heir", as: "pear", inAnyOrder: true }),
        waitUntil("one of them completes"),
      ],
      until: all(requestSucceeded("pear"), not(twoLeaders)),
      requires: [
        stepRequirement(
          not(storesValue("heir", "drink", "tea")),
          "The tea went to the majority side, which committed it.",
        ),
      ],
      result:
        "The pear is committed at index {pear.index}. The tea is not, because two nodes are " +
        "no quorum. Node {leader} noticed that too few followers respond, and stepped down.",
    },
    {
      title: "Heal the partition",
      text: "Watch the logs of nodes {leader+a}.",
      view: {
        shows: "both",
        evidence: [
          note("leader", "reconnected", "and caught up", "yes"),
          note("a", "reconnected", "and caught up", "yes"),
          writesOf("pear", "committed during the partition"),
        ],
      },
      tasks: [healAll, waitUntil("the logs agree")],
      until: all(requestSettled("tea"), converged, leader({ as: "heir" })),
      result: [
        when(
          writeCompleted("tea"),
          "All nodes follow node {heir} and have the pear. The tea was still waiting at node " +
            "{a}. It was committed only now, at index {tea.index}, by a leader with a quorum.",
        ),
        when(
          requestFailed("tea"),
          "All nodes follow node {heir} and have the pear. Node {a} refused the tea, because it " +
            "found no leader: a minority cannot commit anything.",
        ),
        otherwise(
          "All nodes follow node {heir} and have the pear. The client of the tea gave up " +
            "without a response: a minority cannot commit anything.",
        ),
      ],
    },
  ],
  question: {
    from: 0,
    title: "What if no side has a quorum?",
    text: "You are back at the start. Split the cluster into three parts.",
    view: { shows: "ring", marks: [sides], evidence: [note("leader", "stepped down")] },
    tasks: [partition, isolate("d"), waitUntil("node {leader} steps down")],
    until: noLeader,
    requires: [LEADS_UNTIL_CUT],
    result:
      "All five nodes are running, but none can lead until two parts reconnect. Raft gives " +
      "up availability rather than allow two different logs to be committed.",
  },
};
