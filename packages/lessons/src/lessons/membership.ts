/** A lesson on membership changes by joint consensus. */
import { all } from "../condition.ts";
import { health, joint, leader, voters } from "../conditions/nodes.ts";
import { finished } from "../conditions/requests.ts";
import { crash, put, restart, setVoters } from "../actions.ts";
import type { Lesson } from "../lesson.ts";

export const newMembers: Lesson = {
  name: "new-members",
  title: "Who may vote, and since when",
  idea: "The list of members changes while the cluster works. When does the new list hold?",
  minutes: 4,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Three of five",
      text: "Crash nodes {b} and {c}, and put `fruit = pear`.",
      until: all(health("b", "crashed"), health("c", "crashed"), finished("put", "fruit")),
      seen: "Nodes {leader}, {a} and {d} are a majority of five. Nothing is missing.",
      doIt: [crash("b"), crash("c"), put("fruit", "pear")],
    },
    {
      title: "Take a vote away",
      text:
        "From now on only four are to vote. In the menu of node {d}, choose 'Demote to learner'. Then " +
        "look at the log.",
      until: joint("leader", "a", "d"),
      seen:
        "It has begun, and doesn't end. Node {leader} wrote a line with both lists, the old five and the " +
        "new four. As long as both hold, everything takes a majority of both: 3 of the five are there, " +
        "but of the four only nodes {leader} and {a}. This is joint consensus.",
      doIt: [setVoters("leader", "a", "b", "c")],
    },
    {
      title: "Both agree",
      text: "Restart node {b}: it belongs to both lists.",
      until: voters(4),
      seen:
        "Now there were 3 of the four as well. That committed the line with both lists, and the leader " +
        "wrote another one, with the new list alone. There was no moment at which the old five could " +
        "have decided one thing, and the new four another.",
      doIt: [restart("b")],
    },
  ],
  question: {
    from: 2,
    title: "What if the leader dies half-way?",
    text:
      "Both lists hold, and nothing is decided. Crash node {leader}, which began it, and restart nodes " +
      "{b} and {c}. Do five vote in the end, or four?",
    until: all(leader({ not: ["leader"], as: "heir" }), voters(4)),
    seen:
      "Four. The line with both lists was in the log of node {heir}, too, so it knew what had been " +
      "begun, and finished it. Members change by the log, like everything else.",
    doIt: [crash("leader"), restart("b"), restart("c")],
  },
};
