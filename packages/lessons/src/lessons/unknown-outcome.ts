/** A lesson on writes with an unknown outcome, and on how sessions make retries safe. */
import { all } from "../condition.ts";
import { appended, onMajority, stores } from "../conditions/logs.ts";
import { health, leader } from "../conditions/nodes.ts";
import { finished, inFlight, settled } from "../conditions/requests.ts";
import { crash, freeze, get, partition, put, run, thaw } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const noAnswer: Lesson = {
  name: "no-answer",
  title: "A write without an answer",
  idea: "'No answer means that the write failed.' It may have been done all the same.",
  minutes: 5,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Done, but not said",
      text:
        "Time is frozen. Ask node {leader} to put `fruit = pear`, and hold N, which steps on and on, " +
        "until three disks have it.",
      until: all(
        inFlight("put", "fruit", { as: "pear" }),
        appended("leader", "fruit", "entry"),
        onMajority("entry"),
      ),
      seen: "Nodes {entry.holders} have it. That is a majority, but the client does not know it. Don't step on.",
      doIt: [put("fruit", "pear", { to: "leader" })],
    },
    {
      title: "The line goes dead",
      text: "Crash node {leader}, before it can answer.",
      until: all(health("leader", "crashed"), settled("pear")),
      seen:
        "The connection broke. That is all the client knows: its write may have been done, or not. The " +
        "page calls that outcome unknown.",
      doIt: [crash("leader")],
    },
    {
      title: "Did it fail?",
      text: "Unfreeze, wait until there is a leader, and get `fruit`.",
      until: all(leader({ not: ["leader"], as: "heir" }), finished("get", "fruit")),
      seen: [
        when(
          stores("heir", "fruit", "pear"),
          "Pear. It had not failed: the others had it in their logs, and the next leader brought it to " +
            "its end. A client that takes silence for a 'no' is wrong here.",
        ),
        when(
          leader(),
          "No pear: it had reached too few when node {leader} died. But it might have; and to the " +
            "client both look the same.",
        ),
      ],
      doIt: [thaw, run(leader({ not: ["leader"], as: "heir" })), get("fruit")],
    },
    {
      title: "Then send it again?",
      text:
        "Another client puts `fruit = plum`. Only then does your client, which still believes that it " +
        "failed, send `fruit = pear` again. Put both, in this order.",
      until: all(
        finished("put", "fruit", { value: "plum" }),
        finished("put", "fruit", { value: "pear" }),
        stores("heir", "fruit", "pear"),
      ),
      seen:
        "The plum is lost. It was overwritten by an order that had been applied before it, and was " +
        "applied once more. So sending again is not safe, either.",
      doIt: [put("fruit", "plum"), run(stores("heir", "fruit", "plum")), put("fruit", "pear")],
    },
    {
      title: "With a number on it",
      text: "Freeze. Set 'Retry' to 'on', and ask any node to put `fruit = fig`. Hold N until three disks have it.",
      until: all(
        inFlight("put", "fruit", { value: "fig", as: "fig" }),
        appended("heir", "fruit", "line"),
        onMajority("line"),
      ),
      seen: "With the fig the line holds whose write it is, and a number. The client has no answer yet.",
      doIt: [freeze, put("fruit", "fig", { once: true })],
    },
    {
      title: "The line goes dead again",
      text: "Crash node {heir}, unfreeze, and do nothing.",
      until: all(health("heir", "crashed"), leader({ not: ["leader", "heir"] }), settled("fig")),
      seen:
        "The client sent it again by itself, to node {fig.node}, and got its answer. Each write of a " +
        "session has a number, and every node remembers which it has applied: a node that sees a number " +
        "again repeats the answer, not the write.",
      doIt: [crash("heir"), thaw],
    },
  ],
  question: {
    from: 0,
    title: "What if the pear had reached no follower?",
    text:
      "Back to the beginning. Isolate node {leader}, ask it to put `fruit = pear`, and crash it. " +
      "To the client this looks the same as before. Wait for a leader, and get `fruit`.",
    until: all(
      finished("put", "fruit", { outcome: "unknown" }),
      finished("get", "fruit"),
      leader({ not: ["leader"], as: "next" }),
    ),
    seen: [
      when(
        stores("next", "fruit", null),
        "There is none. This time silence did mean no, and the client could not know. Only the " +
          "cluster knows; a session is how to ask it without doing harm.",
      ),
      when(
        leader(),
        "There is fruit: it had got through before you cut the links. The client could not know. Only " +
          "the cluster knows; a session is how to ask it without doing harm.",
      ),
    ],
    doIt: [
      partition(["leader"]),
      put("fruit", "pear", { to: "leader" }),
      crash("leader"),
      thaw,
      run(leader({ not: ["leader"], as: "next" })),
      get("fruit", { to: "next" }),
    ],
  },
};
