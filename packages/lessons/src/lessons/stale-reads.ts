/** A lesson on stale reads, and on how ReadIndex makes reads linearizable. */
import { all, any, isBound, not } from "../condition.ts";
import { storesValue } from "../conditions/logs.ts";
import {
  converged,
  nodeHasHealth,
  leader,
  noLeader,
  nodeHasRole,
  twoLeaders,
} from "../conditions/nodes.ts";
import { requestSucceeded, wasStale } from "../conditions/requests.ts";
import {
  isolatedBeforeElection,
  fact,
  stepRequirement,
  stillLeads,
  type Lesson,
} from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { isolate, pause, reconnect, resume } from "../tasks/faults.ts";
import { get, put } from "../tasks/requests.ts";
import { unfreeze, waitUntil } from "../tasks/time.ts";
import { note, storedValues } from "../view/marks.ts";

const STEPPED_DOWN_EARLY =
  "Node {leader} stepped down before it received the read. Keep time frozen until then.";

export const staleReadsLesson: Lesson = {
  name: "a-stale-read",
  title: "Stale and linearizable reads",
  idea: "Does every node return the latest value? Ask the wrong one.",
  reading: "Raft paper, section 8",
  minutes: 5,
  nodes: 5,
  seed: 42,
  setUp: [
    { moves: put("fruit", "pear").moves, until: all(storesValue("a", "fruit", "pear"), converged) },
  ],
  steps: [
    {
      title: "Let a follower fall behind",
      text: "On every node, `fruit` is `pear`.",
      view: {
        shows: "ring",
        marks: [storedValues("fruit")],
        evidence: [note("a", "fruit = pear", "missed the write", "no")],
      },
      tasks: [isolate("a"), put("fruit", "plum", { as: "plum" })],
      until: requestSucceeded("plum"),
      requires: [
        stillLeads("leader"),
        stepRequirement(
          storesValue("a", "fruit", "pear"),
          "Node {a} received a write before you isolated it.",
        ),
      ],
      result:
        "The plum is committed and the client has its response, but node {a} still has the pear.",
    },
    {
      title: "Read its local copy",
      text: "A **serializable** read returns a node's own copy without contacting any other node.",
      prediction: predict(
        "What will node {a} return?",
        wrongOption(
          "The plum, because it is committed.",
          "Committed means that a quorum has the entry. It does not mean that every node has " +
            "it.",
        ),
        wrongOption(
          "An error, because its copy is out of date.",
          "Node {a} cannot know that. To an isolated node, a missed write looks like no write " +
            "at all.",
        ),
        rightOption("The pear, because it has seen nothing newer."),
      ),
      view: {
        shows: "ring",
        marks: [storedValues("fruit")],
        evidence: [note("a", "fruit = pear", "answered from its own copy", "no")],
      },
      tasks: [get("fruit", { to: "a", reads: "serializable", as: "old" })],
      until: wasStale("old"),
      requires: [stillLeads("leader")],
      result:
        "Node {a} returned {old.read}, although {old.committed} was committed before you " +
        "asked. This is a **stale read**, and nothing in the response reveals it.",
    },
    {
      title: "Ask for the latest value",
      text:
        "A **linearizable** read reflects every write that completed before it began. Node " +
        "{a} cannot guarantee that while it is isolated, so the read waits.",
      view: {
        shows: "ring",
        marks: [storedValues("fruit")],
        evidence: [
          note("a", "caught up first", "to the commitIndex", "yes"),
          note("leader", "confirmed that it leads", "with a round of heartbeats"),
        ],
      },
      tasks: [
        get("fruit", { to: "a", reads: "linearizable", as: "latest" }),
        reconnect("a"),
        waitUntil("the read completes"),
      ],
      until: requestSucceeded("latest"),
      requires: [stillLeads("leader")],
      // Otherwise a RequestVote can reach the paused leader before a slow user has isolated it.
      freezes: true,
      result:
        "The read returned the latest value. Node {a} asked the leader for its commitIndex, " +
        "the leader confirmed with a round of heartbeats that a quorum still follows it, and " +
        "node {a} responded once it had applied that index. This is **ReadIndex**; it appends " +
        "nothing to the log.",
    },
    {
      title: "Replace the leader",
      text: "Could the leader skip that round of heartbeats? Let it miss an election first.",
      view: {
        shows: "ring",
        marks: [storedValues("fruit")],
        evidence: [note("leader", "lacks the fig", "but believes that it leads", "no")],
      },
      tasks: [
        pause("leader"),
        isolate("leader"),
        unfreeze,
        waitUntil("another node leads", leader({ not: ["leader"], as: "heir" })),
        put("fruit", "fig", { to: "b", as: "fig" }),
      ],
      until: all(requestSucceeded("fig"), twoLeaders),
      requires: [
        stepRequirement(
          any(
            leader({ node: "leader" }),
            twoLeaders,
            all(nodeHasHealth("leader", "paused"), noLeader),
          ),
          "Node {leader} lost its leadership before you paused it.",
        ),
        isolatedBeforeElection("leader"),
      ],
      facts: [stillLeads("heir")],
      freezes: true,
      result:
        "Node {heir} leads {heir.term} and has committed the fig. Node {leader} still believes " +
        "that it leads, and its own copy is out of date.",
    },
  ],
  question: {
    title: "Can the old leader return a stale value?",
    text: "Node {leader} is about to wake up, still isolated.",
    prediction: predict(
      "What will it do with a linearizable read?",
      wrongOption(
        "Return its old value, because it believes that it leads.",
        "That is what a leader would do if it trusted its own copy. A replaced leader is the " +
          "last to know, so it must ask a quorum first.",
      ),
      wrongOption(
        "Return the fig, because the read is linearizable.",
        "No message can bring it the fig. Linearizability does not promise an answer, only that " +
          "an answer is never stale.",
      ),
      rightOption("Return nothing, because no follower replies."),
    ),
    view: {
      shows: "ring",
      marks: [storedValues("fruit")],
      evidence: [
        note("leader", "did not answer the read", "no quorum confirmed that it leads", "no"),
      ],
    },
    tasks: [
      resume("leader"),
      {
        ...get("fruit", { to: "leader", reads: "linearizable", response: "none", as: "asked" }),
        isLatched: true,
      },
      unfreeze,
      waitUntil("node {leader} steps down"),
    ],
    until: not(nodeHasRole("leader", { node: "leader" })),
    requires: [stepRequirement(any(twoLeaders, isBound("asked")), STEPPED_DOWN_EARLY)],
    meanwhile: all(isBound("asked"), nodeHasRole("leader", { node: "leader", as: "askedLeader" })),
    facts: [
      fact(isBound("askedLeader"), STEPPED_DOWN_EARLY),
      fact(not(requestSucceeded("asked")), "Node {leader} answered the read."),
    ],
    result:
      "No. Node {leader} sent its round of heartbeats, got no replies, and stepped down without " +
      "answering. This is why even the leader needs a quorum for a linearizable read.",
  },
};
