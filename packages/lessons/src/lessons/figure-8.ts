/** A lesson on why a leader must not commit entries from earlier terms by counting replicas. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import { all, any, holds, not } from "../condition.ts";
import {
  acknowledgedByMajority,
  putAppended,
  entryCommitted,
  hasEntryOnDisk,
  replicatedBy,
  entryTruncated,
} from "../conditions/logs.ts";
import { converged, leader } from "../conditions/nodes.ts";
import { fact, stepRequirement, otherwise, stillLeads, when, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { setTiming } from "../setup.ts";
import { crash, isolate, partition, reconnect, restart } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import {
  acknowledgments,
  copiesOf,
  markIf,
  note,
  overwrites,
  votes,
  writesOf,
} from "../view/marks.ts";

const ONE_ENTRY_PER_MESSAGE = { ...DEFAULT_TIMING, entriesPerAppendMax: 1 };

/**
 * The tasks that take down the nodes that have the entry "pear", so that the node with the later
 * entry "plum" can campaign among the remaining two nodes.
 */
const REPLACE_PEAR_HOLDERS = [
  // Isolate the leader to drop the no-op that it has already sent. A crash would not stop a message
  // in flight.
  { ...isolate("again"), isLatched: true },
  crash("leader"),
  crash("a"),
  restart("rival"),
  reconnect("rival"),
  unfreeze,
  waitUntil("the logs agree"),
];

/**
 * Follows Figure 8 of the Raft paper (section 5.4.2). As in the figure, each message carries one
 * entry.
 */
