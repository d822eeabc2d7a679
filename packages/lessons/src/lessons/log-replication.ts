/** A lesson on how a write is replicated and committed. */
import { not, all } from "../condition.ts";
import {
  putAppended,
  entryCommitted,
  hasEntryOnDisk,
  entryOnMajority,
  storesValue,
} from "../conditions/logs.ts";
import { leader, noMessageInFlight } from "../conditions/nodes.ts";
import { requestSucceeded } from "../conditions/requests.ts";
import {
  fact,
  keepsWaitingFor,
  stepRequirement,
  otherwise,
  stillLeads,
  when,
  type Lesson,
} from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash } from "../tasks/faults.ts";
import { get, put } from "../tasks/requests.ts";
import { stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { acknowledgments, copiesOf, markIf, note } from "../view/marks.ts";

const NOT_COMMITTED = fact(
  not(entryCommitted("entry")),
  "Time ran on, and the entry is already committed.",
);

export const logReplicationLesson: Lesson = {
  name: "a-write",
  title: "Log replication: a write, step by step",
  idea: "When is a write complete, and what can still undo it?",
  reading: "Raft paper, section 5.3",
  minutes: 4,
  nodes: 5,
  seed: 42,
  frozen: true,
  setUp: [{ until: noMessageInFlight }],
  steps: [
    {
      title: "Send a write",
      text: "Node {leader} is the leader, and only the leader appends writes.",
      view: {
        shows: "both",
        cells: "writes",
        evidence: [copiesOf("pear"), note("leader", "appended it")],
      },
      tasks: [put("fruit", "pear", { as: "put" })],
      until: all(
        putAppended("leader", "fruit", "pear", "entry"),
        hasEntryOnDisk("leader", "entry"),
      ),
      requires: [stillLeads("leader")],
      facts: [
        NOT_COMMITTED,
        fact(not(entryOnMajority("entry")), "Time ran on, and a majority already has the entry."),
      ],
      freezes: true,
      result:
        "Node {leader} appended an entry at index {entry} and has not responded yet. The " +
        "entry's border is dashed because it could still be lost.",
    },
    {
      title: "Replicate it",
      text: "The leader has sent an **AppendEntries** message with the entry to each follower.",
      view: { shows: "both", cells: "writes", introduces: ["append"], marks: [copiesOf("pear")] },
      tasks: [stepUntil("two of the messages have arrived")],
      until: entryOnMajority("entry"),
      requires: [stillLeads("leader"), keepsWaitingFor("put")],
      facts: [NOT_COMMITTED],
      freezes: true,
      result:
        "Nodes {entry.holders} have the entry on disk. Any {majority} of {nodes} nodes are a " +
        "majority, or **quorum**. Two quorums always share a node, so every future quorum " +
        "includes a copy.",
    },
    {
      title: "Commit it",
      text: "The copies alone left the entry's border dashed and the client waiting.",
      prediction: predict(
        "When will the client get its response?",
        wrongOption(
          "When a quorum has the entry, which is already so.",
          "You can see every disk, but the leader cannot. It learns about the copies only from " +
            "the followers' replies.",
        ),
        rightOption("When two followers have replied to the leader."),
        wrongOption(
          "When all four followers have replied.",
          "If the leader waited for every follower, one slow or crashed node would stop all " +
            "writes. The leader and two followers are a quorum.",
        ),
      ),
      view: {
        shows: "both",
        cells: "writes",
        marks: [copiesOf("pear"), acknowledgments("pear")],
        evidence: [note("leader", "commitIndex = {entry}")],
      },
      tasks: [stepUntil("two replies have reached node {leader}")],
      until: entryCommitted("entry", "leader"),
      requires: [stillLeads("leader"), keepsWaitingFor("put")],
      result:
        "The border is solid: the entry is **committed**, and no crash can undo it. The " +
        "leader advanced its **commitIndex** (the highest committed index) to include index " +
        "{entry}. Only now does the client get its response.",
    },
    {
      title: "Try to lose it",
      text: "Does the entry survive the node that committed it?",
      view: {
        shows: "both",
        cells: "writes",
        marks: [copiesOf("pear")],
        evidence: [
          note("leader", "committed it, then crashed"),
          note("newLeader", "the new leader has it", "", "yes"),
        ],
      },
      tasks: [
        crash("leader"),
        unfreeze,
        waitUntil("another node leads", leader({ not: ["leader"], as: "newLeader" })),
        get("fruit", { to: "any", as: "read" }),
      ],
      until: requestSucceeded("read"),
      facts: [stillLeads("newLeader")],
      result: [
        when(
          storesValue("newLeader", "fruit", "pear"),
          "Node {newLeader} leads {newLeader.term}, and fruit is still pear.",
        ),
        otherwise(
          "Node {newLeader} leads {newLeader.term} and has the entry at index {entry}. A later " +
            "write of yours has replaced its value.",
        ),
      ],
    },
  ],
  question: {
    from: 1,
    title: "What if the leader had crashed after step 1?",
    text: "You are back at that moment. The entry is not committed, and the client is waiting.",
    prediction: predict(
      "What happens to the write if the leader crashes now?",
      wrongOption(
        "It is lost, because it is not committed.",
        "An uncommitted entry is not a discarded one. If the next leader has the entry, that " +
          "leader commits it.",
      ),
      wrongOption(
        "It is safe, because it is on the leader's disk.",
        "One disk is no quorum. If the messages are lost, the others elect a leader without " +
          "the entry, which later overwrites it.",
      ),
      rightOption("It is undecided, because the next leader may have it."),
    ),
    view: {
      shows: "both",
      cells: "writes",
      marks: [copiesOf("pear")],
      evidence: [
        note("leader", "crashed before committing"),
        markIf(
          hasEntryOnDisk("heir", "entry"),
          note("heir", "inherited and committed it", "", "yes"),
        ),
      ],
    },
    tasks: [
      crash("leader"),
      unfreeze,
      waitUntil("another node leads", leader({ not: ["leader"], as: "heir" })),
      get("fruit", { to: "any", as: "read" }),
    ],
    until: requestSucceeded("read"),
    requires: [
      stepRequirement(
        not(entryCommitted("entry", "leader")),
        "Time ran on, and node {leader} committed the entry before it crashed.",
      ),
    ],
    result: [
      when(
        hasEntryOnDisk("heir", "entry"),
        "The entry survived. The AppendEntries messages were already in flight and outlived " +
          "their sender, so node {heir} has index {entry}. Had they been lost, the entry would " +
          "be lost too. To a client, no response means neither yes nor no.",
      ),
      otherwise(
        "The entry is lost, because node {heir} never received it. No client was told that it " +
          "was committed, so no guarantee is broken. To a client, no response means neither yes " +
          "nor no.",
      ),
    ],
  },
};
