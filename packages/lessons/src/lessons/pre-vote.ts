/** A lesson on how pre-vote keeps a rejoining node from disrupting the leader. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import { all, holds } from "../condition.ts";
import { termAhead, converged, follows, leader, nodeHasRole } from "../conditions/nodes.ts";
import { requestSucceeded } from "../conditions/requests.ts";
import { stepRequirement, stillLeads, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { setTiming } from "../setup.ts";
import { enablePreVote, isolate, reconnect } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { waitUntil } from "../tasks/time.ts";
import { markIf, note } from "../view/marks.ts";

const WITHOUT_PRE_VOTE = { ...DEFAULT_TIMING, preVote: false };

export const preVoteLesson: Lesson = {
  name: "ask-first",
  title: "PreVote",
  idea: "One node with a bad connection can depose a healthy leader. How is that prevented?",
  reading: "Ongaro's thesis, section 9.6",
  minutes: 4,
  nodes: 5,
  seed: 42,
  setUp: [setTiming(WITHOUT_PRE_VOTE)],
  steps: [
    {
      title: "Isolate a follower",
      text:
        "PreVote is off, as in the original paper. A node that times out becomes a candidate " +
        "at once and increments its term.",
      view: {
        shows: "ring",
        marks: [
          markIf(
            termAhead("a", "leader", 1),
            note("a", "already in {a.term}", "each timeout adds a term"),
          ),
        ],
      },
      tasks: [
        isolate("a"),
        put("fruit", "pear", { as: "pear" }),
        waitUntil("node {a} has timed out twice"),
      ],
      until: all(requestSucceeded("pear"), termAhead("a", "leader", 2)),
      requires: [
        stillLeads("leader"),
        stepRequirement(
          holds(({ view }) => view.timing?.preVote === false),
          "This step needs PreVote to be off.",
          {
            label: "Turn PreVote off",
            actions: [{ kind: "timing", timing: WITHOUT_PRE_VOTE }],
          },
        ),
      ],
      result:
        "Node {a} starts one election after another and gets no votes, so it has reached " +
        "{a.term}. The others are still in {leader.term} and commit writes without it.",
    },
    {
      title: "Reconnect it",
      text: "Node {leader} is a healthy leader, and node {a} has a higher term.",
      prediction: predict(
        "What happens to node {leader} when node {a} returns?",
        wrongOption(
          "Nothing, because node {a} lacks the pear and cannot win.",
          "Node {a} does not need to win. Its higher term alone makes the leader step down.",
        ),
        wrongOption(
          "It overrules node {a}, because it has a quorum.",
          "A quorum does not protect a leader from a higher term. Any reply that carries one " +
            "ends its leadership.",
        ),
        rightOption("It steps down, because it sees a higher term."),
      ),
      view: {
        shows: "ring",
        evidence: [
          note("a", "forced an election", "with its higher term", "no"),
          note("leader", "had to step down"),
          note("heir", "won {heir.term}", "a needless election"),
        ],
      },
      tasks: [reconnect("a"), waitUntil("all nodes agree on a leader")],
      until: all(termAhead("leader", "a", 0), converged, leader({ as: "heir" })),
      result:
        "Node {leader} saw the higher term of node {a} and had to step down, although nothing " +
        "was wrong with it. No write could be committed until node {heir} won {heir.term}.",
    },
    {
      title: "Repeat it with PreVote",
      text: "With PreVote, the default, a node increments its term only if a quorum would vote for it.",
      view: {
        shows: "ring",
        evidence: [note("a", "stays in {a.term}", "no quorum answers its PreVote")],
      },
      tasks: [enablePreVote, isolate("a"), waitUntil("node {a} times out")],
      until: nodeHasRole("pre-candidate", { node: "a" }),
      requires: [
        stillLeads("heir"),
        stepRequirement(
          termAhead("heir", "a", 0),
          "Node {a} started a new term before you turned PreVote on.",
        ),
      ],
      result: "Node {a} sends PreVote requests and gets no replies, so it stays in {a.term}.",
    },
  ],
  question: {
    title: "What happens when it comes back?",
    text: "Wait as long as you like. Who leads afterward?",
    view: {
      shows: "ring",
      evidence: [
        note("a", "came back", "PreVote kept its term low"),
        note("heir", "still leads {heir.term}", "", "yes"),
      ],
    },
    tasks: [reconnect("a"), waitUntil("all nodes agree on a leader")],
    until: all(converged, follows("a", "heir")),
    requires: [stillLeads("heir")],
    result:
      "Node {heir} still leads {heir.term}, because node {a} has no higher term to impose. " +
      "Its PreVote cannot succeed either: a node that hears from a leader rejects it.",
  },
};
