/** A lesson on how the leader puts all writes into a single order. */
import { all, isBound } from "../condition.ts";
import { converged, leader, noLeader } from "../conditions/nodes.ts";
import { finished, inFlight } from "../conditions/requests.ts";
import { crash, freeze, put, thaw } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const aLeader: Lesson = {
  name: "a-leader",
  title: "What a leader is for",
  idea: "Five computers keep the same data. Why does one of them have the say?",
  minutes: 2,
  nodes: 5,
  seed: 42,
  steps: [
    {
      title: "Ask any of them",
      text:
        "These are five computers, called nodes. Each keeps a copy of the same data, so that it " +
        "outlives any of them. In the client's form, choose to ask node {a}, and put `colour = red`.",
      until: all(finished("put", "colour", { as: "first" }), converged),
      seen:
        "All five have it. But only one decided where it goes: node {leader}, the one with the rays. " +
        "It leads, in {leader.term}: each time a node takes the lead a new term begins, and they are " +
        "counted. It wrote the change into its list, the log, at place {first.index}, and the others " +
        "copied that.",
      doIt: [put("colour", "red", { to: "a" })],
    },
    {
      title: "Two want different things",
      text:
        "Put `colour = green` at node {a}, and right after it `colour = blue` at node {b}. " +
        "Which one holds?",
      until: all(
        finished("put", "colour", { to: "a", as: "one" }),
        finished("put", "colour", { to: "b", as: "other" }),
        converged,
      ),
      seen:
        "Both went to node {leader}: {one} got index {one.index}, {other} index {other.index}. " +
        "Every node does what the log says, in the order of the log, so the later one holds, and it " +
        "holds everywhere. This one order is what a leader is for.",
      doIt: [put("colour", "green", { to: "a" }), put("colour", "blue", { to: "b" })],
    },
  ],
  question: {
    title: "What if there is no leader?",
    text:
      "Press 'Freeze': time stops, and no node notices anything before you are ready. Crash node " +
      "{leader}, put `colour = black` at node {a}, and press 'Unfreeze'. What becomes of it?",
    until: all(leader({ not: ["leader"], as: "heir" }), finished("put", "colour", { as: "late" })),
    meanwhile: all(noLeader, inFlight("put", "colour", { as: "waiting" })),
    seen: [
      when(
        isBound("waiting"),
        "It waited. Four nodes were there, but no leader to append it to the log. Then they made node " +
          "{heir} their leader, and the write got index {late.index}. With a new leader begins a new " +
          "term: the circles say {heir.term} now.",
      ),
      when(
        leader(),
        "This one did not have to wait: when you asked, node {heir} led already, in {heir.term}. Try again, " +
          "and freeze time first.",
      ),
    ],
    doIt: [freeze, crash("leader"), put("colour", "black", { to: "a" }), thaw],
  },
};
