/** A lesson on split votes and randomized election timeouts. */
import { all, any, not } from "../condition.ts";
import {
  noNewTerm,
  candidatesAtLeast,
  leader,
  noLeader,
  nodeHasRole,
  termAtLeast,
  toldToCampaign,
  twoCandidates,
  allVotesReceived,
} from "../conditions/nodes.ts";
import { fact, stepRequirement, otherwise, when, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { crash, disableRandomTimeouts, hasEqualTimeouts, timeOut } from "../tasks/faults.ts";
import { stepUntil, unfreeze, waitUntil } from "../tasks/time.ts";
import { note, timeouts, votes, type Marker } from "../view/marks.ts";

const NO_WINNER_YET = stepRequirement(
  noLeader,
  "A node won the election before the vote could split.",
);

const NO_LEADER = when(noLeader, "There is no leader.");

const timeoutRange: Marker = ({ view: { timing } }) =>
  timing !== undefined && timing.electionTimeoutMinMs === timing.electionTimeoutMaxMs
    ? [
        {
          kind: "decision",
          text: `Every node times out after exactly ${timing.electionTimeoutMinMs} ms.`,
        },
      ]
    : [];

/**
 * Uses four nodes: after the leader crashes, a quorum needs all three remaining votes, so two
 * candidates block each other.
 */
export const splitVoteLesson: Lesson = {
  name: "split-vote",
  title: "Split votes and random timeouts",
  idea: "What if two nodes become candidates at the same moment?",
  reading: "Raft paper, section 5.2",
  minutes: 4,
  nodes: 4,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Crash the leader",
      text: "Compare the arcs: each follower has its own election timeout.",
      view: { shows: "ring", marks: [timeouts], evidence: [note("first", "timed out first")] },
      tasks: [crash("leader"), stepUntil("a timer expires")],
      until: nodeHasRole("pre-candidate", { as: "first" }),
      requires: [
        stepRequirement(not(leader({ not: ["leader"] })), "The election is already over."),
      ],
      facts: [fact(noNewTerm, "Time ran on, and an election has already begun.")],
      freezes: true,
      result: "Node {first} timed out first and started a PreVote.",
    },
    {
      title: "Create two candidates",
      text: "What if another follower had drawn the same timeout? Start two elections at once.",
      view: { shows: "ring", evidence: [votes], headline: NO_LEADER },
      tasks: [
        timeOut("first", "node {first}", toldToCampaign({ node: "first" })),
        timeOut(
          { but: ["leader", "first"] },
          "another follower",
          toldToCampaign({ not: ["first"] }),
        ),
      ],
      until: twoCandidates("one", "other"),
      requires: [NO_WINNER_YET],
      freezes: true,
      result: "Nodes {one+other} are both candidates in {one.term}. Each voted for itself.",
    },
    {
      title: "Count the votes",
      text: "A follower votes for the first candidate whose RequestVote reaches it.",
      prediction: predict(
        "One running node has not voted yet. Who will win this term?",
        wrongOption(
          "Whichever candidate gets that vote will win.",
          "Having the most votes is not enough. A winner needs a quorum of all four nodes, " +
            "including the crashed one.",
        ),
        wrongOption(
          "The candidate with the lower id will win.",
          "Raft does not rank nodes. Each candidate has spent its one vote on itself, and " +
            "cannot give way in this term.",
        ),
        rightOption("Neither candidate will win."),
      ),
      view: { shows: "ring", marks: [votes], headline: NO_LEADER },
      tasks: [stepUntil("all votes are counted")],
      until: allVotesReceived,
      requires: [
        stepRequirement(noLeader, "The split vote is over, and a later election has a winner."),
        stepRequirement(noNewTerm, "The split vote is over, and a later election has begun."),
      ],
      freezes: true,
      result:
        "Node {one} got {one.votes} and node {other} got {other.votes} of the {majority} " +
        "votes that a quorum needs. This is a **split vote**: {one.term} will never have a " +
        "leader.",
    },
    {
      title: "Let them retry",
      text: "Each node draws a new random timeout, so one of them probably starts alone.",
      view: {
        shows: "ring",
        marks: [votes],
        evidence: [note("newLeader", "won the retry", "after new random timeouts", "yes")],
      },
      tasks: [unfreeze, waitUntil("a node leads")],
      until: leader({ as: "newLeader" }),
      result: "Node {newLeader} leads {newLeader.term}. Randomness alone resolved the tie.",
    },
  ],
  question: {
    from: 0,
    title: "What if the timeouts were not random?",
    text: "You are back at the start. How many terms does an election take with equal timeouts?",
    view: { shows: "ring", marks: [votes, timeoutRange] },
    tasks: [
      disableRandomTimeouts,
      crash("leader"),
      unfreeze,
      waitUntil("a node leads, or term 5 begins"),
    ],
    until: any(termAtLeast(5), leader({ not: ["leader"] })),
    requires: [
      stepRequirement(
        any(hasEqualTimeouts, all(noNewTerm, not(candidatesAtLeast(1)))),
        "A node timed out while the timeouts were still random.",
      ),
    ],
    result: [
      when(
        leader({ as: "heir" }),
        "Node {heir} leads {heir.term}. Small differences in timing broke the tie this time, " +
          "but nothing guarantees that. This is why Raft randomizes the timeout.",
      ),
      otherwise(
        "It is {term}, and there is still no leader. The nodes time out together and split " +
          "the vote every time. This is why Raft randomizes the timeout.",
      ),
    ],
  },
};
