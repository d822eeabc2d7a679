/** A lesson on placing nodes in data centers. */
import { DEFAULT_ROUND_TRIP_MS, type SiteLayout } from "@raftarium/faults";
import { all, any, holds, not, type Condition } from "../condition.ts";
import {
  candidatesAtLeast,
  converged,
  leader,
  nodeHasHealth,
  noLeader,
} from "../conditions/nodes.ts";
import { writtenInTermOf, requestSucceeded, requestTook } from "../conditions/requests.ts";
import {
  fact,
  otherwise,
  stepRequirement,
  stillLeads,
  when,
  type Lesson,
  type SetupAction,
  type StepOutcome,
  type StepRequirement,
} from "../lesson.ts";
import { resolveNodeId } from "../names.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { act } from "../task.ts";
import { put } from "../tasks/requests.ts";
import {
  crashSiteOf,
  hasLayout,
  moveLeaderToSiteOf,
  restartSiteOf,
  setLayout,
} from "../tasks/sites.ts";
import { sides } from "../view/marks.ts";
import { waitUntil } from "../tasks/time.ts";

const TWO_SITES: SiteLayout = [3, 2];
const THREE_SITES: SiteLayout = [2, 2, 1];
const ONE_TRIP = `${DEFAULT_ROUND_TRIP_MS} ms`;
const TWO_TRIPS = `${2 * DEFAULT_ROUND_TRIP_MS} ms`;

const FIRST_NODE = { but: [] };

/** A layout fills its sites in the order of the ids, so `leader`, `a` and `b` will be in site A. */
const electFirstNode: SetupAction = {
  moves(context) {
    const nodeId = resolveNodeId(FIRST_NODE, context);
    return nodeId === resolveNodeId("leader", context)
      ? []
      : [act({ kind: "transfer-leadership", nodeId })];
  },
  until: all(leader({ node: FIRST_NODE }), converged),
};

const keepsRoundTrip = stepRequirement(
  holds(({ view }) => view.sites === undefined || view.sites.roundTripMs === DEFAULT_ROUND_TRIP_MS),
  `This lesson needs a round trip of ${ONE_TRIP} between the sites.`,
);

function keepsSites(...layouts: readonly SiteLayout[]): readonly StepRequirement[] {
  const text = `This step needs the layout ${layouts.at(-1)!.join(" + ")}.`;
  return [stepRequirement(any(...layouts.map(hasLayout)), text), keepsRoundTrip];
}

/** Holds if the named put evidently took none of these numbers of round trips. */
function tookOtherThan(name: string, ...tripCounts: readonly number[]): Condition {
  return requestTook(name, (ms) =>
    tripCounts.every((count) => Math.abs(ms / (count * DEFAULT_ROUND_TRIP_MS) - 1) >= 0.25),
  );
}

/** Adds the duration of the named put to a result, unless a freeze or a new speed has hidden it. */
function withDuration(
  name: string,
  tripCounts: readonly number[],
  text: string,
): readonly StepOutcome[] {
  const timed = `${text} Yours took {${name}.took}.`;
  return [
    when(
      tookOtherThan(name, ...tripCounts),
      `${timed} A put may also wait for an election, or for a slow node or link.`,
    ),
    when(
      requestTook(name, () => true),
      timed,
    ),
    otherwise(text),
  ];
}

