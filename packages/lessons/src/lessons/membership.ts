/** A lesson on membership changes, and on the two majorities that joint consensus prevents. */
import { all, any, holds, isBound, not, type Condition } from "../condition.ts";
import {
  converged,
  cutOff,
  nodeHasRole,
  nodeJoined,
  inJointConsensus,
  leader,
  hasVoterCount,
} from "../conditions/nodes.ts";
import { requestSucceeded } from "../conditions/requests.ts";
import { fact, otherwise, stepRequirement, stillLeads, when, type Lesson } from "../lesson.ts";
import { resolveNodeId, resolveNode, type LessonContext } from "../names.ts";
import { putAppended } from "../conditions/logs.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { act, type LessonMove, type Task } from "../task.ts";
import { addNode, cutAround, healAll } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { unfreeze, waitUntil } from "../tasks/time.ts";
import { note, type Marker } from "../view/marks.ts";

const OLD_VOTERS = ["leader", "c", "d"];
const NEW_VOTERS = ["leader", "a", "b", "c", "d"];

function setVoters(nodes: readonly string[], context: LessonContext): LessonMove {
  return act({ kind: "set-voters", nodeIds: nodes.map((node) => resolveNodeId(node, context)) });
}

/** Returns true if the node has appended a configuration in which all five nodes vote. */
function hasNewVoters(node: string, context: LessonContext): boolean {
  return resolveNode(node, context)?.configuration.voters.length === NEW_VOTERS.length;
}

function knowNewVoters(...nodes: readonly string[]): Condition {
  return holds((context) => nodes.every((node) => hasNewVoters(node, context)));
}

const SPLIT = "Split and promote";
const splitAndPromote: Task = {
  text: "Cut off nodes {c+d}, and make all five nodes voters.",
  button: SPLIT,
  isDone: all(cutOff("c", "d"), knowNewVoters("leader")),
  moves: (context) => [
    act(cutAround([resolveNodeId("c", context), resolveNodeId("d", context)], context)),
    setVoters(NEW_VOTERS, context),
  ],
  control: () => ({ kind: "lesson", name: SPLIT }),
};

const PROMOTE = "Promote again";
const promoteAgain: Task = {
  text: "Make all five nodes voters.",
  button: PROMOTE,
  // The first request may still be retried, and then makes them voters without the user.
  isDone: all(isBound("askedAgain"), knowNewVoters("heir")),
  moves: (context) => [setVoters(NEW_VOTERS, context)],
  control: () => ({ kind: "lesson", name: PROMOTE }),
  isOptional: true,
  isOrdered: true,
  needsTime: true,
};

/** Holds if there is a second request, or if the first one has ended without changing the voters. */
const needsSecondRequest = holds((context) => {
  const count = context.view.pendingMembership?.length ?? 0;
  return count > 1 || (count === 0 && !hasNewVoters("heir", context));
});

const CHANGE_FINISHED =
  "This time, a quorum of each configuration stored the joint entry. Only then did node " +
  "{heir} append C-new, with five voters. From then on, no quorum of the old voters can " +
  "be unaware of the change.";

const TEA_APPENDED = fact(
  putAppended("leader", "drink", "tea", "teaEntry"),
  "Node {leader} stepped down before it received the tea.",
);

function lastConfigurations(...labels: readonly [string, string]): Marker {
  return ({ view }) =>
    (view.nodes[0]?.entries ?? [])
      .filter(({ kind }) => kind === "configuration")
      .slice(-2)
      .map(({ index }, at) => ({ kind: "column", index, text: labels[at]! }));
}

