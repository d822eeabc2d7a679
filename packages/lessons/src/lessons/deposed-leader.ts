/** A lesson on why a stale leader from an earlier term cannot commit writes. */
import { all } from "../condition.ts";
import { appended, has, stores } from "../conditions/logs.ts";
import { converged, cutOff, follows, health, leader } from "../conditions/nodes.ts";
import { inFlight, settled } from "../conditions/requests.ts";
import { freeze, heal, partition, pause, put, resume, thaw } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const twoLeaders: Lesson = {
  name: "two-leaders",
  title: "A leader wakes up",
  idea: "'There is never more than one leader.' Here are two.",
  minutes: 3,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "It stops in the middle of a thought",
      text:
        "Time is frozen. Isolate node {leader}, and pause it, by its menu. It isn't dead: a virtual " +
        "machine that is moved elsewhere may stop like this, for seconds. Unfreeze, and see what the others do.",
      until: all(
        health("leader", "paused"),
        cutOff("leader"),
        leader({ not: ["leader"], as: "heir" }),
      ),
      seen:
        "They heard nothing, and chose node {heir}, in {heir.term}. Now two nodes hold themselves to be " +
        "the leader. Node {leader} stopped in {leader.term}, and no time has passed for it.",
      doIt: [partition(["leader"]), pause("leader"), thaw],
    },
    {
      title: "Give it something to do",
      text:
        "Freeze. Resume node {leader}, and ask it, node {leader} and no other, to put " +
        "`fruit = fig`. Will it take the order?",
      until: all(
        inFlight("put", "fruit", { to: "leader", as: "order" }),
        appended("leader", "fruit", "fig"),
        has("leader", "fig"),
      ),
      seen:
        "It did: the fig is in its log, at index {fig}. It can't know better yet. But that is {fig.copies} " +
        "disk of {nodes}, and to call it done it needs {majority}.",
      doIt: [freeze, resume("leader"), put("fruit", "fig", { to: "leader" })],
    },
    {
      title: "No node listens",
      text:
        "Heal the links, and hold N, which steps on and on. Watch the colours: node {leader} speaks in " +
        "{leader.term}, the others live in {heir.term}.",
      until: follows("leader", "heir"),
      seen:
        "One message of {heir.term} was enough: node {leader} follows node {heir}. There may be two " +
        "leaders, but never two in one term, and only the later one finds a majority that listens.",
      doIt: [heal],
    },
  ],
  question: {
    title: "What became of the fig?",
    text: "The client still waits for its answer. Unfreeze.",
    until: all(settled("order"), converged),
    seen: [
      when(
        stores("heir", "fruit", "fig"),
        "It was done after all, by the other leader. Node {leader} found something else at index " +
          "{fig} of its log, knew that its own line had never counted, and passed the order on: node " +
          "{heir} put it at index {order.index}.",
      ),
      when(
        leader(),
        "It was not done, and no node said that it was. Node {leader}'s line at index {fig} had never " +
          "counted.",
      ),
    ],
    doIt: [thaw],
  },
};
