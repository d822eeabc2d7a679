/** A lesson on log compaction, and on how a lagging follower catches up from a snapshot. */
import { holds } from "../condition.ts";
import { caughtUp, compactedPast, snapshotSentTo } from "../conditions/logs.ts";
import { converged } from "../conditions/nodes.ts";
import { requestSucceeded, wasStale } from "../conditions/requests.ts";
import { stepRequirement, otherwise, stillLeads, when, type Lesson } from "../lesson.ts";
import { resolveNode } from "../names.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash, restart, setLoad } from "../tasks/faults.ts";
import { get } from "../tasks/requests.ts";
import { freeze, stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { note, storedValues } from "../view/marks.ts";

export const snapshotsLesson: Lesson = {
  name: "a-snapshot",
  title: "Snapshots",
  idea: "A log cannot grow forever. How does a node catch up on entries that were discarded?",
  reading: "Raft paper, section 7",
  minutes: 3,
  nodes: 3,
  seed: 42,
  onlySimulated: "Real nodes take a snapshot only after 50,000 entries, which would take too long.",
  steps: [
    {
      title: "Grow the log",
      text: "These nodes compact their logs every 2,000 entries. One of them will miss all of it.",
      view: {
        shows: "logs",
        cells: "terms",
        evidence: [
          note("a", "needs discarded entries", "", "no"),
          note("leader", "compacted its log"),
        ],
      },
      tasks: [
        crash("a"),
        { ...setLoad(20_000, "20000 a second"), isLatched: true },
        waitUntil("node {leader} compacts its log", compactedPast("leader", "a")),
        { ...setLoad(0, "none"), isOrdered: true },
      ],
      until: converged,
      requires: [
        stillLeads("leader"),
        stepRequirement(
          holds((context) => (resolveNode("a", context)?.lastIndex ?? 0) < 1000),
          "Node {a} received too many entries before it crashed.",
        ),
      ],
      result:
        "Node {leader} saved its state at index {leader.snapshot} as a **snapshot** and " +
        "discarded the old entries. The log of node {a} ends at index {a.last}, and the entry " +
        "that it needs next no longer exists.",
    },
    {
      title: "Bring the follower back",
      text: "Node {a} needs entries that the leader no longer has.",
      prediction: predict(
        "How will node {a} catch up?",
        wrongOption(
          "The leader rebuilds the discarded entries.",
          "The state keeps only the result of the entries, so they cannot be rebuilt from it.",
        ),
        rightOption("The leader sends its state instead of entries."),
        wrongOption(
          "It skips the missing entries.",
          "Its state would then lack those writes forever. A node must apply every entry, or " +
            "receive their result.",
        ),
      ),
      view: {
        shows: "both",
        cells: "terms",
        introduces: ["snapshot"],
        evidence: [
          note("leader", "sends InstallSnapshot", "its state at index {leader.snapshot}"),
          note("a", "too far behind for entries"),
        ],
      },
      tasks: [freeze, restart("a"), stepUntil("node {leader} sends a new kind of message")],
      until: snapshotSentTo("a"),
      requires: [stillLeads("leader")],
      freezes: true,
      result:
        "Node {leader} sent an **InstallSnapshot** message, drawn as a block. It contains the " +
        "state at index {leader.snapshot} instead of the entries that produced it.",
    },
    {
      title: "Catch up",
      text: "Watch the log row of node {a}.",
      view: {
        shows: "logs",
        cells: "terms",
        evidence: [note("a", "installed the snapshot", "and caught up", "yes")],
      },
      tasks: [unfreeze, waitUntil("node {a} has caught up")],
      until: caughtUp("a"),
      result:
        "Node {a} replaced its log with the snapshot of index {a.snapshot}. Ordinary " +
        "AppendEntries messages then brought it to index {a.last}.",
    },
  ],
  question: {
    title: "Is the node missing anything?",
    text: "Node {a} never saw most of those entries. The load wrote `load-1` again and again.",
    view: { shows: "logs", cells: "terms", marks: [storedValues("load-1")] },
    tasks: [get("load-1", { to: "a", reads: "serializable", as: "read" })],
    until: requestSucceeded("read"),
    result: [
      when(
        wasStale("read"),
        "It returned an old value, because newer writes are still on their way.",
      ),
      otherwise(
        "No. Its local copy has the latest value. Once entries are applied, a node needs only " +
          "the resulting state.",
      ),
    ],
  },
};
