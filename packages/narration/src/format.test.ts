/** Tests the cluster summary and the node status labels. */
import {
  EMPTY_VIEW,
  diagnoseNode,
  linksByKey,
  formatList,
  type ClusterNode,
  type ClusterView,
  type NodeView,
} from "@raftarium/observer";
import {
  clusterOf,
  configured,
  cut,
  health,
  link,
  links,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import type { NodeId } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { formatDiagnosis } from "./format-diagnosis.ts";
import {
  headlineOf,
  nodeLabel,
  formatNodeStatus,
  clusterSummaryOf,
  speedText,
  stripEtcdPrefix,
} from "./index.ts";

type Given = Partial<NodeView & Pick<ClusterNode, "health" | "cause">>;

/**
 * Returns a view of the given nodes, with ids from 1 and the given links cut in both directions.
 */
function cluster(nodes: readonly Given[], cuts: readonly (readonly [NodeId, NodeId])[] = []) {
  const views = nodes.map(({ health: _, cause: __, ...view }) => view);
  return clusterOf(views, [
    ...nodes.map(({ health: state = "running", cause = "" }, at): ObservationSpec => {
      return [at + 1, health(state, { cause })];
    }),
    [0, links(...cuts.flatMap(([a, b]) => [cut(a, b), cut(b, a)]))],
  ]);
}

function sentence(view: ClusterView): string {
  return clusterSummaryOf(view)
    .map((span) => span.text)
    .join("");
}

const F: Given = {};

describe("cluster summary", () => {
  test("the summary of an empty view says that the UI is waiting", () => {
    expect(sentence(EMPTY_VIEW)).toBe("Waiting for the cluster…");
  });

  test("the summary of a healthy cluster names the leader and has a separate span for the term", () => {
    const view = cluster([F, F, { role: "leader", commitIndex: 15 }, F, F]);
    expect(sentence(view)).toBe("Node 3 leads term 1. Writes succeed, even if two nodes fail.");
    expect(clusterSummaryOf(view).flatMap((span) => span.term ?? [])).toEqual([1]);
  });

  test("the summary says when no more nodes may fail", () => {
    const view = cluster([{ role: "leader", commitIndex: 1 }, F, { health: "crashed" }]);
    expect(sentence(view)).toBe("Node 1 leads term 1. Writes succeed, with no node to spare.");
  });

  test("the summary does not count a partitioned node", () => {
    const view = cluster(
      [{ role: "leader" }, F, F],
      [
        [1, 3],
        [2, 3],
      ],
    );
    expect(sentence(view)).toContain("Writes succeed on its side, with no node to spare.");
  });

  test("the summary says when the leader cannot reach a majority", () => {
    const view = cluster([{ role: "leader" }, { health: "crashed" }, { health: "paused" }]);
    expect(sentence(view)).toBe("Node 1 still leads term 1, but cannot commit without a majority.");
  });

  test("the summary does not say that a leader cannot commit if it is edited or has committed alone", () => {
    const after = (body: ObservationSpec[1]): string =>
      sentence(
        clusterOf(
          [{ role: "leader" }, F, F],
          [
            [2, health("crashed")],
            [3, health("crashed")],
            [1, body],
          ],
        ),
      );
    const afterCommit = (...acknowledgedBy: NodeId[]): string => {
      const quorum = { acknowledgedBy, voters: [1, 2, 3], votersOutgoing: [] };
      return after({ kind: "commit-advanced", commitIndex: 1, quorum });
    };
    expect(after(health("running", { bug: "edited" }))).toContain("cannot reach a majority");
    expect(afterCommit(1)).toContain("cannot reach a majority");
    expect(afterCommit(1, 2)).toContain("cannot commit without a majority");
  });

  test("the summary and the diagnosis do not take unobserved nodes for stopped ones", () => {
    const silent: Given = { health: "silent" };
    const following = cluster([{ leaderId: 2 }, silent, silent]);
    expect(sentence(following)).toBe("Node 1 follows node 2, which is not observed, in term 1.");
    expect(diagnoseNode(following, 1)).toBeNull();
    const alone = cluster([F, silent, silent]);
    expect(sentence(alone)).toBe("No leader is observed: nodes 2 and 3 do not respond.");
    expect(diagnoseNode(alone, 1)?.kind).not.toBe("few-running");
    expect(sentence(cluster([F, F, silent]))).toMatch(/^No leader\. .* Writes must wait\.$/);
  });

  test("the summary does not count a learner", () => {
    const leader: Given = {
      role: "leader",
      configuration: configured([1, 2], { learners: [3] }).configuration,
    };
    expect(sentence(cluster([leader, F, { ...F, role: "learner" }]))).toContain(
      "with no voter to spare",
    );
  });

  test("the summary does not count an excluded node toward a majority", () => {
    const leader: Given = { role: "leader", term: 2, commitIndex: 3 };
    const lost: Given = { exclusion: "forgotten" };
    expect(sentence(cluster([leader, lost, F]))).toBe(
      "Node 1 leads term 2. Writes succeed, with no node to spare.",
    );
    expect(sentence(cluster([leader, lost, { health: "crashed" }]))).toBe(
      "Node 1 still leads term 2, but cannot commit without a majority.",
    );
    expect(sentence(cluster([F, lost, { health: "crashed" }]))).toBe(
      "No leader: 1 of 3 is available, and a quorum is 2. Writes must wait.",
    );
    const [, node] = cluster([leader, lost, F]).nodes;
    expect(node && formatNodeStatus(node)).toBe("excluded: data lost");
    expect(node && nodeLabel(node)).toBe(
      "Node 2, is excluded: its data directory was lost, term 1, running",
    );
    const [, ended] = cluster([leader, { ...lost, health: "crashed", cause: "SIGKILL" }, F]).nodes;
    expect(ended && formatNodeStatus(ended)).toBe("crashed");
  });

  test("during joint consensus, the summary names both voter sets and requires a majority of each", () => {
    const leader: Given = {
      role: "leader",
      configuration: configured([1, 4, 5], { votersOutgoing: [1, 2, 3] }).configuration,
    };
    expect(sentence(cluster([leader, F, F, F, F]))).toBe(
      "Node 1 leads term 1. Joint consensus: a majority of 1, 2, 3 and one of 1, 4, 5.",
    );
    const dead: Given = { health: "crashed" };
    // Three of five nodes are running, but they are not a majority of the outgoing voters.
    expect(sentence(cluster([leader, dead, dead, F, F]))).toContain("cannot commit");
    expect(sentence(cluster([leader, F, F, dead, dead]))).toContain("cannot commit");
  });

  test("the summary names a stale leader as well as the current one", () => {
    const view = cluster(
      [{ role: "leader", term: 1 }, { role: "leader", term: 2 }, { term: 2 }],
      [
        [1, 2],
        [1, 3],
      ],
    );
    expect(sentence(view)).toBe(
      "Node 2 leads term 2. Node 1 still believes that it leads term 1. Only node 2 can commit.",
    );
  });

  test("without a leader, the summary says which voters it counts if they are not all nodes", () => {
    const summaryOf = (votersOutgoing: NodeId[]): string => {
      const configuration = { voters: [2, 3, 4, 5], votersOutgoing, learners: [1], addresses: {} };
      const [up, down]: Given[] = [{ configuration }, { configuration, health: "crashed" }];
      return sentence(cluster([up!, up!, up!, down!, down!]));
    };
    expect(summaryOf([])).toBe(
      "No leader: 2 of the 4 voters are running, and a quorum is 3. Writes must wait.",
    );
    expect(summaryOf([1, 2, 3, 4, 5])).toBe(
      "No leader: 2 of the 4 new voters are running, and a quorum is 3. Writes must wait.",
    );
  });

  test("without a leader, the summary names the candidates or says that too few nodes are running", () => {
    const candidate: Given = { role: "candidate", term: 2 };
    expect(sentence(cluster([candidate, F, candidate]))).toBe(
      "No leader. Nodes 1 and 3 are requesting votes in term 2. Writes must wait.",
    );
    expect(sentence(cluster([{ role: "pre-candidate" }, F, F]))).toBe(
      "No leader. Node 1 is running a PreVote. Writes must wait.",
    );
    expect(sentence(cluster([F, F, F]))).toBe(
      "No leader. The first election timeout starts an election. Writes must wait.",
    );
    expect(sentence(cluster([F, { health: "crashed" }, { health: "crashed" }]))).toBe(
      "No leader: 1 of 3 is running, and a quorum is 2. Writes must wait.",
    );
  });

  test("the summary gives no count if the other nodes could not replace the leader", () => {
    expect(sentence(cluster([{ role: "leader" }, F, F], [[2, 3]]))).toBe(
      "Node 1 leads term 1. Writes succeed.",
    );
  });

  test.each([
    ["Full disks", { full: true }, {}],
    ["Failing disks", { fail: true }, {}],
    ["Slow disks", { delayMs: 100 }, {}],
    ["Delayed messages", {}, { delayMs: 100 }],
    ["Lost messages", {}, { dropRate: 0.1 }],
    ["Slow disks and lost messages", { delayMs: 500 }, { dropRate: 0.1 }],
  ])("the summary names the faults that hold up writes: %s", (faults, disk, fault) => {
    const view = cluster([{ role: "leader" }, F, F]);
    const leader = view.nodes[0]!;
    const nodes = view.nodes.with(0, { ...leader, disk: { ...leader.disk, ...disk } });
    const links = linksByKey([link(1, 2, fault), link(1, 3, fault)]);
    expect(sentence({ ...view, nodes, links })).toBe(
      `Node 1 leads term 1. ${faults} may hold up writes.`,
    );
  });

  test("the summary names a node that reports a problem", () => {
    const view = cluster([{ role: "leader" }, F, F]);
    const nodes = view.nodes.with(1, { ...view.nodes[1]!, trouble: "NOSPACE" });
    expect(sentence({ ...view, nodes })).toContain("A problem of node 2 may hold up writes.");
  });

  test("neither the summary nor the diagnosis denies that a leader with a bug can commit", () => {
    const correct = cluster([{ role: "leader" }, { health: "crashed" }, { health: "crashed" }]);
    const view = { ...correct, nodes: correct.nodes.map((node) => ({ ...node, bug: "a bug" })) };
    expect(sentence(view)).toBe("Node 1 still leads term 1, but cannot reach a majority.");
    expect(formatDiagnosis(diagnoseNode(view, 1)!, null)).toBe(
      "Node 1 reaches 1 of 3 nodes; a majority is 2",
    );
  });

  test("the headline only names the leader", () => {
    const view = cluster([{ role: "leader", commitIndex: 15 }, F, F]);
    const headline = headlineOf(view).map((span) => span.text);
    expect(headline.join("")).toBe("Node 1 leads term 1.");
  });
});

describe("node labels", () => {
  const node = (given: Given) => {
    const found = cluster([given]).nodes[0];
    if (found === undefined) throw new Error("expected a node");
    return found;
  };

  test("an attached node whose process is gone has exited, as in the log table and the story", () => {
    expect(formatNodeStatus({ ...node({ health: "crashed" }), clockErrorUs: 800 })).toBe("exited");
  });

  test("an attached node that the playground has killed has crashed", () => {
    const killedNode = node({ health: "crashed", cause: "SIGKILL" });
    expect(formatNodeStatus({ ...killedNode, clockErrorUs: 800 })).toBe("crashed");
  });

  test("a node's status label shows its role or how its process ended", () => {
    expect(formatNodeStatus(node({ role: "pre-candidate" }))).toBe("pre-candidate");
    expect(formatNodeStatus(node({ health: "crashed", cause: "SIGKILL" }))).toBe("crashed");
    expect(formatNodeStatus(node({ health: "crashed", cause: "exit 1" }))).toBe("crashed (exit 1)");
    expect(formatNodeStatus(node({ role: "leader", health: "paused" }))).toBe("leader, paused");
  });

  test("a node's labels include its disk and clock faults", () => {
    const leader = { ...node({ role: "leader", term: 3 }), clockRate: 1.2 };
    const disk = { delayMs: 20, fail: false, full: false };
    expect(formatNodeStatus({ ...leader, disk })).toBe("leader, slow disk, fast clock");
    const full = { ...leader, disk: { ...disk, full: true }, clockRate: 1 };
    expect(formatNodeStatus(full)).toBe("leader, disk full");
    expect(nodeLabel(full)).toBe("Node 1, leader, term 3, running, disk full");
  });

  test("a node's accessible name includes its role, term and health", () => {
    expect(nodeLabel(node({ role: "leader", term: 3 }))).toBe("Node 1, leader, term 3, running");
    const dead = node({ role: "leader", term: 3, health: "crashed" });
    expect(nodeLabel(dead)).toBe("Node 1, follower, term 3, crashed");
  });

  test("the accessible name of a member that has reported nothing claims no role but its configuration's", () => {
    const configuration = { voters: [1, 3], votersOutgoing: [], learners: [2], addresses: {} };
    const view = clusterOf(
      [{ role: "leader", configuration }],
      [
        [2, health("silent")],
        [3, health("silent")],
      ],
    );
    expect(view.nodes.slice(1).map((member) => nodeLabel(member, view))).toEqual([
      "Node 2, learner, silent",
      "Node 3, role unknown, silent",
    ]);
  });

  test("a refused membership change is explained by the node's advice, without etcd's words", () => {
    const refusal = "etcdserver: re-configuration failed due to not enough started members";
    expect(stripEtcdPrefix(`${refusal}: heal the network`)).toBe("heal the network");
  });

  test("a list is formatted with commas and a final 'and'", () => {
    expect([[], [1], [1, 2], [1, 2, 3]].map(formatList)).toEqual([
      "",
      "1",
      "1 and 2",
      "1, 2 and 3",
    ]);
  });
});

test.each([
  [1, "real time"],
  [0.5, "0.5×"],
  [0.333, "0.33×"],
  [0.001, "0.001×"],
  [0.3, "0.3×"],
  [0.7, "0.7×"],
])("speed %d is formatted as %s", (speed, text) => {
  expect(speedText(speed)).toBe(text);
});
