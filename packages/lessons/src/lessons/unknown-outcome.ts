/** A lesson on writes with an unknown outcome, and on how sessions make retries safe. */
import { all, any, isBound, not } from "../condition.ts";
import {
  entryCommitted,
  inLogAtLeast,
  putAppended,
  entryOnMajority,
  storesValue,
} from "../conditions/logs.ts";
import { nodeHasHealth, leader } from "../conditions/nodes.ts";
import { writtenBefore, requestSettled, requestSucceeded } from "../conditions/requests.ts";
import {
  fact,
  keepsWaitingFor,
  stepRequirement,
  otherwise,
  stillLeads,
  when,
  type Lesson,
  type StepRequirement,
} from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash, isolate } from "../tasks/faults.ts";
import { get, put } from "../tasks/requests.ts";
import { freeze, stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { copiesOf, note, storedValues, writesOf } from "../view/marks.ts";

const RESPONDED = "Time ran on, and the client has already received its response.";

function noResponseTo(request: string): StepRequirement {
  return stepRequirement(not(all(isBound(request), requestSucceeded(request))), RESPONDED);
}

export const unknownOutcomeLesson: Lesson = {
  name: "no-answer",
  title: "Unknown outcomes and client sessions",
  idea: "A write gets no response. Did it fail, and is it safe to retry?",
  reading: "Raft paper, section 8",
  minutes: 5,
  nodes: 5,
  seed: 42,
  frozen: true,
  needsExactWrites: true,
  steps: [
    {
      title: "Replicate a write",
      text: "A client waits for its response while the leader replicates its write.",
      view: { shows: "both", cells: "writes", marks: [copiesOf("pear")] },
      tasks: [
        put("fruit", "pear", { to: "leader", as: "pear" }),
        stepUntil("three nodes have the entry"),
      ],
      until: all(putAppended("leader", "fruit", "pear", "entry"), entryOnMajority("entry")),
      requires: [stillLeads("leader"), noResponseTo("pear")],
      freezes: true,
      result:
        "Nodes {entry.holders} have the entry, but the client has no response yet. Do not " +
        "step further.",
    },
    {
      title: "Break the connection",
      text: "The leader crashes before it can respond.",
      view: {
        shows: "both",
        cells: "writes",
        marks: [copiesOf("pear")],
        evidence: [note("leader", "crashed before responding")],
      },
      tasks: [crash("leader")],
      until: requestSettled("pear"),
      requires: [noResponseTo("pear"), keepsWaitingFor("pear")],
      result:
        "The client knows only that its connection broke. The write may or may not have taken " +
        "effect: this is an **unknown outcome**.",
    },
    {
      title: "Find out what happened",
      text: "The leader is down, and a quorum has the entry.",
      prediction: predict(
        "Did the write take effect?",
        wrongOption(
          "Not yet, because the client has no response.",
          "A missing response says nothing about the write. The failure can come before or " +
            "after the point of no return.",
        ),
        wrongOption(
          "No, because the leader crashed before committing it.",
          "The next leader commits the entries that it inherits, and every possible winner had " +
            "this one.",
        ),
        rightOption("Yes, because the next leader has the entry."),
      ),
      view: {
        shows: "logs",
        cells: "writes",
        marks: [copiesOf("pear")],
        evidence: [
          note("leader", "never responded", "to the put", "no"),
          note("heir", "committed it anyway", "", "yes"),
        ],
      },
      tasks: [
        unfreeze,
        waitUntil("another node leads", leader({ not: ["leader"], as: "heir" })),
        get("fruit", { to: "any", as: "read" }),
      ],
      until: requestSucceeded("read"),
      facts: [fact(entryCommitted("entry", "heir"), "Node {heir} has not committed the entry.")],
      result:
        "The write took effect. A quorum had the entry, so node {heir} committed it. A client " +
        "that treats a missing response as a failure is wrong here.",
    },
    {
      title: "Retry it naively",
      text: "Another client writes a plum. Then the first client, assuming a failure, retries.",
      prediction: predict(
        "What will `fruit` be in the end?",
        wrongOption(
          "Plum, because repeating a put is harmless.",
          "Repeating a put is harmless only if no other write comes between the two attempts.",
        ),
        rightOption("Pear, because the retry comes last in the log."),
        wrongOption(
          "Pear, because the older request has priority.",
          "The age of a request does not matter. The nodes apply entries in log order.",
        ),
        wrongOption(
          "Plum, because Raft detects the duplicate.",
          "To Raft, a retry is a new entry. Nothing in this request identifies it as a " +
            "duplicate.",
        ),
      ),
      view: {
        shows: "logs",
        cells: "writes",
        marks: [storedValues("fruit")],
        evidence: [writesOf("pear", "first attempt", "retry: applied again")],
      },
      tasks: [
        put("fruit", "plum", { to: "any", as: "plum" }),
        waitUntil("the put completes", requestSucceeded("plum")),
        put("fruit", "pear", { to: "any", as: "retry" }),
      ],
      until: all(requestSucceeded("retry"), storesValue("heir", "fruit", "pear")),
      requires: [stillLeads("heir")],
      facts: [fact(writtenBefore("plum", "retry"), "The pear was appended before the plum.")],
      result:
        "The plum is lost. One write was applied twice, and its duplicate overwrote a later " +
        "write. A naive retry is not safe either.",
    },
    {
      title: "Use a session",
      text: "In a **client session**, every write carries the client's id and a sequence number.",
      view: {
        shows: "logs",
        cells: "writes",
        hidesHistory: true,
        evidence: [writesOf("fig", "has a session and a sequence number")],
      },
      tasks: [
        freeze,
        put("fruit", "fig", { to: "any", retry: true, as: "fig" }),
        stepUntil("three nodes have the fig"),
      ],
      until: all(putAppended("heir", "fruit", "fig", "figEntry"), entryOnMajority("figEntry")),
      requires: [stillLeads("heir"), noResponseTo("fig")],
      freezes: true,
      result:
        "The client opened a session and sent the fig. Nodes {figEntry.holders} have it, and " +
        "again the client has no response yet.",
    },
    {
      title: "Break the connection again",
      text: "This time, the client retries by itself.",
      view: {
        shows: "logs",
        cells: "writes",
        hidesHistory: true,
        evidence: [writesOf("fig", "applied", "duplicate: skipped")],
      },
      tasks: [crash("heir"), unfreeze, waitUntil("the client gets its response")],
      until: all(leader({ not: ["leader", "heir"] }), requestSucceeded("fig")),
      requires: [
        stepRequirement(
          any(nodeHasHealth("heir", "crashed"), not(requestSucceeded("fig"))),
          RESPONDED,
        ),
        keepsWaitingFor("fig"),
      ],
      facts: [fact(inLogAtLeast("fig", 2), "The client got its response without a second entry.")],
      result:
        "The client retried at node {fig.node} and got its response. The fig is in the log twice, " +
        "but it was applied once. Every node remembers which sequence numbers it has applied. " +
        "For a duplicate, it repeats the response instead of the write.",
    },
  ],
  question: {
    from: 0,
    title: "What if the write had reached no follower?",
    text: "You are back at the start. To the client, this failure looks the same as the first one.",
    view: { shows: "both", cells: "writes", marks: [copiesOf("pear"), storedValues("fruit")] },
    tasks: [
      isolate("leader"),
      put("fruit", "pear", { to: "leader", retry: false, response: "none" }),
      crash("leader"),
      unfreeze,
      waitUntil("another node leads", leader({ not: ["leader"], as: "next" })),
      get("fruit", { to: "any", as: "read" }),
    ],
    until: requestSucceeded("read"),
    result: [
      when(
        storesValue("next", "fruit", null),
        "The key does not exist: this time the write failed. The client cannot tell the two " +
          "cases apart, and with a session it does not need to.",
      ),
      otherwise(
        "The key exists, because a write reached the followers before you isolated the " +
          "leader. The client cannot tell the two cases apart, and with a session it does not " +
          "need to.",
      ),
    ],
  },
};
