/** A lesson on stale reads, and on how ReadIndex makes reads linearizable. */
import { all } from "../condition.ts";
import { stores } from "../conditions/logs.ts";
import { converged, cutOff, leader } from "../conditions/nodes.ts";
import { finished, inFlight } from "../conditions/requests.ts";
import { get, heal, partition, put, run } from "../actions.ts";
import type { Lesson } from "../lesson.ts";

export const aStaleRead: Lesson = {
  name: "a-stale-read",
  title: "An old answer",
  idea: "'Any node returns the latest value.' Ask the wrong one.",
  minutes: 4,
  nodes: 5,
  seed: 42,
  setUp: [put("fruit", "pear"), run(all(stores("a", "fruit", "pear"), converged))],
  steps: [
    {
      title: "One node misses something",
      text: "Fruit is pear, everywhere. Isolate node {a}, and put `fruit = plum`.",
      until: all(cutOff("a"), finished("put", "fruit", { as: "plum" })),
      seen: "The client has its answer: done. Four nodes have the plum, and node {a} has not received it.",
      doIt: [partition(["a"]), put("fruit", "plum")],
    },
    {
      title: "Ask the one that missed it",
      text:
        "Get `fruit` from node {a}, and set 'Reads' to 'serializable': what that node has, and no " +
        "questions asked.",
      until: finished("get", "fruit", { to: "a", stale: true, as: "old" }),
      seen:
        "{old.read}. That is no lie: it is what node {a} has. But {old.committed} had been confirmed " +
        "before you asked. This is a stale read, and nothing in the answer shows it.",
      doIt: [get("fruit", { to: "a", serializable: true })],
    },
    {
      title: "Ask for the latest",
      text:
        "The same again, but 'linearizable'. There is no answer: node {a} would rather be silent than " +
        "wrong. Heal the links.",
      until: all(finished("get", "fruit", { to: "a", stale: false }), stores("a", "fruit", "plum")),
      seen:
        "Plum. Node {a} asked the leader how far the log is committed; the leader first made sure, by a " +
        "round of heartbeats, that a majority still follows it; and node {a} answered once it had come " +
        "as far itself. That is called ReadIndex, and it writes nothing.",
      doIt: [get("fruit", { to: "a" }), run(inFlight("get", "fruit", { to: "a" })), heal],
    },
  ],
  question: {
    from: 0,
    title: "What if you always ask the leader?",
    text:
      "Isolate node {leader}, the leader itself, and put `fruit = plum` at node {b} as soon as " +
      "another node leads. Then get `fruit` from node {leader}, 'serializable'.",
    until: finished("get", "fruit", { to: "leader", stale: true, as: "old" }),
    seen:
      "{old.read}, though it was {old.committed} by then. A leader that was replaced is the last to " +
      "know. That is why even the leader asks a majority before it answers a read of the latest.",
    doIt: [
      partition(["leader"]),
      run(leader({ not: ["leader"], as: "heir" })),
      put("fruit", "plum", { to: "heir" }),
      run(stores("heir", "fruit", "plum")),
      get("fruit", { to: "leader", serializable: true }),
    ],
  },
};
