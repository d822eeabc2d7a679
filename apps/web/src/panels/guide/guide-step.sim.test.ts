/** Tests the guide on simulated clusters, with users who follow it, lag behind it or ignore it. */
import { EXTRA_DELAY_MS, type ClusterAction } from "@raftarium/faults";
import { Story, reportedAccountOf, requestLineOf, spansToText } from "@raftarium/narration";
import {
  AvailabilityHistory,
  AvailabilityRecorder,
  EMPTY_VIEW,
  createFold,
  isDueForResend,
  proposalsOf,
  type BatchCommandView,
  type ClusterView,
  type RequestView,
} from "@raftarium/observer";
import { ObservedCluster, PUT_REQUEST, createRng } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { splitWithLeaderInMinority } from "../../commands/partition.ts";
import { resetAllActions } from "../../commands/reset-faults.ts";
import { guideStepOf, type GuideStep } from "./guide-step.ts";

const BUTTONS = ["Put", "Get", "Crash the leader", "Partition", "Heal all"];

/** A page with the buttons that the guide names. Its puts write v1, v2 and so on. */
class Page {
  readonly sim: ObservedCluster;
  readonly #history = new AvailabilityHistory();
  readonly #recorder = new AvailabilityRecorder(EMPTY_VIEW, (event) => this.#history.take(event));
  readonly #story = new Story();
  readonly #fold = createFold();
  #isFrozen = false;
  /** The value that the user has typed, if any. */
  value: string | undefined;
  #putCount = 0;
  #getCount = 0;

  constructor({ seed = 1, nodeCount = 5 } = {}) {
    this.sim = new ObservedCluster(seed, nodeCount, {}, { extraDelayMs: EXTRA_DELAY_MS }).run(2);
  }

