/** Tests the marks of the page's gets on a simulated cluster. */
import { DEFAULT_TIMING, type ClientRequest, type ClusterAction } from "@raftarium/faults";
import type { StageView } from "@raftarium/lessons";
import type { Observation } from "@raftarium/observer";
import { GroundTruth, ObservedCluster, PUT_REQUEST } from "@raftarium/sim-cluster/testing";
import { afterEach, expect, test, vi } from "vitest";
import { directionStore } from "../state/direction.ts";
import { pageRequests, type TrackedRequest } from "../state/page-requests.ts";
import { createUiRecording } from "../state/recording.ts";
import { outcomesOf } from "./outcomes.tsx";

// This module reads the page's window when it loads.
vi.mock("../state/ui.ts", () => ({}));

afterEach(() => {
  pageRequests.set([]);
  directionStore.change({ view: null });
});

/** A cluster that node 1 leads, with fruit = pear, and the page that shows it. */
class Page {
  readonly sim: ObservedCluster;
  /** Selects the observations that reach the page. */
  isReported: (observation: Observation) => boolean = () => true;
  readonly #recording = createUiRecording();

  constructor(nodeCount: number, leaseReads = false) {
    this.sim = new ObservedCluster(1, nodeCount, {
      createRaft: (options) => new GroundTruth().createRaft({ ...options, leaseReads }),
    }).run(1);
    this.act({ kind: "transfer-leadership", nodeId: 1 }).run(1);
    this.send({ operation: "put", value: "pear" }).run(1);
  }

  act(action: ClusterAction): this {
    this.sim.cluster.act(action, () => {});
    return this;
  }

  run(seconds: number): this {
    this.sim.run(seconds);
    return this;
  }

  /** Sends a request as the client form does. The default is a get of fruit at node 1. */
  send(fields: Partial<ClientRequest> = {}): this {
    const { cluster } = this.sim;
    const requestId = `page-${pageRequests.get().length}`;
    const request: ClientRequest = {
      ...PUT_REQUEST,
      operation: "get",
      key: "fruit",
      nodeId: 1,
      requestId,
      ...fields,
    };
    const tracked: TrackedRequest = { ...request, response: null, sentAtUs: 0, branchId: 0 };
    pageRequests.set([tracked, ...pageRequests.get()]);
    cluster.ask(request, (result) => {
      const completed = { ...tracked, response: { ...result, tookMs: 0 } };
      pageRequests.set(pageRequests.get().map((each) => (each === tracked ? completed : each)));
    });
    return this;
  }

