/** Tests what the story says in the demonstrations of a lecture on Raft. */
import {
  Story,
  clusterSummaryOf,
  newestFirst,
  nodeOutcomesOf,
  reportedAccountOf,
  requestLineOf,
  spansToText,
} from "@raftarium/narration";
import { ROWS_IN_VIEW_MAX, createFold, isDueForResend } from "@raftarium/observer";
import { expect, test } from "vitest";
import { GET_REQUEST, ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";
import type { ClusterOptions } from "./options.ts";

function start(options: Partial<ClusterOptions> = {}) {
  const sim = new ObservedCluster(1, 5, {}, options).run(1);
  const { leaderId } = sim;
  const followers = sim.cluster.nodeIds.filter((id) => id !== leaderId);
  const put = (value: string): void =>
    sim.cluster.ask({ ...PUT_REQUEST, value, requestId: value, nodeId: sim.leaderId });
  const lineOf = (id: string) =>
    requestLineOf(sim.view, reportedAccountOf(sim.view.requests.get(id)!));
  const partition = () =>
    sim.act({ kind: "partition", groups: [[leaderId, followers[0]!], followers.slice(1)] });
  /** Puts a value, and stops when all nodes have stored it but no reply has arrived. */
  const replicate = (value: string): void => {
    const index = sim.node(leaderId).lastIndex + 1;
    put(value);
    sim.cluster.run(sim.cluster.nowUs + 1_000_000, () =>
      sim.view.nodes.every(({ durableIndex }) => durableIndex === index),
    );
  };
  return { sim, leaderId, followers, put, lineOf, partition, replicate };
}

function storyOf({ observations, view }: ObservedCluster) {
  const [story, fold] = [new Story(), createFold()];
  for (const observation of observations) {
    story.take(observation, () => fold.glance());
    fold.apply(observation);
  }
  return story.linesAt(view).map(({ title, caveat }) => ({ title: spansToText(title), caveat }));
}

function writeOnBothSides(cancels: boolean) {
  const { sim, put, lineOf, partition } = start();
  partition();
  put("fig");
  expect(isDueForResend(sim.run(0.1).view.requests.get("fig"))).toBe(false);
  expect(isDueForResend(sim.run(2).view.requests.get("fig"))).toBe(true);
  if (cancels) sim.act({ kind: "cancel-request", requestId: "fig" });
  put("plum");
  sim.run(0.2).act({ kind: "heal" });
  return { value: sim.run(1).ask(GET_REQUEST)?.value, fig: lineOf("fig"), plum: lineOf("plum") };
}

test("a minority's write that is canceled stays overwritten", () => {
  expect(writeOnBothSides(true)).toMatchObject({
    value: "plum",
    fig: { outcome: "overwritten" },
    plum: { caveat: "" },
  });
});

test("both lines say so if a minority's write is sent again and replaces a later one", () => {
  expect(writeOnBothSides(false)).toMatchObject({
    value: "fig",
    fig: { caveat: "It was discarded and sent again, so it replaced a later write: plum." },
    plum: {
      caveat: "It was then replaced by fig, an earlier write that was discarded and sent again.",
    },
  });
});

test("an entry on all disks is safe after the leader's crash, and one on a minority is not", () => {
  const [all, few] = [start(), start()];
  few.partition();
  few.put("fig");
  few.sim.run(0.1);
  all.replicate("fig");
  for (const { sim, leaderId } of [all, few]) sim.act({ kind: "crash", nodeId: leaderId });
  expect(all.lineOf("fig").note).toContain("so the next leader will commit it");
  expect(few.lineOf("fig").note).toContain("may still overwrite it");
});

test("a paused leader counts only its acknowledgments, and its late response keeps the commit order", () => {
  const { sim, leaderId, put, lineOf, replicate } = start();
  replicate("fig");
  sim.act({ kind: "pause", nodeId: leaderId });
  const { mark } = nodeOutcomesOf(sim.run(2).view)[leaderId - 1]!;
  expect(mark?.wordings[0]).toBe("fig in log, acknowledged by 1 node, needs 3");
  put("plum");
  sim.run(0.2).act({ kind: "resume", nodeId: leaderId });
  sim.run(0.5);
  expect(newestFirst(lineOf("plum"), lineOf("fig"))).toBeLessThan(0);
});

test("a split vote is named although the nodes of the minority have not voted", () => {
  const { sim, followers, partition } = start({ preVoteTieBreak: false });
  partition();
  sim.run(0.25);
  for (const nodeId of followers.slice(1))
    sim.cluster.act({ kind: "step", step: { what: "fire-timer", nodeId } });
  sim.run(0.15);
  expect(spansToText(clusterSummaryOf(sim.view))).toContain("split");
  expect(storyOf(sim).map(({ title }) => title)).toContainEqual(
    expect.stringContaining("split the vote in term 2"),
  );
});

test("a linearizable read at a follower shows the leader's confirmation", () => {
  const { sim, leaderId, followers, lineOf } = start();
  sim.ask({ ...GET_REQUEST, nodeId: followers[0]! });
  expect(lineOf("get").steps).toEqual([
    `Node ${followers[0]} asked the leader, node ${leaderId}, for its commit index.`,
    expect.stringContaining(`A majority confirmed that node ${leaderId} still leads: nodes`),
    `Node ${followers[0]} responded once it had applied that index.`,
  ]);
});

test("a restart explains an older value until the node has learned the commit index", () => {
  const { sim, put } = start();
  put("plum");
  for (const nodeId of sim.run(0.2).cluster.nodeIds) sim.act({ kind: "crash", nodeId });
  const caveat = () =>
    storyOf(sim.run(2)).find(({ title }) => title === "Node 1 restarted")!.caveat;
  sim.act({ kind: "restart", nodeId: 1 });
  expect(caveat()).toContain("learns the commit index again");
  for (const nodeId of [2, 3]) sim.act({ kind: "restart", nodeId });
  expect(caveat()).toBeUndefined();
});

test("a wipe has one line, and a node that is added later has its own", () => {
  const { sim, followers } = start();
  sim.act({ kind: "wipe", nodeId: followers[0]! });
  sim.run(1).act({ kind: "add-node" });
  expect(storyOf(sim.run(1)).slice(0, -1)).toEqual([
    { title: "Node 7 became a voter" },
    {
      title: `Node ${followers[0]} was wiped, and node 6 became a voter in its place`,
      caveat: expect.stringContaining("needs a new id"),
    },
  ]);
});

test.each([
  { revision: 0, isForwarded: false, outcome: "committed" },
  { revision: 7, isForwarded: false, outcome: "failed" },
  { revision: 7, isForwarded: true, outcome: "failed" },
  // Unlike the page's, a program's transaction may have an else branch.
  { revision: 7, isForwarded: false, outcome: "committed", requestId: "put" },
])(
  "a canceled transaction shows the branch that it took: %o",
  ({ revision, isForwarded, outcome, requestId = "page-put" }) => {
    const { sim, leaderId, followers, lineOf } = start();
    const nodeId = isForwarded ? followers[0]! : leaderId;
    sim.cluster.ask({ ...PUT_REQUEST, nodeId, requestId, fence: { key: "lock", revision } });
    sim.act({ kind: "cancel-request", requestId });
    expect(lineOf(requestId).outcome).toBe("unknown");
    sim.run(0.5);
    expect(lineOf(requestId)).toMatchObject({
      outcome,
      note: expect.stringContaining("The client got no response."),
    });
  },
);

test("a serializable read at a lagging node is doubted if the view lacks its key", () => {
  const { sim, followers, lineOf } = start();
  const [nodeId = 0, ...others] = followers;
  for (let at = 0; at < ROWS_IN_VIEW_MAX; at += 1)
    sim.cluster.ask({ ...PUT_REQUEST, key: `a${at}` });
  const read = (requestId: string): string => {
    sim.ask({ ...GET_REQUEST, nodeId, serializable: true, requestId });
    return lineOf(requestId).caveat ?? "";
  };
  sim.run(0.5);
  expect(read("current")).toBe("");
  sim.act({ kind: "partition", groups: [[nodeId], [sim.leaderId, ...others]] });
  sim.ask(PUT_REQUEST);
  expect(read("late")).toBe(
    `The value may be stale: node ${nodeId} had not applied 1 entry that another node had.`,
  );
});

test("a node's uptime continues after a pause, and starts again after a restart", () => {
  const { sim, leaderId: nodeId } = start();
  const { upSinceUs } = sim.node(nodeId);
  const uptimeAfter = (...kinds: readonly ("pause" | "resume" | "crash" | "restart")[]) => {
    for (const kind of kinds) sim.run(0.1).act({ kind, nodeId });
    return sim.run(0.1).node(nodeId).upSinceUs;
  };
  expect(uptimeAfter("pause", "resume")).toBe(upSinceUs);
  expect(uptimeAfter("crash", "restart")).toBeGreaterThan(1_200_000);
});
