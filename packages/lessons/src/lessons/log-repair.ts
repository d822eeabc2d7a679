/** A lesson on how a leader repairs follower logs that diverge from its own. */
import { all } from "../condition.ts";
import { appended, committed, has, stores, truncated } from "../conditions/logs.ts";
import { cutOff, healed, health, leader, leaderContactExpired } from "../conditions/nodes.ts";
import { inFlight, settled } from "../conditions/requests.ts";
import { campaign, crash, heal, partition, put, restart, run, thaw } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

const REPAIRED =
  "Node {heir} took nothing back. It went back with each of them to the last line on which they agreed, " +
  "and sent what comes after it: node {d} got what it lacked, and on node {leader} it took the place of " +
  "the fig.";

/**
 * Follows Figure 7 of the Raft paper: one follower is missing entries, and another has extra ones.
 */
export const logRepair: Lesson = {
  name: "log-repair",
  title: "Logs that differ",
  idea: "One node missed something, another one wrote what no other node has. Who is right?",
  minutes: 4,
  nodes: 5,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "A line too many",
      text:
        "Time is frozen. Isolate node {leader}, by its menu. It has not noticed yet: ask it, and no " +
        "other, to put `fruit = fig`. Look at the log below.",
      until: all(
        cutOff("leader"),
        appended("leader", "fruit", "fig"),
        inFlight("put", "fruit", { as: "order" }),
      ),
      seen: "Node {leader} has the fig at index {fig}, and can send it to no other node. The client waits.",
      doIt: [partition(["leader"]), put("fruit", "fig", { to: "leader" })],
    },
    {
      title: "A line too few",
      text:
        "Crash node {d}, and unfreeze. Three are left: wait until one of them leads, and ask it to put " +
        "`drink = tea`.",
      until: all(
        health("d", "crashed"),
        leader({ not: ["leader", "d"], as: "heir" }),
        appended("heir", "drink", "tea"),
        committed("tea", "heir"),
      ),
      seen:
        "Node {heir} leads {heir.term}, and nodes {tea.holders} have the tea. Compare the rows at index " +
        "{fig}: node {leader} has a fig of {fig.term} there, three nodes have a line of {heir.term}, and " +
        "node {d} has nothing.",
      doIt: [
        crash("d"),
        thaw,
        run(leader({ not: ["leader", "d"], as: "heir" })),
        put("drink", "tea", { to: "heir" }),
      ],
    },
    {
      title: "All together",
      text: "Restart node {d}, and heal the links. Watch the two odd rows.",
      until: all(
        healed,
        has("leader", "tea"),
        has("d", "tea"),
        truncated("leader", "fig"),
        settled("order"),
      ),
      seen: [
        when(
          stores("heir", "fruit", "fig"),
          `${REPAIRED} The client of the fig was still waiting: so it was written again, behind all the ` +
            "others, at index {order.index}.",
        ),
        when(healed, `${REPAIRED} No client had got the answer that the fig was done.`),
      ],
      doIt: [restart("d"), heal],
    },
  ],
  question: {
    from: 2,
    title: "What if the node without the tea led?",
    text:
      "Then the others would have to give up the tea, which is committed. Try it: crash node {heir}, " +
      "restart node {d}, and when the others miss their leader, press 'Time out now' on node {d}.",
    until: all(
      health("d", "running"),
      leader({ not: ["leader", "heir"], as: "third" }),
      has("third", "tea"),
    ),
    seen:
      "Node {third} leads, and has the tea. Node {d} can't win: no node votes for a candidate whose log " +
      "ends before its own. What is committed is on a majority, every winner needs a majority, and " +
      "the two always share a node.",
    doIt: [crash("heir"), restart("d"), run(leaderContactExpired), campaign("d")],
  },
};
