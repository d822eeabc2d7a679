/** Tests which observations share a line of the story, and what a past moment shows. */
import {
  MEMBERSHIP_REQUEST_PREFIX,
  createFold,
  wipeReportOf,
  type ObservationBody,
} from "@raftarium/observer";
import {
  appended,
  clusterOf,
  committed,
  cut,
  entry,
  link,
  message,
  links,
  nodeView,
  configured,
  killed,
  role,
  runningClusterObservations,
  stampObservations,
  health,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { spansToText } from "../spans.ts";
import { Story } from "./story.ts";

const { configuration } = configured([1, 2, 3]);
const FOLLOWER = { leaderId: 1, configuration };
const NODES = [{ ...FOLLOWER, role: "leader" } as const, FOLLOWER, FOLLOWER];

/** Takes observations that are a second apart, and returns the story and the view after each. */
function storyOf(...specs: readonly ObservationSpec[]) {
  const [story, fold] = [new Story(), createFold()];
  const views = stampObservations([...runningClusterObservations(NODES), ...specs], 1_000_000).map(
    (observation) => {
      story.take(observation, () => fold.glance());
      fold.apply(observation);
      return fold.snapshot();
    },
  );
  const titlesAt = (at: number) =>
    story.linesAt(views.at(at)!).map(({ title }) => spansToText(title));
  return { story, view: fold.snapshot(), titlesAt };
}

test("a failover has two lines, and a past moment shows the election as it was then", () => {
  const { story, view, titlesAt } = storyOf(
    [0, { kind: "speed-changed", speed: 0.05, frozen: false }],
    [
      2,
      {
        kind: "timer-changed",
        timer: { atUs: 0, elapsedTicks: 0, timeoutTicks: 32, tickUs: 200_000 },
      },
    ],
    [1, health("running", { pid: 2 })],
    [1, killed],
    [2, role("pre-candidate", 1, { why: { kind: "heard-no-leader", ticks: 32 } })],
    [2, role("candidate", 2, { why: { kind: "would-win" } })],
    [2, role("leader", 2, { why: { kind: "won", votes: [2, 3] } })],
  );
  expect(titlesAt(-1)).toEqual(["Node 2 won term 2", "Node 1 crashed as the leader"]);
  expect(titlesAt(-2)).toEqual([
    "Node 2 is a candidate for term 2",
    "Node 1 crashed as the leader",
  ]);
  expect(titlesAt(-5)).toEqual([]);
  expect(story.linesAt(view)[0]?.steps).toEqual([
    "Node 2 stopped hearing from node 1, and its election timer ran out after 320 ms (6.4 s at 0.05×).",
    "A majority granted node 2 a PreVote, so it requested votes for term 2.",
    "Node 3 voted for it, which gave it 2 votes, including its own.",
  ]);
  expect(story.linesAt(view)[0]?.summary).toContain("It won with votes from nodes 2 and 3.");
});

test("other clients' requests are counted in one line, but the page's and a later one are listed", () => {
  const started = (requestId: string): ObservationBody => {
    return { kind: "request-started", requestId, description: "k=v", write: true };
  };
  const { story, view, titlesAt } = storyOf(
    [1, started("a")],
    [1, started("page-1")],
    [1, { kind: "requests-omitted", count: 40 }],
    [1, started("b")],
    [1, started("later"), 60_000_000],
  );
  expect(titlesAt(-1)).toEqual(["42 requests from other clients"]);
  expect(titlesAt(-3)).toEqual(["41 requests from other clients"]);
  expect(story.listedRequests(view).map(({ requestId }) => requestId)).toEqual(["page-1", "later"]);
});

test("a node that joins has one line, even when a follower reports an older configuration", () => {
  const { story, view, titlesAt } = storyOf(
    [1, { kind: "request-started", requestId: "a", description: "add learner 4", write: true }],
    [1, configured([1, 2, 3], { learners: [4] }, 3, true)],
    [1, { kind: "request-proposed", requestId: "a", index: 3, term: 1 }],
    [1, { kind: "request-finished", requestId: "a", outcome: "ok", detail: "", durationUs: 1 }],
    [1, configured([1, 2, 3, 4], { votersOutgoing: [1, 2, 3] }, 4, true)],
    [1, configured([1, 2, 3, 4], {}, 5, true)],
    [2, configured([1, 2, 3], { learners: [4] }, 3, true)],
  );
  expect(titlesAt(-3)).toEqual(["Node 4 became a learner"]);
  expect(titlesAt(-1)).toEqual(["Node 4 became a voter"]);
  expect(story.listedRequests(view)).toEqual([]);
});

test("the leaders and crashes of a period that is not replayed come from its tape", () => {
  const band = { fromUs: 1, toUs: 2, term: 1, leaderId: 3 };
  const tape = {
    bands: [band, { ...band, fromUs: 3, toUs: 4 }],
    writes: [],
    kills: [{ atUs: 4, nodeId: 3 }],
  };
  const story = new Story([{ tape, toUs: 5 }]);
  const lines = story.linesAt({ ...clusterOf(3), timeUs: 5 });
  expect(lines.map(({ title }) => spansToText(title))).toEqual([
    "Some earlier lines are missing. All events has more.",
    "Node 3 crashed",
    "Node 3 won term 1",
  ]);
});

test("a restart has one line, which says 'restarted' only once the node runs", () => {
  const { titlesAt } = storyOf([2, killed], [2, health("starting")], [2, health("running")]);
  expect(titlesAt(-2)[0]).toBe("Node 2 began to restart");
  expect(titlesAt(-1)).toEqual(["Node 2 restarted", ...titlesAt(-3)]);
});

test("a victory explains the term that a split vote used up, and names a late voter", () => {
  const lateVote = { kind: "vote", reply: true, success: true, term: 3 } as const;
  const { story, view } = storyOf(
    [3, role("candidate", 2)],
    [2, role("candidate", 2)],
    [2, role("candidate", 3)],
    [2, role("leader", 3, { why: { kind: "won", votes: [2, 3] } })],
    [1, role("follower", 3, { votedFor: 2 })],
    [2, { kind: "message-received", ...message(1, 2, 1, lateVote), sentAtUs: 0 }],
  );
  expect(story.linesAt(view)[0]?.summary).toBe(
    "Term 2 had no winner in time: nodes 2 and 3 split the vote. " +
      "It won with votes from nodes 2 and 3. Node 1 voted for it too.",
  );
});

test.each<[string, ObservationSpec]>([
  ["a gap in the observations", [2, nodeView(2, { role: "follower", term: 3 })]],
  ["a victory that only a follower reported", [3, role("follower", 3, { leaderId: 2 })]],
])("a term is not said to have had no winner after %s", (_, evidence) => {
  const { story, view } = storyOf(
    [2, role("candidate", 3)],
    evidence,
    [1, role("candidate", 4)],
    [1, role("candidate", 5)],
    [1, role("leader", 5)],
  );
  expect(story.linesAt(view)[0]?.summary).toBe("Term 4 had no winner in time.");
});

test("a new node has a line if it bridges a partition, but not if it joins one side", () => {
  const apartFrom = (nodeId: number, ...others: number[]) =>
    others.flatMap((other) => [cut(nodeId, other), cut(other, nodeId)]);
  const titleAfter = (...cuts: ReturnType<typeof cut>[]) =>
    storyOf([0, links(...cuts)], [4, health("starting")], [4, health("running")]).titlesAt(-1)[0];
  expect(titleAfter(...apartFrom(1, 2, 3))).toBe("Node 4 bridges the partition");
  expect(titleAfter(...apartFrom(1, 2, 3, 4))).not.toContain("bridges");
});

test("nodes that join together have one line each, without the playground's rejected attempts", () => {
  const attempts = [1, 2, 3, 4, 5, 6].flatMap((count): ObservationSpec[] => {
    const requestId = MEMBERSHIP_REQUEST_PREFIX + count;
    return [
      [1, { kind: "request-started", requestId, description: "add learner 4", write: true }],
      [1, { kind: "request-finished", requestId, outcome: "failed", detail: "", durationUs: 1 }],
    ];
  });
  const { story, view, titlesAt } = storyOf(
    ...attempts,
    [1, configured([1, 2, 3], { learners: [4] }, 3, true)],
    [1, configured([1, 2, 3], { learners: [4, 5] }, 4, true)],
    [1, configured([1, 2, 3, 4], { learners: [5] }, 5, true)],
    [1, configured([1, 2, 3, 4, 5], {}, 6, true)],
  );
  expect(titlesAt(-1)).toEqual(["Node 5 became a voter", "Node 4 became a voter"]);
  expect(story.listedRequests(view)).toEqual([]);
});

test("a leader that sees a higher term gets a line, and its follower does not", () => {
  const deposed = role("follower", 7, { why: { kind: "heard-term", from: 3 } });
  const { titlesAt } = storyOf([1, deposed], [2, deposed]);
  expect(titlesAt(-1)).toEqual(["Node 1 stepped down: node 3 had the higher term 7"]);
});

test("a follower that was cut off only from the leader gets a line when it catches up", () => {
  const { titlesAt } = storyOf(
    [1, role("follower", 2, { leaderId: 3 })],
    [3, role("leader", 2)],
    [0, links(cut(3, 2))],
    ...[3, 1].flatMap((nodeId): ObservationSpec[] => [
      [nodeId, appended(entry(1, 2))],
      [nodeId, committed(1)],
    ]),
    [0, links(link(3, 2, { cut: false }))],
    [2, { kind: "applied", appliedIndex: 1, rows: [] }],
  );
  expect(titlesAt(-1)[0]).toBe("Node 2 caught up to entry 1");
});

test("a campaign that ends without a victory keeps the reason that the voter reported", () => {
  const refusal = { from: 2, why: "hears-leader", heededId: 1 } as const;
  const { story, view } = storyOf(
    [3, role("pre-candidate", 1)],
    [3, { kind: "votes-changed", term: 2, preVote: true, granted: [3], rejected: [2], refusal }],
    [3, role("follower", 1, { leaderId: 1 })],
  );
  expect(story.linesAt(view)[0]?.steps[0]).toBe(
    "Node 3 asked for PreVotes; node 2 refused, because it still had a leader.",
  );
});

test("a node that an exception ended is told apart from a crashed one, and shows the message", () => {
  const lastWords = "oops is not defined";
  const { story, view, titlesAt } = storyOf(
    [2, health("running", { pid: 2 })],
    [3, health("running", { pid: 3 })],
    [2, { ...killed, lastWords }],
    [3, { ...killed, lastWords, cause: "exit 70" }],
  );
  expect(titlesAt(-1)).toEqual(["Node 3 failed with an error", "Node 2 crashed"]);
  expect(story.linesAt(view).map(({ caveat }) => caveat)).toEqual([lastWords, undefined]);
});

test("a repeated campaign gets its own line once a fault may change its outcome", () => {
  const campaign: ObservationSpec = [3, role("pre-candidate", 1)];
  const defeat: ObservationSpec = [3, role("follower", 1, { leaderId: 1 })];
  const { titlesAt } = storyOf(campaign, defeat, campaign, defeat, campaign, [1, killed]);
  expect(titlesAt(-2)).toEqual(["Node 3 campaigned without winning, 2 times"]);
  expect(titlesAt(-1)[0]).toBe("Node 3 is campaigning");
});

test("a forced campaign is not counted in another node's line", () => {
  const defeat = role("follower", 1, { leaderId: 1 });
  const forced = role("pre-candidate", 1, { why: { kind: "told-to-campaign" } });
  const { titlesAt } = storyOf([3, forced], [3, defeat], [2, forced], [2, defeat]);
  expect(titlesAt(-1)).toEqual([2, 3].map((id) => `Node ${id} campaigned without winning`));
});

test("a demotion keeps its line when the node is promoted again", () => {
  const { titlesAt } = storyOf(
    [1, configured([1, 2], { learners: [3] }, 3, true)],
    [1, configured([1, 2, 3], {}, 4, true)],
  );
  expect(titlesAt(-1)).toEqual(["Node 3 became a voter", "Node 3 became a learner"]);
});

test("a leader that has handed over does not stop as the leader", () => {
  const { titlesAt } = storyOf(
    [1, health("running", { pid: 2 })],
    [2, role("leader", 2)],
    [1, health("stopped")],
  );
  expect(titlesAt(-1)).toEqual(["Node 1 stopped", "Node 2 won term 2"]);
});

test("a wipe keeps its line if another begins before its successor is a voter", () => {
  const change = (index: number, voters: number[], learners: number[] = []): ObservationSpec => [
    1,
    {
      kind: "configuration-changed",
      index,
      committed: true,
      configuration: { ...configuration, voters, learners },
    },
  ];
  const wiped = (lostId: number): ObservationSpec => [0, wipeReportOf(lostId)];
  const { titlesAt } = storyOf(
    change(11, [1, 2]),
    wiped(3),
    change(12, [1, 2], [4]),
    change(13, [1], [4]),
    wiped(2),
    change(14, [1], [4, 5]),
    change(15, [1, 4], [5]),
    change(16, [1, 4, 5]),
  );
  expect(titlesAt(-1)).toEqual([
    "Node 2 was wiped, and node 5 became a voter in its place",
    "Node 3 was wiped, and node 4 became a voter in its place",
  ]);
});

test("a lock's handover has a line, and a new waiter has none", () => {
  const leases = (...names: readonly string[]): ObservationSpec => [
    1,
    {
      kind: "leases-changed",
      otherCount: 0,
      expired: [],
      leases: names.map((leaseId, revision) => ({
        leaseId,
        ttlMs: 1,
        leftMs: 1,
        keyCount: 1,
        client: { address: "127.0.0.1:1", agent: leaseId },
        keys: [{ key: `db/${leaseId}`, value: "", revision }],
      })),
    },
  ];
  const { titlesAt } = storyOf(leases("ann"), leases("ann", "bob"), leases("bob"));
  expect(titlesAt(-2)).toEqual(["ann acquired the lock db"]);
  expect(titlesAt(-1)).toEqual(["ann released the lock db: bob holds it now"]);
});

test("a timer's line names the leader that ran it, and says when it is tried again", () => {
  const batch = { commands: [], count: 1, rejectedCount: 1, skippedCount: 0, timerCount: 1 };
  const logged = { ...entry(1, 1), intent: { writes: [], conditional: false, batch } };
  const timer = { index: 1, key: '"t"', command: "{}", returned: "", error: "Error: no" };
  const { story, view } = storyOf(
    [1, appended(logged)],
    [2, appended(logged)],
    [1, killed],
    [2, role("leader", 2, { leaderId: 2 })],
    [2, { kind: "timer-fired", ...timer, isLastReported: false, retryInMs: 2000 }],
  );
  expect(story.linesAt(view).find(({ topic }) => topic === "timer")).toMatchObject({
    steps: ["Node 1 ran {} for entry 1, which was rejected with Error: no."],
    caveat:
      "Its command was rejected with Error: no. The timer is kept, and is tried again after 2.0 s.",
    replay: { kind: "timer", index: 1, term: 1 },
  });
});

test.each([
  ["SIGKILL", "Node 2 crashed"],
  ["connection refused", "Node 2 exited"],
])("an attached node's end with the cause %s has the line: %s", (cause, title) => {
  const { titlesAt } = storyOf(
    [2, { kind: "attached", clockErrorUs: 800 }],
    [2, health("running", { pid: 2 })],
    [2, health("crashed", { cause })],
  );
  expect(titlesAt(-1)).toEqual([title]);
});
