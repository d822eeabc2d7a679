/** A lesson on how a watch resumes from a revision after its node crashes. */
import { all } from "../condition.ts";
import { receivedEvent, watching } from "../conditions/clients.ts";
import { health } from "../conditions/nodes.ts";
import { crash, put, restart, run, watch } from "../actions.ts";
import type { Lesson } from "../lesson.ts";

export const missingNothing: Lesson = {
  name: "missing-nothing",
  title: "Missing nothing",
  idea: "A program wants to be notified of every change. Then the node that reports them dies.",
  minutes: 3,
  nodes: 5,
  seed: 42,
  setUp: [watch("reader", "fruit", "a"), run(watching("reader", { at: "a" }))],
  steps: [
    {
      title: "A client watches",
      text:
        "A client called reader watches `fruit` at node {a}. It does not ask again and again: the node sends " +
        "it each change. Put `fruit = pear`, at any node.",
      until: receivedEvent("reader", "fruit", "pear", "sender"),
      seen:
        "Node {sender} sent it the pear as soon as it had applied the write itself. With each change comes " +
        "its revision, a number that is the same on all nodes. The reader remembers the last one.",
      doIt: [put("fruit", "pear")],
    },
    {
      title: "Its node dies",
      text: "Crash node {a}, and put `fruit = plum`.",
      until: all(
        health("a", "crashed"),
        receivedEvent("reader", "fruit", "plum"),
        watching("reader", { not: ["a"], as: "next" }),
      ),
      seen:
        "Its connection broke, so the reader went to node {next}, and said from which revision on it wants " +
        "to hear. Every node keeps the history of the keys, so it does not matter which one it asks, or " +
        "whether the plum came before it got there.",
      doIt: [crash("a"), put("fruit", "plum")],
    },
  ],
  question: {
    from: 1,
    title: "What if all nodes crash?",
    text: "Crash every node. Then restart them all, and put `fruit = plum`.",
    until: all(receivedEvent("reader", "fruit", "plum"), watching("reader", { as: "next" })),
    seen:
      "Node {next} sent it the plum. History is made from the log, and the log is on disk: the revisions " +
      "are the same as before. Only what is older than a node keeps is gone, and then the node says so.",
    doIt: [
      ...["a", "b", "c", "d", "leader"].map((node) => crash(node)),
      ...["a", "b", "c", "d", "leader"].map((node) => restart(node)),
      put("fruit", "plum"),
    ],
  },
};
