/** A lesson on quorum sizes. */
import { not, all, holds } from "../condition.ts";
import { noLeader, hasVoterCount } from "../conditions/nodes.ts";
import { requestSucceeded } from "../conditions/requests.ts";
import { stepRequirement, stillLeads, type Lesson } from "../lesson.ts";
import { storesValue } from "../conditions/logs.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash, removeNode } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";
import { note, sides } from "../view/marks.ts";

/** Uses four nodes, which seem safer than three but tolerate no more failures. */
export const quorumLesson: Lesson = {
  name: "how-many",
  title: "Quorums and cluster size",
  idea: "Must every node agree? Are four nodes safer than three?",
  reading: "Raft paper, sections 2 and 5.3",
  minutes: 3,
  nodes: 4,
  seed: 42,
  steps: [
    {
      title: "Lose one node of four",
      text: "Node {a} is a follower.",
      view: { shows: "ring", marks: [sides] },
      tasks: [crash("a"), put("fruit", "pear", { as: "pear" })],
      until: requestSucceeded("pear"),
      requires: [stillLeads("leader")],
      result:
        "The write was committed although node {a} is down. If every node had to agree, one " +
        "crash would stop the cluster. A quorum is enough: here {majority} of {nodes}.",
    },
    {
      title: "Lose half of the nodes",
      text: "Node {a} is down, and node {b} is about to crash too.",
      prediction: predict(
        "Can the two remaining nodes commit a write?",
        wrongOption(
          "Yes, because the leader is still running.",
          "A leader cannot commit by itself. Every entry needs a quorum, however healthy the " +
            "leader is.",
        ),
        wrongOption(
          "Only together, because all running nodes must agree.",
          "A quorum is a majority of all voters, including those that are down. No node can be " +
            "sure that another has crashed.",
        ),
        rightOption("No, because they are only half of the voters."),
      ),
      view: { shows: "ring", marks: [sides], evidence: [note("leader", "stepped down")] },
      tasks: [
        crash("b"),
        put("fruit", "plum", { response: "no-success" }),
        waitUntil("node {leader} steps down"),
      ],
      until: noLeader,
      requires: [
        stepRequirement(
          not(storesValue("leader", "fruit", "plum")),
          "The plum was committed while node {b} was still running.",
        ),
      ],
      result:
        "The write was not committed, and node {leader} stepped down. Nodes {leader+c} " +
        "cannot tell a crash from a broken network. If half were a quorum, both halves could " +
        "commit different entries.",
    },
  ],
  question: {
    from: 0,
    title: "Are four nodes safer than three?",
    text: "Four nodes tolerated one crash. You are back at the start; try it with three.",
    prediction: predict(
      "How many crashes do three nodes tolerate?",
      wrongOption(
        "None, because a quorum is still three.",
        "The quorum shrinks with the cluster. Three nodes need only two.",
      ),
      rightOption("One, because two nodes are a quorum."),
      wrongOption(
        "Two, because one copy is left.",
        "The last node has the data, but it cannot tell whether the other two are committing " +
          "writes without it.",
      ),
    ),
    view: { shows: "ring", marks: [sides] },
    tasks: [
      removeNode("c"),
      waitUntil(
        "three nodes are left",
        all(
          hasVoterCount(3),
          holds(({ view }) => view.nodes.length === 3),
        ),
      ),
      crash("a"),
      put("fruit", "fig", { as: "fig" }),
    ],
    until: requestSucceeded("fig"),
    result:
      "Three nodes also tolerate one crash, because their quorum is 2. The fourth node only " +
      "added cost. Tolerating two crashes takes five nodes, which is why clusters have an " +
      "odd size.",
  },
};
