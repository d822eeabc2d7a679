/** A lesson on how pre-vote keeps a rejoining node from disrupting the leader. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import { all } from "../condition.ts";
import { ahead, converged, cutOff, healed, leader, role } from "../conditions/nodes.ts";
import { finished } from "../conditions/requests.ts";
import { heal, partition, put, setTiming } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const askFirst: Lesson = {
  name: "ask-first",
  title: "The one who comes back shouting",
  idea: "One node with a broken cable can bring down a leader that works. How not to let it?",
  minutes: 4,
  nodes: 5,
  seed: 42,
  setUp: [setTiming({ ...DEFAULT_TIMING, preVote: false })],
  steps: [
    {
      title: "Alone",
      text:
        "A node that hears no leader stands for election, and each time begins a new term: that is the " +
        "number in it. Isolate node {a}, put `fruit = pear`, and watch the number in node {a}.",
      until: all(cutOff("a"), finished("put", "fruit"), ahead("a", "leader", 2)),
      seen:
        "It hears no leader, so it stands for election, gets no vote, and stands again: it is in {a.term} " +
        "by now. The others are in {leader.term}. They write, and miss nothing.",
      doIt: [partition(["a"]), put("fruit", "pear", { to: "leader" })],
    },
    {
      title: "Back, with a later term",
      text: "Heal the links. Node {leader} leads well. Does it go on leading?",
      until: all(healed, ahead("leader", "a", 0), converged, leader({ as: "heir" })),
      seen:
        "No. Node {a} came with a later term, and a later term always wins: node {leader} had to step down, " +
        "though nothing was wrong with it. No client could write until a new election. Now node {heir} leads " +
        "{heir.term}.",
      doIt: [heal],
    },
    {
      title: "Ask first",
      text: "Under 'Faults and settings', set 'PreVote' to 'on'. Then isolate node {a} once more.",
      until: all(cutOff("a"), role("pre-candidate", { node: "a" })),
      seen:
        "It asks: would you vote for me? Only with a majority of 'yes' would it stand. No node answers, so " +
        "it begins no term, and stays in {a.term}. This is called PreVote.",
      doIt: [setTiming(DEFAULT_TIMING), partition(["a"])],
    },
  ],
  question: {
    title: "And when it comes back?",
    text: "Wait as long as you like, and heal the links. Who leads?",
    until: all(healed, converged),
    seen: [
      when(
        leader({ node: "heir" }),
        "Node {heir}, still in {heir.term}. Node {a} has nothing to shout. And had it asked the others " +
          "now, they would have refused: a node that hears a leader wants no other.",
      ),
      when(leader({ as: "other" }), "Node {other}, in {other.term}."),
    ],
    doIt: [heal],
  },
};
