/** A lesson on network partitions, in which only the majority side makes progress. */
import { all, any, not } from "../condition.ts";
import { stores } from "../conditions/logs.ts";
import { converged, cutOff, healed, leader, noLeader, twoLeaders } from "../conditions/nodes.ts";
import { finished, inFlight, settled } from "../conditions/requests.ts";
import { heal, partition, put } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const twoSides: Lesson = {
  name: "two-sides",
  title: "A minority and a majority",
  idea: "The network breaks in two, and both sides are alive. Who may go on?",
  minutes: 4,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Cut the cluster in two",
      text:
        "Drag a line right across the stage, so that nodes {leader} and {a} are on one side, and {b}, {c} " +
        "and {d} on the other. Wait until the three have a leader.",
      until: all(cutOff("leader", "a"), leader({ not: ["leader", "a"], as: "heir" })),
      seen:
        "No node crashed. The three heard no leader, and three are a majority of five: node {heir} " +
        "leads {heir.term}.",
      doIt: [partition(["leader", "a"])],
    },
    {
      title: "Write on both sides",
      text:
        "Ask node {a} to put `drink = tea`, and node {heir} to put `fruit = pear`. Wait a little for " +
        "both.",
      until: all(
        finished("put", "fruit", { as: "pear" }),
        any(
          inFlight("put", "drink", { as: "tea" }),
          finished("put", "drink", { outcome: "unknown", as: "tea" }),
        ),
        not(twoLeaders),
      ),
      seen:
        "The pear is committed at index {pear.index}. The tea got no answer: two nodes can't make a " +
        "majority, whatever they do. Node {leader} has noticed that it hears too few, and leads no " +
        "more.",
      doIt: [put("drink", "tea", { to: "a" }), put("fruit", "pear", { to: "heir" })],
    },
    {
      title: "Join them again",
      text: "Heal the links, and watch the logs of nodes {leader} and {a}.",
      until: all(healed, settled("tea"), converged),
      seen: [
        when(
          stores("leader", "drink", null),
          "Nodes {leader} and {a} follow node {heir}, and have the pear. There is no tea: whatever " +
            "they had written without a majority gave way to what a majority has.",
        ),
        when(
          healed,
          "Nodes {leader} and {a} follow node {heir}, and have the pear. The tea, still waiting at " +
            "node {a}, got its place only now, at index {tea.index}: in the log of a leader with a majority.",
        ),
      ],
      doIt: [heal],
    },
  ],
  question: {
    from: 0,
    title: "What if no side has a majority?",
    text:
      "Whole again. Cut twice, into nodes {leader} and {a}, nodes {b} and {c}, and node {d} alone. " +
      "Who leads after a while?",
    until: all(cutOff("leader", "a"), cutOff("b", "c"), noLeader),
    seen:
      "No node, until two sides find each other again. All five nodes run, and the cluster says " +
      "nothing: Raft would rather give no answer than two.",
    doIt: [partition(["leader", "a"], ["b", "c"])],
  },
};