export const figure8Lesson: Lesson = {
  name: "figure-8",
  title: "Figure 8: on a quorum, but not committed",
  idea: "An entry is on a majority of the disks. Watch it disappear anyway.",
  reading: "Raft paper, section 5.4.2 and Figure 8",
  minutes: 6,
  nodes: 5,
  seed: 42,
  frozen: true,
  needsExactWrites: true,
  onlySimulated: "The lesson depends on the exact order of individual messages.",
  setUp: [setTiming(ONE_ENTRY_PER_MESSAGE)],
  steps: [
    {
      title: "Put a pear on two disks",
      text: "In this lesson, each AppendEntries carries one entry.",
      view: { shows: "both", marks: [copiesOf("pear")] },
      tasks: [
        partition,
        put("fruit", "pear", { to: "leader", response: "none" }),
        stepUntil("node {a} has the pear"),
      ],
      until: all(putAppended("leader", "fruit", "pear", "pear"), hasEntryOnDisk("a", "pear")),
      requires: [
        stillLeads("leader"),
        stepRequirement(
          not(any(...["b", "c", "d"].map((node) => putAppended(node, "fruit", "pear", "pear")))),
          "The pear reached the other side before the partition.",
        ),
      ],
      freezes: true,
      result:
        "Nodes {pear.holders} have the pear at index {pear}, which is no quorum. An entry " +
        "keeps the term in which it was created, here {pear.term}.",
    },
    {
      title: "Elect another leader",
      text: "The other three nodes receive no heartbeats.",
      view: { shows: "both", marks: [votes], evidence: [writesOf("pear", "one index, two terms")] },
      tasks: [stepUntil("one of them leads")],
      until: leader({ not: ["leader", "a"], as: "rival" }),
      facts: [
        fact(not(replicatedBy("rival")), "Time ran on, and node {rival} replicated its no-op."),
      ],
      freezes: true,
      result:
        "Node {rival} leads {rival.term} and appended its no-op. Do not step further: the no-op " +
        "must not reach a follower.",
    },
    {
      title: "Put a plum on one disk",
      text: "Node {rival} accepts a write and crashes before it can replicate anything.",
      view: {
        shows: "both",
        marks: [writesOf("pear", "one index, two terms")],
        evidence: [note("rival", "{plum.term} on one disk", "crashed before replicating")],
      },
      tasks: [
        isolate("rival"),
        put("fruit", "plum", { to: "rival", response: "none" }),
        crash("rival"),
      ],
      until: all(putAppended("rival", "fruit", "plum", "plum"), hasEntryOnDisk("rival", "plum")),
      requires: [
        stepRequirement(
          not(replicatedBy("rival")),
          "Time ran on, and node {rival} replicated its no-op. Isolate it while time is frozen.",
        ),
      ],
      freezes: true,
      result:
        "The logs conflict at index {pear}. Nodes {pear.holders} have the pear from " +
        "{pear.term}. Node {rival} has its no-op and the plum from the later {plum.term}.",
    },
    {
      title: "Put the pear on a quorum",
      text: "The four running nodes know nothing about the plum.",
      prediction: predict(
        "The next leader will learn that three of five nodes have the pear. Is the pear " +
          "committed then?",
        wrongOption(
          "Yes, because it is on a quorum.",
          "That holds only for an entry of the leader's own term. The pear is from {pear.term}, " +
            "and the next step shows why this matters.",
        ),
        rightOption("No, because an earlier leader created it."),
        wrongOption(
          "No, because an old entry can never be committed.",
          "An entry from an earlier term can still be committed, together with a later entry of " +
            "the leader's own term.",
        ),
      ),
      view: {
        shows: "both",
        marks: [copiesOf("pear"), acknowledgments("pear")],
        evidence: [note("again", "does not commit it", "{pear.term} is not its own", "no")],
      },
      tasks: [
        reconnect("leader"),
        reconnect("a"),
        stepUntil("they have a leader, and two followers have acknowledged the pear"),
      ],
      until: all(acknowledgedByMajority("pear"), leader({ not: ["rival"], as: "again" })),
      requires: [
        stepRequirement(
          holds(({ view }) => view.timing?.entriesPerAppendMax === 1),
          "The settings were reset, but this step needs one entry in each AppendEntries.",
          {
            label: "Restore the setting",
            actions: [{ kind: "timing", timing: ONE_ENTRY_PER_MESSAGE }],
          },
        ),
        stepRequirement(
          not(any(entryTruncated("leader", "pear"), entryTruncated("a", "pear"))),
          "The pear has already been overwritten.",
        ),
        stepRequirement(
          not(entryCommitted("pear")),
          "Time ran too far: the pear is already committed.",
        ),
      ],
      freezes: true,
      result:
        "Node {again} leads {again.term} and replicated the old pear. Nodes {pear.holders} " +
        "have it, and the leader knows of a quorum. Yet the " +
        "border is still dashed: the leader has not advanced its commitIndex. Is it too " +
        "cautious? Do not step further.",
    },
    {
      title: "Bring back the node with the plum",
      text:
        "Keep time frozen until the end of the list. Isolating the leader drops the no-op that " +
        "it has just sent.",
      prediction: {
        judgedIf: entryTruncated("rival", "pear"),
        ...predict(
          "Nodes {leader+a} will crash, and node {rival} will return. Can the pear still " +
            "be lost?",
          wrongOption(
            "No, because every quorum includes a node with the pear.",
            "Such a node takes part in the election, but it may vote for a candidate without the " +
              "pear. It compares only the last entries of their logs.",
          ),
          wrongOption(
            "Only if disks fail, because node {rival} cannot win.",
            "A voter does not check that the candidate has all of its entries. A log that ends in " +
              "a later term counts as more up to date.",
          ),
          rightOption("Yes, because node {rival} can still win."),
        ),
      },
      view: {
        shows: "both",
        marks: [overwrites],
        evidence: [
          markIf(entryTruncated("rival", "pear"), writesOf("pear", "the pear was on a majority")),
          markIf(
            leader({ node: "rival" }),
            note("rival", "elected", "{plum.term} beats {pear.term}", "yes"),
          ),
        ],
      },
      tasks: REPLACE_PEAR_HOLDERS,
      until: converged,
      result: [
        when(
          entryTruncated("rival", "pear"),
          "Node {rival} won and overwrote the pear, although a quorum had it. Voters compare " +
            "the terms of their last entries, and {plum.term} beats {pear.term}. Had the client " +
            "been told that the pear was committed, that would have been false.",
          stillLeads("rival"),
        ),
        otherwise(
          "The pear survived, because time ran on until the entry after it was replicated too. " +
            "The question explains why. To see the pear lost, go back to step 4 and try it again.",
        ),
      ],
    },
  ],
  question: {
    from: 4,
    title: "When is the pear safe?",
    text: "You are back at the moment when a quorum acknowledged the pear. This time, wait a little.",
    view: {
      shows: "both",
      marks: [overwrites],
      evidence: [
        writesOf("pear", "committed by the next entry, of the leader's own term"),
        note("rival", "could not win", "its log ended in {plum.term}", "no"),
      ],
    },
    tasks: [
      stepUntil("the pear's border is solid", entryCommitted("pear")),
      ...REPLACE_PEAR_HOLDERS,
    ],
    until: all(converged, leader({ as: "safe" })),
    requires: [
      stepRequirement(
        any(entryCommitted("pear"), leader({ node: "again" })),
        "Node {again} lost its leadership before it committed the pear.",
      ),
    ],
    facts: [
      fact(
        not(leader({ node: "rival" })),
        "Node {rival} caught up before the election, so it could win.",
      ),
    ],
    result:
      "Node {safe} leads, and the pear stays. Once the no-op from {again.term} was on a " +
      "quorum, node {rival} with its {plum.term} could no longer win. Hence the rule: a " +
      "leader counts replicas only for entries of its own term. Committing one commits " +
      "every entry before it.",
  },
};
