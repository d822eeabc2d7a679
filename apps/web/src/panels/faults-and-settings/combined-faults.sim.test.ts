/** Tests on a simulated cluster that setting or undoing one fault leaves every other fault alone. */
import { DEFAULT_TIMING, NO_DISK_FAULT, cutBetween, type ClusterAction } from "@raftarium/faults";
import { leaderOf, linkKey, nodeById, type ClusterView } from "@raftarium/observer";
import { ObservedCluster } from "@raftarium/sim-cluster/testing";
import { randomLcg } from "d3";
import { expect, test } from "vitest";
import { reconnectAction, resetActions } from "../../commands/reset-faults.ts";
import { isolation } from "../../stage/node-actions.ts";
import { nextAutopilotAction } from "./autopilot.ts";
import { partitionInto, setOnAllLinks, uniformSetting, type LinkSetting } from "./shapes.ts";

interface Fault {
  /** Faults of one group are alternatives, which cannot coexist. */
  readonly group: string;
  readonly action: (isOn: boolean, view: ClusterView) => ClusterAction;
  readonly isActive: (view: ClusterView) => boolean;
}

const nodeId = 1;
const nodeOf = (view: ClusterView) => nodeById(view, nodeId)!;

const linkFault = (setting: LinkSetting, value: number): Fault => ({
  group: setting,
  action: (isOn, view) => setOnAllLinks(view, setting, isOn ? value : 0),
  isActive: (view) => uniformSetting(view, setting) === value,
});

const cutFault = (cut: (view: ClusterView) => ClusterAction, undo = reconnectAction): Fault => ({
  group: "cut",
  action: (isOn, view) => (isOn ? cut(view) : undo(view)),
  isActive: ({ links }) => links.get(linkKey(nodeId, 2))?.cut === true,
});

const FAULTS = {
  delay: linkFault("delayMs", 20),
  jitter: linkFault("jitterMs", 5),
  loss: linkFault("dropRate", 0.05),
  duplicates: linkFault("duplicateRate", 0.2),
  isolation: cutFault((view) => isolation(view, nodeId, [2, 3])),
  "a dragged cut": cutFault((view) => ({ kind: "links", links: cutBetween(view, nodeId, 2) })),
  "a split into halves": cutFault(
    (view) => partitionInto("halves", view),
    () => ({ kind: "partition", groups: [[1, 2, 3]] }),
  ),
  "a crash": {
    group: "process",
    action: (isOn) => ({ kind: isOn ? "crash" : "restart", nodeId }),
    isActive: (view) => nodeOf(view).health === "crashed",
  },
  "a pause": {
    group: "process",
    action: (isOn) => ({ kind: isOn ? "pause" : "resume", nodeId }),
    isActive: (view) => nodeOf(view).health === "paused",
  },
  "a slow disk": {
    group: "disk",
    action: (isOn) => ({
      kind: "disk",
      nodeId,
      disk: { ...NO_DISK_FAULT, delayMs: isOn ? 20 : 0 },
    }),
    isActive: (view) => nodeOf(view).disk.delayMs === 20,
  },
  "a full disk": {
    group: "disk",
    action: (full) => ({ kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, full } }),
    isActive: (view) => nodeOf(view).disk.full,
  },
  "a fast clock": {
    group: "clock",
    action: (isOn) => ({ kind: "clock", nodeId, clock: { rate: isOn ? 2 : 1 } }),
    isActive: (view) => nodeOf(view).clockRate === 2,
  },
  "a short heartbeat interval": {
    group: "timing",
    action: (isOn) => ({
      kind: "timing",
      timing: { ...DEFAULT_TIMING, ...(isOn && { heartbeatMs: 20 }) },
    }),
    isActive: ({ timing }) => timing?.heartbeatMs === 20,
  },
  load: {
    group: "load",
    action: (isOn) => ({ kind: "load", requestsPerSecond: isOn ? 10 : 0 }),
    isActive: ({ load }) => load?.requestsPerSecond === 10,
  },
  "a cut-off client": {
    group: "client",
    action: (isOn) => ({ kind: "client-fault", clientId: "ann", fault: isOn ? "cut" : "restore" }),
    isActive: ({ clients }) => clients?.[0]?.fault === "cut",
  },
} satisfies Record<string, Fault>;

function set(sim: ObservedCluster, fault: Fault, isOn: boolean): void {
  expect(sim.act(fault.action(isOn, sim.view))).toEqual({ ok: true, message: "" });
  expect(fault.isActive(sim.run(0.2).view)).toBe(isOn);
}

function clusterWith(fault: Fault): ObservedCluster {
  const sim = new ObservedCluster(1, 3).run(1);
  sim.act({ kind: "client", client: { name: "ann", does: "watch", key: "k", nodeId: 2 } });
  set(sim.run(0.1), fault, true);
  return sim;
}

test.each<[string, Fault]>(Object.entries(FAULTS))(
  "%s outlasts each other fault, whichever is set first",
  (_name, kept) => {
    const sim = clusterWith(kept);
    for (const [name, other] of Object.entries<Fault>(FAULTS)) {
      if (other.group === kept.group) continue;
      set(sim, other, true);
      set(sim, other, false);
      expect(kept.isActive(sim.view), `set before ${name}`).toBe(true);
      set(sim, kept, false);
      set(sim, other, true);
      set(sim, kept, true);
      set(sim, other, false);
      expect(kept.isActive(sim.view), `set after ${name}`).toBe(true);
    }
  },
);

test("undoing the faults of all links keeps a client's fault", () => {
  const sim = clusterWith(FAULTS["a cut-off client"]);
  set(sim, FAULTS.delay, true);
  for (const action of resetActions("network", sim.view)) sim.act(action);
  expect(sim.view.links.size).toBe(0);
  expect(FAULTS["a cut-off client"].isActive(sim.view)).toBe(true);
});

test("the autopilot's cuts and repairs keep a delay", () => {
  const sim = clusterWith(FAULTS.delay);
  const rng = randomLcg(42);
  const kinds: string[] = [];
  for (let count = 0; count < 40; count += 1) {
    const action = nextAutopilotAction(sim.run(0.5).view, rng);
    if (action === null) continue;
    kinds.push(action.kind);
    sim.act(action);
    expect(FAULTS.delay.isActive(sim.view), action.kind).toBe(true);
  }
  expect(kinds).toEqual(expect.arrayContaining(["partition", "links"]));
});

test("added and wiped nodes get the delay of all links, and a wiped learner stays a learner", () => {
  const sim = clusterWith(FAULTS.delay);
  sim.act({ kind: "add-node" });
  expect(FAULTS.delay.isActive(sim.view)).toBe(true);
  sim.act({ kind: "set-voters", nodeIds: [1, 2, 3] });
  sim.run(1).act({ kind: "wipe", nodeId: 4 });
  expect(leaderOf(sim.run(2).view)?.configuration).toMatchObject({
    voters: [1, 2, 3],
    learners: [5],
  });
  expect(FAULTS.delay.isActive(sim.view)).toBe(true);
});
