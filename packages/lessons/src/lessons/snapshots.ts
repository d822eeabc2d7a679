/** A lesson on log compaction, and on how a lagging follower catches up from a snapshot. */
import { all } from "../condition.ts";
import { caughtUp, compacted, installedSnapshot } from "../conditions/logs.ts";
import { health, leader } from "../conditions/nodes.ts";
import { finished } from "../conditions/requests.ts";
import { crash, get, load, restart } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

export const aSnapshot: Lesson = {
  name: "a-snapshot",
  title: "Catching up without the log",
  idea: "No log can grow for ever. What does a node get that needs what was thrown away?",
  minutes: 3,
  nodes: 3,
  seed: 42,
  onlySimulated:
    "Real nodes cut their logs after 50,000 lines only; that would take too long here.",
  steps: [
    {
      title: "One is away, the others work",
      text:
        "Crash node {a}. Under 'Faults and settings', set the load to 20000 writes a second, and watch the " +
        "log of node {leader}.",
      until: all(health("a", "crashed"), compacted("leader")),
      seen:
        "When its log had grown long, node {leader} wrote down what all its lines had led to, as a " +
        "snapshot, and threw old ones away. Node {a} has the log up to index {a.last}. The next line that it needs is not " +
        "there any more.",
      doIt: [crash("a"), load(20_000)],
    },
    {
      title: "It comes back",
      text: "Set the load to none, and restart node {a}. Look for a message that is larger than the others.",
      until: all(installedSnapshot("a"), caughtUp("a")),
      seen:
        "Node {leader} found that it could not go back far enough, and sent its snapshot instead: not " +
        "what had happened, but what had come of it. After that the usual lines were enough, and node " +
        "{a} is at index {a.last}.",
      doIt: [load(0), restart("a")],
    },
  ],
  question: {
    title: "Does it lack anything?",
    text:
      "Node {a} never saw most of those writes. Get `load-1`, which was written again and again, from " +
      "node {a}, and set 'Reads' to 'serializable'.",
    until: finished("get", "load-1", { to: "a", as: "read" }),
    seen: [
      when(
        finished("get", "load-1", { to: "a", stale: false }),
        "It has the latest value, like everybody. How a value came about matters only as long as " +
          "a node is still catching up.",
      ),
      when(leader(), "An old value: it is still on its way. Ask again in a moment."),
    ],
    doIt: [get("load-1", { to: "a", serializable: true })],
  },
};