/** Follows Figure 10 of the Raft paper, in which a cluster grows from three voters to five. */
export const membershipLesson: Lesson = {
  name: "new-members",
  title: "Membership changes: joint consensus",
  idea: "A cluster grows from three voters to five. Why can it not simply switch?",
  reading: "Raft paper, section 6 and Figure 10, and Ongaro's thesis, section 4.1",
  minutes: 5,
  nodes: 5,
  seed: 42,
  setUp: [
    {
      // A cluster of real processes may have these voters from an earlier attempt.
      moves: (context) => (hasNewVoters("leader", context) ? [setVoters(OLD_VOTERS, context)] : []),
      until: all(hasVoterCount(3), converged),
    },
  ],
  steps: [
    {
      title: "Grow from three voters to five",
      text:
        "The set of voters is the **configuration**: nodes {leader+c+d}. Nodes " +
        "{a+b} are waiting to join it. Each is a **learner**, which receives the log but does not vote. Promote " +
        "both, just as the network splits.",
      prediction: predict(
        "Nodes {c+d} will miss the change. How many sides will count a majority of the voters that they know?",
        wrongOption(
          "One, because any two majorities overlap.",
          "That holds only for majorities of the same set. Here, the two sides count different " +
            "sets of voters.",
        ),
        rightOption("Both, because they count different voters."),
        wrongOption(
          "Neither, until all nodes have the change.",
          "No node can know when the others have it. Each uses the newest configuration in its " +
            "own log, so the switch is never simultaneous.",
        ),
      ),
      view: {
        shows: "ring",
        evidence: [
          ...["c", "d"].map((node) => note(node, "old majority")),
          ...["leader", "a", "b"].map((node) => note(node, "new majority")),
        ],
      },
      tasks: [splitAndPromote, waitUntil("nodes {a+b} have the new entry")],
      until: knowNewVoters("leader", "a", "b"),
      requires: [
        stepRequirement(
          any(inJointConsensus("leader"), leader({ node: "leader" })),
          stillLeads("leader").text,
        ),
        ...["c", "d"].map((node) =>
          stepRequirement(
            not(knowNewVoters(node)),
            `The change reached node {${node}} before the split.`,
          ),
        ),
      ],
      freezes: true,
      result:
        "There are two **disjoint majorities** now. Nodes {leader+a+b} are three of the " +
        "new five voters. Nodes {c+d} know nothing of the change, and are two of the old " +
        "three. If nodes switched directly, each side would have a quorum.",
    },
    {
      title: "Write on both sides",
      text: "If both sides could commit, they would put different entries at one index.",
      view: {
        shows: "ring",
        evidence: [
          note("heir", "commits", "with 2 of the 3 old voters", "yes"),
          note("leader", "cannot commit", "needs both majorities", "no"),
        ],
      },
      tasks: [
        put("drink", "tea", { to: "leader", as: "tea", response: "no-success" }),
        unfreeze,
        waitUntil("node {c} or {d} leads", leader({ not: ["leader", "a", "b"], as: "heir" })),
        put("fruit", "pear", { to: "c", as: "pear" }),
      ],
      until: requestSucceeded("pear"),
      requires: [
        stepRequirement(
          any(TEA_APPENDED.condition, nodeHasRole("leader", { node: "leader" })),
          TEA_APPENDED.text,
        ),
      ],
      facts: [TEA_APPENDED],
      result:
        "Node {heir} still counts nodes {a+b} as learners, and committed the pear. The tea " +
        "is stuck, because node {leader}'s entry holds both configurations, C-old,new. During " +
        "this **joint consensus**, every decision needs a quorum of each, and its side has only " +
        "one of the three old voters.",
    },
    {
      title: "Finish the change",
      text:
        "The joint entry was never committed, so node {heir} will overwrite it. The change must " +
        "then be requested again, unless your first request is still being retried.",
      view: {
        shows: "logs",
        hidesHistory: true,
        evidence: [lastConfigurations("C-old,new", "C-new")],
      },
      tasks: [healAll, promoteAgain, waitUntil("all five nodes vote")],
      until: all(hasVoterCount(5), converged, leader({ as: "heir" })),
      meanwhile: all(needsSecondRequest, leader({ as: "askedAgain" })),
      result: [
        when(isBound("askedAgain"), CHANGE_FINISHED),
        otherwise(
          `Your first request was still being retried, and it succeeded. ${CHANGE_FINISHED}`,
        ),
      ],
    },
  ],
  question: {
    title: "What if you add only one node?",
    text: "Watch the log while the cluster grows from five voters to six.",
    prediction: predict(
      "Can a quorum of the five and a quorum of the six be disjoint?",
      wrongOption(
        "Yes, as in every change of the voters.",
        "Count them: three of five and four of six make seven, but there are only six nodes.",
      ),
      rightOption("No, as they always share a node."),
      wrongOption(
        "Rarely, as the six must split three to three.",
        "Three of six are only half. A quorum of six is four.",
      ),
    ),
    view: {
      shows: "logs",
      hidesHistory: true,
      evidence: [
        lastConfigurations("first a learner", "then a voter"),
        note("added", "joined", "without a joint entry", "yes"),
      ],
    },
    tasks: [addNode(6), waitUntil("the new node votes")],
    until: all(hasVoterCount(6), converged, nodeJoined("added")),
    result:
      "Node {added} joined as a learner, copied the log, and became a voter without a joint " +
      "entry. When the voters change by one node, any old quorum overlaps any new one, so a " +
      "direct switch is safe.",
  },
};
