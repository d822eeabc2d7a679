/** A lesson on how a watch resumes from a revision after its node crashes. */
import { any, not, all } from "../condition.ts";
import { receivedEvent, hasWatch } from "../conditions/clients.ts";
import { stepRequirement, type Lesson } from "../lesson.ts";
import { allRestarted } from "../conditions/nodes.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { clientSetupAction } from "../setup.ts";
import { crash, crashAll, restartAll } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";
import { clientNote } from "../view/marks.ts";

export const watchesLesson: Lesson = {
  name: "missing-nothing",
  title: "Watches and revisions",
  idea: "A program must see every change to a key. What if its node crashes?",
  minutes: 3,
  nodes: 5,
  seed: 42,
  setUp: [
    clientSetupAction("reader", "watch", {
      key: "fruit",
      to: "a",
      until: hasWatch("reader", { at: "a" }),
    }),
  ],
  steps: [
    {
      title: "Change a watched key",
      text:
        "The client named reader has a **watch** on `fruit` at node {a}. It does not poll: " +
        "the node sends it every change.",
      view: {
        shows: "clients",
        evidence: [clientNote("The reader watches fruit at node {sender}", "received pear", "yes")],
      },
      tasks: [put("fruit", "pear"), waitUntil("the reader receives the change")],
      until: receivedEvent("reader", "fruit", "pear", { as: "sender" }),
      result:
        "Node {sender} sent the event as soon as it applied the entry. Each event carries a " +
        "**revision**, which counts the changes to the store and is the same on every node. " +
        "The reader remembers the last one.",
    },
    {
      title: "Crash the reader's node",
      text: "The reader is connected only to node {sender}.",
      prediction: predict(
        "The key changes while the reader is disconnected. What will the reader receive?",
        wrongOption(
          "Nothing, because the watch ended with its node.",
          "The connection ended, but the reader remembers its last revision and asks another " +
            "node for everything after it.",
        ),
        wrongOption(
          "The pear again, and then the plum.",
          "Revisions are the same on every node, so the new node knows exactly which changes " +
            "the reader has seen.",
        ),
        rightOption("The change that it missed, exactly once."),
      ),
      view: {
        shows: "clients",
        evidence: [
          clientNote("The reader watched at node {sender}", "received pear, then lost its node"),
          clientNote("It resumed at node {next}, after its last revision", "received plum", "yes"),
        ],
      },
      tasks: [crash("sender"), put("fruit", "plum"), waitUntil("the reader receives the change")],
      until: all(
        hasWatch("reader", { not: ["sender"], as: "next" }),
        receivedEvent("reader", "fruit", "plum", { from: "next" }),
      ),
      requires: [
        stepRequirement(
          not(receivedEvent("reader", "fruit", "plum", { from: "sender" })),
          "The reader received the plum before node {sender} crashed.",
        ),
      ],
      result:
        "The reader reconnected to node {next} and resumed after its last revision. Every " +
        "node keeps the history of the keys, so it does not matter whether the plum was " +
        "committed before the reader got there.",
    },
  ],
  question: {
    from: 1,
    title: "What if every node crashes?",
    text: "You are back before the crash.",
    view: {
      shows: "clients",
      evidence: [
        clientNote("Every node crashed and restarted", "the revisions were on disk"),
        clientNote("The reader resumed its watch at node {next}", "received plum", "yes"),
      ],
    },
    tasks: [
      crashAll,
      restartAll,
      put("fruit", "plum"),
      waitUntil("the reader receives the change"),
    ],
    until: receivedEvent("reader", "fruit", "plum", { as: "next" }),
    requires: [
      stepRequirement(
        any(allRestarted, not(receivedEvent("reader", "fruit", "plum"))),
        "The reader received the plum before every node had restarted.",
      ),
    ],
    result:
      "Node {next} sent the plum. The nodes rebuilt the history from their disks, with the " +
      "same revisions as before. A watch fails only if its revision has been compacted, and " +
      "then the client gets an error.",
  },
};
