/** A lesson on how a write is replicated and committed. */
import { all } from "../condition.ts";
import { appended, committed, has, onMajority, stores } from "../conditions/logs.ts";
import { leader } from "../conditions/nodes.ts";
import { finished } from "../conditions/requests.ts";
import { crash, get, put, run } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const aWrite: Lesson = {
  name: "a-write",
  title: "A write, step by step",
  idea: "When is a write done, and what can still undo it?",
  minutes: 4,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Say something to the leader",
      text: "Time is frozen. Node {leader} leads: it alone takes writes. Put `fruit = pear`.",
      until: all(appended("leader", "fruit", "entry"), has("leader", "entry")),
      seen:
        "Node {leader} wrote it into its log at index {entry}, and has not answered yet. " +
        "The dashed border says: not committed.",
      doIt: [put("fruit", "pear", { to: "leader" })],
    },
    {
      title: "It must not be the only one who knows",
      text: "An AppendEntries message is on its way to each of the others. Press 'Step', or N, until two of them have arrived.",
      until: onMajority("entry"),
      seen:
        "Nodes {entry.holders} have it on disk. That is {majority} of {nodes}, a majority: any " +
        "{majority} nodes that meet later include one of these.",
    },
    {
      title: "Now it is true",
      text: "Node {leader} doesn't know that yet. Step on until the first answers are back.",
      until: all(committed("entry", "leader"), stores("leader", "fruit", "pear")),
      seen:
        "The border turned solid: index {entry} is committed. From here on no crash can undo it, " +
        "and only now does the client hear 'done'.",
    },
    {
      title: "Try to make it untrue",
      text: "Crash node {leader}. Press 'Unfreeze': time runs. When another node leads, get `fruit` from any node.",
      until: all(
        leader({ not: ["leader"], as: "newLeader" }),
        finished("get", "fruit"),
        stores("newLeader", "fruit", "pear"),
      ),
      seen: "Node {newLeader} leads {newLeader.term}, and fruit is still pear.",
      doIt: [
        crash("leader"),
        run(leader({ not: ["leader"], as: "newLeader" })),
        get("fruit", { to: "newLeader" }),
      ],
    },
  ],
  question: {
    from: 1,
    title: "What if it had died right after step 1?",
    text:
      "Only node {leader} had the pear on disk then, and the client had heard nothing. You are back at that " +
      "moment: crash it, unfreeze, and when another node leads, get `fruit`.",
    until: all(leader({ not: ["leader"], as: "heir" }), finished("get", "fruit")),
    seen: [
      when(
        stores("heir", "fruit", "pear"),
        "Fruit is pear. The messages were on their way, and outlived the node that sent them; so " +
          "node {heir} has index {entry}, and leads with it. Had they been lost, the pear would " +
          "be lost, too. To a client, no answer means neither yes nor no.",
      ),
      when(
        stores("heir", "fruit", null),
        "There is no fruit: node {heir} never received it. No client got the answer 'done', so no guarantee " +
          "is broken. To a client, no answer means neither yes nor no.",
      ),
    ],
    doIt: [
      crash("leader"),
      run(leader({ not: ["leader"], as: "heir" })),
      get("fruit", { to: "heir" }),
    ],
  },
};