  step(change = (view: ClusterView) => view): GuideStep {
    for (const observation of this.sim.observations.splice(0)) {
      this.#story.take(observation, () => this.#fold.glance());
      this.#fold.apply(observation);
      this.#recorder.take(observation, () => this.#fold.glance());
    }
    const view = change({ ...this.sim.view, frozen: this.#isFrozen });
    const requests = [...view.requests.values()].map((each) =>
      requestLineOf(view, reportedAccountOf(each)),
    );
    return guideStepOf({
      view,
      requests,
      events: this.#story.linesAt(view),
      availability: this.#history,
    });
  }

  get text(): string {
    return spansToText(this.step().text);
  }

  /** Lets cluster time pass. Like the page, it cancels a write instead of sending it again. */
  wait(seconds: number): this {
    for (let passed = 0; passed < seconds && !this.#isFrozen; passed += 0.01) {
      for (const { requestId } of [...this.sim.run(0.01).view.requests.values()].filter(
        isDueForResend,
      ))
        this.#act({ kind: "cancel-request", requestId });
    }
    return this;
  }

  /** Presses a button, and returns false if it is disabled. */
  press(name: string): boolean {
    const { view, leaderId, cluster } = this.sim;
    if (name === "Put") {
      const value = `v${(this.#putCount += 1)}`;
      cluster.ask(
        { ...PUT_REQUEST, value: this.value ?? value, requestId: `page-${value}` },
        () => {},
      );
    } else if (name === "Get") {
      cluster.ask(
        { ...PUT_REQUEST, operation: "get", requestId: `page-${(this.#getCount += 1)}` },
        () => {},
      );
    } else if (name === "Crash the leader") {
      if (leaderId === 0) return false;
      this.#act({ kind: "crash", nodeId: leaderId });
    } else if (name === "Partition") {
      this.#act({ kind: "partition", groups: splitWithLeaderInMinority(view) });
    } else if (name === "Heal all") {
      if (resetAllActions(view).length === 0) return false;
      for (const action of resetAllActions(view)) this.#act(action);
    } else if (name === "Add node") {
      this.sim.act({ kind: "add-node" });
    } else {
      this.#isFrozen = name === "Freeze";
    }
    this.sim.run(0.001);
    return true;
  }

  /** Presses the button that each step names, after a reaction time. Returns the steps' texts. */
  follow(reactionSeconds: number): string[] {
    const texts = [this.text];
    for (let turn = 0; turn < 300 && this.step().isLast !== true; turn += 1) {
      const name = this.step().button;
      if (name !== undefined) expect(this.press(name), `${name} in "${texts.at(-1)}"`).toBe(true);
      this.wait(reactionSeconds);
      if (this.text !== texts.at(-1)) texts.push(this.text);
    }
    expect(this.step().isLast, texts.join("\n")).toBe(true);
    return texts;
  }

  #act(action: ClusterAction): void {
    this.sim.cluster.act(action, () => {});
  }
}

const matching = (patterns: readonly RegExp[]): unknown[] =>
  patterns.map((each) => expect.stringMatching(each));

test("a user sees one write survive a crash, and another get lost in a partition", () => {
  expect(new Page().follow(0.05)).toEqual(
    matching([
      /^These servers, or nodes, use Raft to keep the same data.* Press Put/,
      /^The leader can commit fruit = v1 once a majority has stored it/,
      /^The leader copied fruit = v1 to a majority, at least 3 of 5, so it is committed: Raft promises.* Press Crash the leader/,
      /^There is no leader.* Watch the rings/,
      /Did fruit = v1 survive\? Press Get/,
      /Did fruit = v1 survive\? Watch the read/,
      /^fruit = v1 survived.* press Freeze/,
      /^fruit = v1 survived.* Press Partition/,
      /still leads, but reaches no majority\. Press Put/,
      /accepted fruit = v2, but cannot commit it.* Press Unfreeze/,
      /accepted fruit = v2, but cannot commit it.* Watch/,
      /never got fruit = v2\. Press Heal all/,
      /never got fruit = v2\. Watch node \d's log/,
      /^fruit = v1 was committed.* fruit = v2 is lost.* nobody was told that it had succeeded\.$/,
    ]),
  );
});

/** Returns a page whose first write has been read after a crash of the leader. */
function afterFailover(seed = 1): Page {
  const page = new Page({ seed });
  for (const name of ["Put", "Crash the leader", "Get"]) {
    page.press(name);
    page.wait(2);
  }
  return page;
}

test.each([1, 2, 3])(
  "the overlap has the write's majority and the new leader's, and the text names their common nodes (seed %i)",
  (seed) => {
    const page = afterFailover(seed);
    const { storedBy, electedBy, leaderId } = page.step().overlap!;
    const { nodes } = page.sim.view;
    expect([storedBy.length, electedBy.length, leaderId]).toEqual([3, 3, page.sim.leaderId]);
    expect(storedBy).toContain(nodes.find(({ health }) => health === "crashed")!.nodeId);
    for (const nodeId of electedBy) expect(page.sim.node(nodeId).votedFor).toBe(leaderId);
    const named = /Nodes? (.*) (?:is|are) in both/.exec(page.text)![1]!.match(/\d/g)!;
    expect(named.map(Number)).toEqual(storedBy.filter((nodeId) => electedBy.includes(nodeId)));
  },
);

/** Changes each of the view's requests. */
const withRequests =
  (change: (request: RequestView) => RequestView) =>
  (view: ClusterView): ClusterView => ({
    ...view,
    requests: new Map([...view.requests].map(([id, request]) => [id, change(request)])),
  });

test("the guide names and outlines no nodes if the write's majority was not reported", () => {
  const step = afterFailover().step(
    withRequests((request) => ({
      ...request,
      proposals: proposalsOf(request).map(({ commit: _, ...proposal }) => proposal),
    })),
  );
  expect(step.overlap).toBeUndefined();
  expect(spansToText(step.text)).toMatch(/^fruit = v1 survived\D*$/);
});

test("a value that is put twice is told apart by its entry, and a later put does not change the end", () => {
  const page = new Page();
  page.value = "pear";
  const end = page.follow(0.1).at(-1);
  expect(end).toMatch(/^fruit = pear \(entry 3\) was committed.* pear \(entry 5\) is lost/);
  page.press("Put");
  expect(page.wait(1).text).toBe(end);
});

test("a rejected command is said to have failed, and is not the one that survives", () => {
  const page = new Page();
  const rejecting = (rejectedId: string): string => {
    const command = { error: "RangeError" } as BatchCommandView;
    const reject = withRequests((request) =>
      request.requestId === rejectedId
        ? { ...request, proposals: proposalsOf(request).map((each) => ({ ...each, command })) }
        : request,
    );
    return spansToText(page.wait(2).step(reject).text);
  };
  page.press("Put");
  expect(rejecting("page-v1")).toMatch(/^fruit = v1 failed, so it changed nothing/);
  for (const name of ["Put", "Crash the leader", "Get"]) page.wait(2).press(name);
  expect(rejecting("page-v2")).toMatch(/^The last write failed\. fruit = v1 survived/);
});

test("a slow reader's put is said to have reached the new leader, and the next try freezes time", () => {
  const page = new Page();
  for (const name of ["Put", "Partition", "Put"]) {
    page.press(name);
    page.wait(2);
  }
  const texts = page.follow(2);
  expect([texts[0], texts[1], texts.at(-1)]).toEqual(
    matching([
      /^fruit = v2 reached the new leader, .* Press Heal all to try again/,
      /press Freeze/,
      /^fruit = v2 was committed.* fruit = v3 is lost/,
    ]),
  );
});

test("a user who crashes the leader before any write still sees one survive", () => {
  const page = new Page();
  page.press("Crash the leader");
  expect(page.follow(2)).toContainEqual(expect.stringMatching(/^fruit = v1 survived/));
});

test("a write that is healed before the election is said to be committed", () => {
  const page = new Page();
  for (const name of ["Put", "Partition", "Put", "Heal all"]) {
    page.press(name);
    page.wait(0.1);
  }
  expect(page.wait(1).text).toMatch(
    /fruit = v2 to a majority.* so it is committed.* To see a write get lost/,
  );
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
  "after random clicks, the guide names only enabled buttons, and the logs confirm its end (seed %i)",
  (seed) => {
    const [page, rng] = [new Page({ seed, nodeCount: 1 + (seed % 6) }), createRng(seed)];
    for (let click = 0; click < 6; click += 1) {
      page.press(BUTTONS[rng.integer(0, BUTTONS.length - 1)]!);
      page.wait(rng.integer(0, 8) / 10);
    }
    const [lost, kept] = page
      .follow(seed % 2 === 0 ? 0.1 : 1)
      .at(-1)!
      .match(/v\d+/g)!
      .toReversed();
    page.press("Heal all");
    const { sim } = page.wait(3);
    const values = sim
      .node(sim.leaderId)
      .entries.map(({ description }) => description.split("=")[1]);
    expect(values).not.toContain(lost);
    if (kept !== undefined) expect(values).toContain(kept);
  },
);

test("attached nodes get no invitation to a fault", () => {
  const page = new Page();
  page.press("Put");
  const step = page.wait(1).step((view) => ({
    ...view,
    nodes: view.nodes.map((node) => ({ ...node, clockErrorUs: 0 })),
  }));
  expect([spansToText(step.text), step.isLast]).toEqual([
    expect.stringMatching(/promises to keep it\.$/),
    true,
  ]);
});

test("a custom state machine gets a command instead of a put, and no get", () => {
  const page = new Page();
  const textOf = (): string => {
    const stateMachine = { name: "counter", usesJson: false };
    const { text } = page.step((view) => ({
      ...view,
      nodes: view.nodes.map((node) => ({ ...node, stateMachine })),
    }));
    return spansToText(text);
  };
  expect(textOf()).toMatch(/Type a command, and press Propose\.$/);
  for (const name of ["Put", "Crash the leader"]) {
    page.press(name);
    page.wait(2);
  }
  expect(textOf()).toMatch(/survived.* press Freeze/);
  page.press("Partition");
  expect(textOf()).toContain("Press Propose now");
});