export const sitesLesson: Lesson = {
  name: "two-data-centers",
  title: "Two data centers are not enough",
  idea: "Where do five nodes survive the loss of a data center, and what does that cost?",
  reading: "Raft paper, sections 2 and 5.6",
  minutes: 5,
  nodes: 5,
  seed: 42,
  setUp: [electFirstNode],
  steps: [
    {
      title: "Use two data centers",
      text:
        "A **site** is a group of nodes that can fail together, such as a data center. Site A " +
        `will get the leader and two followers, and site B the rest. A round trip between them takes ${ONE_TRIP}.`,
      prediction: predict(
        "For how many of those round trips will a put at the leader wait?",
        rightOption("None, because site A is a quorum."),
        wrongOption(
          "One, because site B must store it too.",
          "The leader sends the entry to every follower, but it waits only for the fastest quorum.",
        ),
        wrongOption(
          "Two, because storing and committing each take one.",
          "The leader commits as soon as a quorum has the entry. The followers learn that later.",
        ),
      ),
      view: { shows: "ring" },
      tasks: [setLayout(TWO_SITES), put("fruit", "pear", { to: "leader", as: "pear" })],
      until: requestSucceeded("pear"),
      requires: [stillLeads("leader"), keepsRoundTrip],
      result:
        "Nodes {leader+a+b} are a quorum, so node {leader} committed the write without waiting " +
        "for site B.",
    },
    {
      title: "Lose the smaller site",
      text: "Site B, with nodes {c+d}, is about to lose power.",
      prediction: predict(
        "What happens to the next write?",
        wrongOption(
          "It fails, because half of the sites are down.",
          "Raft knows nothing about sites. It counts voters, wherever they are.",
        ),
        wrongOption(
          "It waits, because a new leader must be elected.",
          "A node remains the leader for as long as it reaches a quorum.",
        ),
        rightOption("It commits, because three voters are left."),
      ),
      view: { shows: "ring" },
      tasks: [crashSiteOf("c"), put("fruit", "plum", { to: "leader", as: "plum" })],
      until: requestSucceeded("plum"),
      requires: [stillLeads("leader"), ...keepsSites(TWO_SITES)],
      result: "Node {leader} committed the write as before. Site A does not need site B.",
    },
    {
      title: "Lose the larger site",
      text: "Now site B comes back, and site A loses power instead.",
      prediction: predict(
        "Does site B take over?",
        wrongOption(
          "Yes, because its two nodes can vote for each other.",
          "A candidate needs a majority of all five voters, including those that are down.",
        ),
        rightOption("No, because it has only two of the five votes."),
        wrongOption(
          "Only later, because it must first remove the crashed nodes.",
          "A membership change is a log entry, so it needs a quorum too.",
        ),
      ),
      view: { shows: "ring", evidence: [sides] },
      tasks: [restartSiteOf("c"), crashSiteOf("leader"), waitUntil("a node of site B times out")],
      until: all(noLeader, candidatesAtLeast(1)),
      requires: keepsSites(TWO_SITES),
      result:
        "Nodes {c+d} cannot elect a leader, so writes have stopped. No other split helps: one " +
        "of two sites always has at least half of the voters, and the other is then not a quorum.",
    },
    {
      title: "Add a third data center",
      text: `Spread the same five nodes over three sites, with a round trip of ${ONE_TRIP} between any two.`,
      prediction: {
        ...predict(
          "With 2 + 2 + 1 nodes, how long will a put at the leader take?",
          wrongOption(
            "A few milliseconds, because the leader has a neighbor.",
            "Two nodes are not a quorum. The third copy must be in another site.",
          ),
          rightOption(`About ${ONE_TRIP}, because a second site must store it.`),
          wrongOption(
            `Roughly ${TWO_TRIPS}, because there are two other sites.`,
            "The leader sends to all followers in parallel, so their round trips overlap.",
          ),
        ),
        judgedIf: not(tookOtherThan("fig", 1)),
      },
      view: { shows: "ring" },
      tasks: [
        restartSiteOf("leader"),
        setLayout(THREE_SITES),
        waitUntil("all nodes follow a leader", converged),
        put("fruit", "fig", { to: "any", as: "fig" }),
      ],
      until: all(requestSucceeded("fig"), leader({ as: "second" })),
      requires: [
        ...keepsSites(TWO_SITES, THREE_SITES),
        stepRequirement(
          any(hasLayout(TWO_SITES), not(nodeHasHealth("b", "crashed"))),
          "Node {b} is down and has left site A. Restart the site before you change the layout.",
        ),
      ],
      result: withDuration(
        "fig",
        [1, 2],
        "No site is a quorum, so every write waits for another site. A put needs one round trip " +
          "in site {second.site}, where node {second} leads. Elsewhere it needs two, because a " +
          "follower must first forward it to the leader.",
      ),
    },
    {
      title: "Lose the leader's site",
      text: "Site {second.site} is about to lose power, with the leader in it.",
      prediction: predict(
        "Can the other two sites commit a write?",
        wrongOption(
          "No, because neither of them is a quorum.",
          "A quorum may span sites. Any two of these three have at least three voters.",
        ),
        wrongOption(
          "Only by losing the fig, because the leader had it.",
          "The fig was committed, so another site has it, and only a node that has it can win.",
        ),
        rightOption("Yes, because together they are a quorum."),
      ),
      view: { shows: "ring" },
      tasks: [
        crashSiteOf("second"),
        waitUntil("another node leads", converged),
        put("fruit", "lime", { to: "any", as: "lime" }),
      ],
      until: all(requestSucceeded("lime"), leader({ as: "heir" })),
      requires: keepsSites(THREE_SITES),
      result:
        "Node {heir} in site {heir.site} leads {heir.term}, and the write was committed. This " +
        "layout survives the loss of any one site. The price is a round trip for every write.",
    },
  ],
  question: {
    from: 1,
    title: "What if the leader moves?",
    text: "You are back at 3 + 2. An election does not consider distance, so a node of site B can win it.",
    prediction: {
      ...predict(
        "With the leader in site B, how long does a put in site A take?",
        wrongOption(
          "A few milliseconds, because site A is still a quorum.",
          "Only the leader appends entries, so even a quorum of followers must ask it.",
        ),
        wrongOption(
          `About ${ONE_TRIP}, because it is forwarded to site B.`,
          "That is only the first round trip. Site B is not a quorum, so the leader waits for site A.",
        ),
        rightOption(`Roughly ${TWO_TRIPS}, because it needs two round trips.`),
      ),
      judgedIf: not(tookOtherThan("kiwi", 2)),
    },
    view: { shows: "ring" },
    tasks: [
      moveLeaderToSiteOf("c"),
      waitUntil("all nodes follow the new leader", converged),
      put("fruit", "kiwi", { to: "a", as: "kiwi" }),
    ],
    until: all(requestSucceeded("kiwi"), leader({ as: "distant" })),
    facts: [
      fact(writtenInTermOf("kiwi", "distant"), "The put was appended before the leader had moved."),
    ],
    requires: keepsSites(TWO_SITES),
    result: withDuration(
      "kiwi",
      [2],
      "Node {a} forwarded the put to node {distant}, which then waited for a copy in site A. " +
        "Nothing has failed, but a put in site A now waits for two round trips instead of none.",
    ),
  },
};
