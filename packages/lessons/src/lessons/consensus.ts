/** A lesson on why a replicated service needs a log, and therefore consensus. */
import { all, always, any, holds, isBound, not, type Condition } from "../condition.ts";
import { hasEntryOnDisk, putAppended, storesValue } from "../conditions/logs.ts";
import { converged, nodeHasHealth, leader, hasVoterCount } from "../conditions/nodes.ts";
import { requestSucceeded } from "../conditions/requests.ts";
import { fact, stepRequirement, otherwise, when, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { deliveredInSameOrder, deliverInOppositeOrders } from "./sketch-task.ts";
import { addNode, crash, restart } from "../tasks/faults.ts";
import { get, put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";
import { clientNote, note, storedValues, writesOf } from "../view/marks.ts";

const hasNodeCount = (count: number): Condition => holds(({ view }) => view.nodes.length === count);

const storesAgree = holds(
  ({ view }) => new Set(view.nodes.map(({ rows }) => JSON.stringify(rows))).size === 1,
);

const IN_OPPOSITE_ORDERS = stepRequirement(
  not(deliveredInSameOrder),
  "The writes arrived in the same order at both replicas, but a network does not guarantee that.",
);

export const consensusLesson: Lesson = {
  name: "why-consensus",
  title: "Why consensus",
  idea: "One server can fail, and copies can disagree. What keeps them identical?",
  reading: "Raft paper, section 2 and Figure 1",
  minutes: 4,
  nodes: 1,
  seed: 42,
  speed: 0.25,
  onlySimulated: "The lesson starts with a single node.",
  steps: [
    {
      title: "Rely on one server",
      text:
        "The circle is a server, called a **node**, that stores keys and values. Store a " +
        "value with the form below it, and then press its power button.",
      view: {
        shows: "ring",
        headline: when(hasNodeCount(1), "One server holds all the data."),
        marks: [storedValues("fruit")],
        evidence: [
          note("leader", "the only copy is offline", "fruit = pear", "no"),
          clientNote("Any request", "no server can answer", "no"),
        ],
      },
      tasks: [
        { ...put("fruit", "pear", { as: "pear" }), isLatched: true },
        { ...crash("leader"), isOrdered: true },
      ],
      requires: [
        stepRequirement(
          any(nodeHasHealth("leader", "running"), isBound("pear")),
          "The node stopped before it received the put.",
        ),
      ],
      facts: [
        fact(
          all(putAppended("leader", "fruit", "pear", "entry"), hasEntryOnDisk("leader", "entry")),
          "The node stopped before it had stored the pear.",
        ),
      ],
      result:
        "The pear is on the node's disk, but no client can read or write until the node is back. " +
        "If its disk fails, the pear is gone. A reliable service needs copies, called **replicas**.",
    },
    {
      title: "Send every write to two replicas",
      text:
        "Try the obvious design, without Raft. One client sets `color` to red and another sets " +
        "it to blue. Each sends its write to both replicas, and you play the network.",
      prediction: predict(
        "No message is lost. Will the replicas end up with the same color?",
        wrongOption(
          "Yes, because both receive the same writes.",
          "The same writes are not enough. The result also depends on their order.",
        ),
        wrongOption(
          "Eventually, because the write that was sent last always wins.",
          "A replica sees only when a write arrives. The clients' clocks differ, so even " +
            "timestamps cannot tell which write was really sent last.",
        ),
        rightOption("Not always, because the network decides what arrives first."),
      ),
      sketch: "arrival",
      view: { shows: "ring", headline: when(always, "Two clients write to two replicas.") },
      tasks: [deliverInOppositeOrders],
      requires: [IN_OPPOSITE_ORDERS],
      result:
        "The replicas have **diverged**, although nothing failed. Each applied the writes in the " +
        "order of their arrival, so a read now depends on which replica answers it.",
    },
    {
      title: "Number the writes",
      text:
        "Suppose that someone numbers the writes first. A replica applies write 2 only after " +
        "write 1. Try to make the replicas diverge again.",
      sketch: "numbered",
      view: { shows: "ring", headline: when(always, "The same writes, now with numbers.") },
      tasks: [deliverInOppositeOrders],
      requires: [IN_OPPOSITE_ORDERS],
      result:
        "Both replicas end with blue, in any order of arrival. A numbered list of writes is a " +
        "**log**. Each item is an **entry**, and its number is its **index**.",
    },
    {
      title: "Replicate the log",
      text: "Raft does this for real. Each row is one node's log.",
      view: {
        shows: "logs",
        cells: "writes",
        headline: when(always, "Each node applies its own copy of the log."),
        marks: [storedValues("fruit")],
        evidence: [writesOf("pear", "the same entry at the same index")],
      },
      tasks: [
        restart("leader"),
        waitUntil("it is ready", leader()),
        addNode(2),
        waitUntil("the second node has joined", hasVoterCount(2)),
        addNode(3),
        waitUntil("all three logs agree"),
      ],
      until: all(hasVoterCount(3), converged),
      result:
        "The new nodes copied the log and applied its entries in order, so all three have the " +
        "same data. This is a **replicated state machine**. The hard part is to agree on one " +
        "log while nodes crash and messages are lost. That problem is called **consensus**.",
    },
  ],
  question: {
    title: "What if the first node crashes again?",
    text: "Node {leader} is the node that accepted the pear.",
    prediction: predict(
      "What will a get of `fruit` return?",
      wrongOption(
        "No such key, because the pear was sent only to node {leader}.",
        "A replica does not need to hear from the client. It gets every earlier write from the log.",
      ),
      rightOption("The pear, because the other two nodes have the log."),
      wrongOption(
        "An error, because all three nodes must agree.",
        "If every node had to respond, three nodes would fail more often than one. Raft needs " +
          "only a majority.",
      ),
    ),
    view: {
      shows: "ring",
      headline: when(all(hasNodeCount(3), storesAgree), "Three servers hold the same data."),
      marks: [storedValues("fruit")],
    },
    tasks: [
      crash("leader"),
      waitUntil("another node takes over", leader({ not: ["leader"], as: "heir" })),
      get("fruit", { to: "any", as: "read" }),
    ],
    until: requestSucceeded("read"),
    result: [
      when(
        storesValue("heir", "fruit", "pear"),
        "Node {heir} took over, and fruit is still pear. Clients see one server that survives " +
          "a crash. The next lessons show how Raft achieves this.",
      ),
      otherwise(
        "Node {heir} took over and returned your latest value. Clients see one server that " +
          "survives a crash. The next lessons show how Raft achieves this.",
      ),
    ],
  },
};