  markOf(nodeId: number): string {
    for (const observation of this.sim.observations.splice(0).filter(this.isReported))
      this.#recording.append(observation);
    const { mark, isMarkMuted } = outcomesOf(this.#recording.view(), this.#recording)[nodeId - 1]!;
    return `${mark?.wordings[0]}${isMarkMuted === true ? " (muted)" : ""}`;
  }

  /** Steps through the next 200 ms, and returns a node's successive marks of a read. */
  follow(nodeId: number): readonly string[] {
    const { cluster } = this.sim;
    const marks: string[] = [];
    for (const untilUs = cluster.nowUs + 200_000; cluster.nowUs < untilUs; cluster.next())
      marks.push(this.markOf(nodeId));
    return marks.filter((mark, at) => mark.startsWith("read") && mark !== marks[at - 1]);
  }
}

const MINORITY: ClusterAction = {
  kind: "partition",
  groups: [
    [1, 2],
    [3, 4, 5],
  ],
};

test("the leader counts the confirmations of each get separately, and then says what it read", () => {
  const page = new Page(5);
  for (const _get of [1, 2]) {
    expect(page.send().follow(1).slice(-3)).toEqual([
      "read confirmed by 1 node, needs 3",
      "read confirmed by 2 nodes, needs 3",
      "read pear",
    ]);
  }
  expect(page.run(1).markOf(1)).toBe("read pear (muted)");
  expect([2, 3, 4, 5].map((nodeId) => page.markOf(nodeId)).toSorted()).toEqual([
    "applied pear (muted)",
    "applied pear (muted)",
    "confirmed the read (muted)",
    "confirmed the read (muted)",
  ]);
});

test("while a get waits, only the nodes that have confirmed it are marked", () => {
  const page = new Page(5).act(MINORITY).send().run(0.1);
  expect(page.markOf(2)).toBe("confirmed the read");
  expect(page.markOf(3)).toBe("no heartbeat from 1");
});

test("a response to an earlier get's round does not count", () => {
  const page = new Page(5).act(MINORITY);
  expect(page.send().run(0.1).markOf(1)).toBe("read confirmed by 2 nodes, needs 3");
  // The next round cannot begin, so node 2 keeps responding to the first.
  expect(page.send().run(0.1).markOf(1)).toBe("read confirmed by 1 node, needs 3");
});

test("a follower's get waits for the leader's round, which three voters do not need", () => {
  const page = new Page(5);
  expect(page.send({ nodeId: 2 }).follow(2)).toEqual(["read waits for a majority", "read pear"]);
  expect(page.send({ nodeId: 2 }).follow(1)).toContain("read confirmed by 2 nodes, needs 3");
  expect(new Page(3).send({ nodeId: 2 }).follow(1)).toEqual(["read confirmed by 2 nodes"]);
});

test("there is no tally if some of the leader's messages were not reported", () => {
  const page = new Page(5).act(MINORITY);
  page.isReported = ({ body }) => body.kind !== "message-sent" || body.id.sequence % 2 === 0;
  expect(page.send().run(0.1).markOf(1)).toBe("read waits for a majority");
});

test("a lease read names the lease, and has no tally", () => {
  const page = new Page(5, true);
  expect(page.send().run(0.1).markOf(1)).toBe("read pear, used its lease");
  expect(page.send({ nodeId: 2 }).follow(1)).toEqual([]);
  expect(page.markOf(2)).toBe("read pear, used the leader's lease");
});

test("a stale node says that it asked nobody, although it campaigns in vain", () => {
  const page = new Page(3).act({ kind: "partition", groups: [[3], [1, 2]] });
  page.send({ operation: "put", value: "plum" }).run(2);
  expect(page.markOf(3)).toBe("1 PreVote, needs 2");
  page.send({ nodeId: 3, serializable: true });
  expect(page.run(0.1).markOf(3)).toBe("read pear, asked nobody");
  expect(page.run(2).markOf(3)).toBe("read pear, asked nobody (muted)");
  expect(page.send({ key: "nut" }).run(0.1).markOf(1)).toBe("found no key");
});

test("a pending write outranks an earlier read, but not a later one", () => {
  const page = new Page(5).act(MINORITY).send().run(0.02);
  expect(page.send({ operation: "put", value: "plum" }).run(0.02).markOf(1)).toMatch(
    /^plum in log/,
  );
  expect(page.send().run(0.05).markOf(1)).toMatch(/^read confirmed by/);
});

test("a running election outranks a read", () => {
  const page = new Page(3).act({ kind: "timing", timing: { ...DEFAULT_TIMING, preVote: false } });
  page.act({ kind: "crash", nodeId: 1 }).send({ nodeId: 2 }).run(0.05);
  expect(page.markOf(2)).toBe("read waits for a majority");
  expect(page.act({ kind: "campaign", nodeId: 2 }).run(0.01).markOf(2)).toBe("1 vote, needs 2");
});

test("a later write or fault ends the mark of a read", () => {
  const page = new Page(3).send().run(0.1);
  page.sim.ask({ ...PUT_REQUEST, key: "fruit", value: "plum" });
  expect(page.markOf(1)).toMatch(/^plum committed/);
  expect(page.send({ nodeId: 2 }).run(0.1).markOf(2)).toBe("read plum");
  expect(page.act({ kind: "crash", nodeId: 1 }).run(0.2).markOf(2)).toBe("no heartbeat from 1");
});

test("a get of another client, or in a lesson, has no mark", () => {
  const page = new Page(3);
  page.sim.ask({ ...PUT_REQUEST, operation: "get", key: "fruit", nodeId: 1 });
  expect(page.markOf(1)).toMatch(/^pear committed/);
  directionStore.change({ view: {} as StageView });
  expect(page.send().follow(1)).toEqual([]);
});
