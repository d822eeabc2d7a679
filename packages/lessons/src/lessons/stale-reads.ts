/** A lesson on stale reads, and on how ReadIndex makes reads linearizable. */
import { all, any } from "../condition.ts";
import { stores } from "../conditions/logs.ts";
import { converged, cutOff, leader } from "../conditions/nodes.ts";
import { succeeded, wasStale } from "../conditions/requests.ts";
import { need, stillLeads, type Lesson } from "../lesson.ts";
import { isolate, reconnect } from "../tasks/faults.ts";
import { get, put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";

export const staleReadsLesson: Lesson = {
  name: "a-stale-read",
  title: "Stale and linearizable reads",
  idea: "Does every node return the latest value? Ask the wrong one.",
  reading: "Raft paper, section 8",
  minutes: 4,
  nodes: 5,
  seed: 42,
  setUp: [
    { moves: put("fruit", "pear").moves, until: all(stores("a", "fruit", "pear"), converged) },
  ],
  steps: [
    {
      title: "Let a follower fall behind",
      text: "On every node, `fruit` is `pear`.",
      tasks: [isolate("a"), put("fruit", "plum", { as: "plum" })],
      until: succeeded("plum"),
      requires: [
        stillLeads("leader"),
        need(stores("a", "fruit", "pear"), "Node {a} received a write before you isolated it."),
      ],
      result:
        "The plum is committed and the client has its response, but node {a} still has the pear.",
    },
    {
      title: "Read its local copy",
      text: "A **serializable** read returns a node's own copy without contacting any other node.",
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
      tasks: [
        get("fruit", { to: "a", reads: "linearizable", as: "latest" }),
        reconnect("a"),
        waitUntil("the read completes"),
      ],
      until: succeeded("latest"),
      requires: [stillLeads("leader")],
      result:
        "The read returned the latest value. Node {a} asked the leader for its commitIndex, " +
        "the leader confirmed with a round of heartbeats that a quorum still follows it, and " +
        "node {a} responded once it had applied that index. This is **ReadIndex**; it appends " +
        "nothing to the log.",
    },
  ],
  question: {
    from: 0,
    title: "Is the leader's local copy always current?",
    text: "You are back at the start, and `fruit` is `pear` again.",
    tasks: [
      isolate("leader"),
      waitUntil("another node leads", leader({ not: ["leader"], as: "heir" })),
      put("fruit", "plum", { to: "b", as: "plum" }),
      waitUntil("the put completes", succeeded("plum")),
      get("fruit", { to: "leader", reads: "serializable", as: "old" }),
    ],
    until: wasStale("old"),
    requires: [
      need(
        any(cutOff("leader"), leader({ node: "leader" })),
        "Node {leader} lost its leadership before you isolated it.",
      ),
      need(
        stores("leader", "fruit", "pear"),
        "Node {leader} received a write before you isolated it.",
      ),
    ],
    result:
      "No. Node {leader} returned {old.read}, although {old.committed} was committed. A " +
      "deposed leader is the last to know, which is why even the leader needs a quorum for " +
      "a linearizable read.",
  },
};
