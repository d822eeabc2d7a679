/** A lesson on why a leader must not commit entries from earlier terms by counting replicas. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import { all } from "../condition.ts";
import { appended, committed, has, onMajority } from "../conditions/logs.ts";
import { converged, cutOff, health, isolated, leader } from "../conditions/nodes.ts";
import { crash, heal, partition, put, restart, run, setTiming, thaw } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

/**
 * Follows Figure 8 of the Raft paper (section 5.4.2). As in the figure, each message carries one
 * entry.
 */
export const figure8: Lesson = {
  name: "figure-8",
  title: "On a majority, and lost",
  idea: "'What is on a majority of disks is committed.' Watch it disappear.",
  minutes: 6,
  nodes: 5,
  seed: 42,
  frozen: true,
  onlySimulated: "It hangs on single messages, and on the very moment between two of them.",
  setUp: [setTiming({ ...DEFAULT_TIMING, entriesPerAppendMax: 1 })],
  steps: [
    {
      title: "A pear on two disks",
      text:
        "Time is frozen. Drag a line right across the stage, so that nodes {leader} and {a} are apart from " +
        "the other three. Ask node {leader} to put `fruit = pear`, and step until node {a} has it.",
      until: all(cutOff("leader", "a"), appended("leader", "fruit", "pear"), has("a", "pear")),
      seen:
        "Nodes {pear.holders} have the pear, at index {pear}. Two of five are no majority, and no client " +
        "got an answer. The number in its corner, and its colour, say {pear.term}: a line keeps the term in " +
        "which it was written.",
      doIt: [partition(["leader", "a"]), put("fruit", "pear", { to: "leader" })],
    },
    {
      title: "Another leader",
      text: "The other three hear no leader. Hold N, which steps on and on, until one of them leads.",
      until: leader({ not: ["leader", "a"], as: "rival" }),
      seen: "Three are a majority: node {rival} leads {rival.term}. It has sent nothing yet, so don't step on.",
    },
    {
      title: "A plum on one disk",
      text:
        "Isolate node {rival}, by its menu: now it alone is cut off, and the other four hear each other " +
        "again. Ask it to put `fruit = plum`, and then crash it.",
      until: all(
        isolated("rival"),
        appended("rival", "fruit", "plum"),
        has("rival", "plum"),
        health("rival", "crashed"),
      ),
      seen:
        "Look at index {pear}. Nodes {pear.holders} have the pear there, of {pear.term}. Node {rival} has " +
        "lines of {plum.term} on its disk: a no-op, with which each leader begins, and then the plum. They can't " +
        "both stay. Remember that the plum's term is the later one.",
      doIt: [partition(["rival"]), put("fruit", "plum", { to: "rival" }), crash("rival")],
    },
    {
      title: "The pear reaches a majority",
      text:
        "The other four know nothing of a plum. Hold N until they have a leader, and the pear is on a third " +
        "disk.",
      until: all(onMajority("pear"), leader({ not: ["rival"], as: "again" })),
      seen:
        "Node {again} leads {again.term}, and has passed the old pear on. Nodes {pear.holders} have it: " +
        "{pear.copies} of {nodes}, a majority. And yet its border is dashed: node {again} does not call it " +
        "committed, and answers no client. Is it too careful? Don't step on.",
    },
    {
      title: "And it is gone",
      text:
        "Crash nodes {leader} and {a}. Restart node {rival}, which has the plum on its disk, heal the links, " +
        "and unfreeze. Three nodes run, and one of them has the pear.",
      until: all(health("leader", "crashed"), health("a", "crashed"), converged),
      seen: [
        when(
          leader({ node: "rival" }),
          "Node {rival} won, and its lines replaced the pear. Even the node that had the pear voted for it: " +
            "voters compare the last lines of two logs, and the later term wins, {plum.term} over " +
            "{pear.term}. Had a client got the answer 'done' for the pear, it would have been a lie.",
        ),
        when(
          leader(),
          "The pear is still there: you went a few steps further, and that was enough to save it. The " +
            "question shows why. To see it lost, begin the lesson again, and stop at the third disk.",
        ),
      ],
      doIt: [crash("leader"), crash("a"), restart("rival"), heal, thaw],
    },
  ],
  question: {
    from: 4,
    title: "When is the pear safe, then?",
    text:
      "Back to the moment with a majority. Crash no node yet: step until the pear's border is solid. Only " +
      "then crash nodes {leader} and {a}, restart node {rival}, heal the links, and unfreeze.",
    until: all(
      health("leader", "crashed"),
      health("a", "crashed"),
      committed("pear"),
      converged,
      leader({ as: "safe" }),
    ),
    seen:
      "Node {safe} leads, and the pear stays. The line after it saved it, the no-op of {again.term}: once a " +
      "majority ended with that, node {rival} and its {plum.term} could not win any more. Hence the rule: a " +
      "leader counts copies only of lines of its own term. Once one of these is committed, so is all " +
      "that stands before it.",
    doIt: [run(committed("pear")), crash("leader"), crash("a"), restart("rival"), heal, thaw],
  },
};
