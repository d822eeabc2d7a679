/** A lesson on how the leader puts all writes into a single order. */
import { all, isBound } from "../condition.ts";
import { converged, leader, noLeader } from "../conditions/nodes.ts";
import { writtenInTermOf, putInFlight, requestSucceeded } from "../conditions/requests.ts";
import { fact, otherwise, stillLeads, when, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { freeze, unfreeze, waitUntil } from "../tasks/time.ts";
import { copiesOf, markIf, note, storedValues, writesOf } from "../view/marks.ts";

export const leaderLesson: Lesson = {
  name: "a-leader",
  title: "Leaders and terms",
  idea: "Five computers keep the same data. Why does one of them decide?",
  reading: "Raft paper, section 5.1",
  minutes: 2,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Write to any node",
      text: "These five nodes keep the same log. Some node must decide which write gets which index.",
      view: {
        shows: "both",
        cells: "writes",
        introduces: ["roles"],
        evidence: [
          note("a", "forwarded it", "to node {leader}"),
          note("leader", "chose its index"),
          copiesOf("red"),
        ],
      },
      tasks: [put("color", "red", { to: "a", as: "red" }), waitUntil("every node has it")],
      until: all(requestSucceeded("red"), converged),
      requires: [stillLeads("leader")],
      result:
        "Node {a} forwarded the write to node {leader}, the **leader**. The leader appended " +
        "an entry to its log at index {red.index}, and the four **followers** copied " +
        "it. Each leader rules for one numbered **term**; this is {leader.term}.",
    },
    {
      title: "Send conflicting writes",
      text: "One client writes green through node {a}, and another writes blue through node {b}.",
      prediction: predict(
        "What will the nodes store afterward?",
        wrongOption(
          "Node {a} keeps green, and node {b} keeps blue.",
          "A follower does not apply a write when it receives it. It forwards the write to the " +
            "leader, and applies only what comes back in the log.",
        ),
        rightOption("All nodes store the same one of the two values."),
        wrongOption(
          "One write is rejected as a conflict.",
          "Raft does not look for conflicts. It accepts both writes, and decides only their " +
            "order.",
        ),
      ),
      view: {
        shows: "logs",
        cells: "writes",
        marks: [storedValues("color")],
        evidence: [
          note("leader", "chose the order"),
          writesOf("green", "sent to one node"),
          writesOf("blue", "sent to another"),
        ],
      },
      tasks: [
        put("color", "green", { to: "a", as: "green" }),
        put("color", "blue", { to: "b", as: "blue", inAnyOrder: true }),
        waitUntil("every node has both"),
      ],
      until: all(requestSucceeded("green"), requestSucceeded("blue"), converged),
      requires: [stillLeads("leader")],
      result:
        "Both writes went to node {leader}, which gave green index {green.index} and blue " +
        "index {blue.index}. Every node applies the entries in log order, so the later one " +
        "wins everywhere. The leader exists to choose this order.",
    },
  ],
  question: {
    title: "What if there is no leader?",
    text: "While time is frozen, no node notices a crash.",
    view: {
      shows: "both",
      cells: "writes",
      evidence: [
        note("heir", "new leader", "", "yes"),
        markIf(isBound("waiting"), writesOf("black", "waited for the election")),
      ],
    },
    tasks: [
      freeze,
      crash("leader"),
      put("color", "black", { to: "a", as: "black" }),
      unfreeze,
      waitUntil("the write completes"),
    ],
    until: all(leader({ not: ["leader"], as: "heir" }), requestSucceeded("black")),
    meanwhile: all(noLeader, putInFlight("color", "waiting")),
    facts: [
      fact(
        writtenInTermOf("black", "heir"),
        "The write was appended before node {heir} was elected.",
      ),
    ],
    result: [
      when(
        isBound("waiting"),
        "The write waited, because only a leader can append it. The four remaining nodes " +
          "elected node {heir} for {heir.term}, and the write got index " +
          "{black.index}.",
      ),
      otherwise(
        "Node {heir} appended this write in {heir.term}. To see a write wait for the election, " +
          "try again and freeze time first.",
      ),
    ],
  },
};
