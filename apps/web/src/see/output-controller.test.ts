/** Tests which run, finding and cluster state the controller shows. */
import { expect, onTestFinished, test, vi } from "vitest";
import { createTimeline } from "../state/timeline.ts";
import { OutputController, type InitialSelection } from "./output-controller.ts";

function outputOf(name: string, result: string): Uint8Array {
  const events = `{"raft":"start","node":0,"peers":3}\n{"raft":"state","node":0,"role":"follower","term":0}`;
  return new TextEncoder().encode(`=== RUN   ${name}\n${events}\n--- ${result}: ${name} (1s)\n`);
}

test.each([
  { isChosen: false, runId: 2 },
  { isChosen: true, runId: 1 },
])(
  "a test that fails is opened unless the user has chosen one: %j",
  async ({ isChosen, runId }) => {
    vi.useFakeTimers();
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    let unread = readable;
    const open = async () => {
      const [copy, rest] = unread.tee();
      unread = rest;
      return copy;
    };
    const controller = new OutputController(
      { name: "", addresses: ["/output"], partNames: [], names: {}, parts: [open] },
      { runId: null, atSeconds: null },
      createTimeline(),
    );
    onTestFinished(() => {
      controller.end();
      vi.useRealTimers();
    });
    const writer = writable.getWriter();
    await vi.advanceTimersByTimeAsync(2000);
    void writer.write(outputOf("TestFirst", "PASS"));
    await vi.advanceTimersByTimeAsync(10);
    expect(controller.state.get().runId).toBe(1);
    if (isChosen) controller.choose(1);
    // The failure follows at once, and then the program prints nothing more.
    void writer.write(outputOf("TestSecond", "FAIL"));
    await vi.advanceTimersByTimeAsync(1000);
    expect(controller.state.get()).toMatchObject({
      runId,
      runs: [{}, { outcome: "failed" }],
      problem: null,
    });
  },
);

/** Opens a finished run, whose events are one second apart from 0 s on. */
async function openRun(events: readonly object[], selection: Omit<InitialSelection, "runId">) {
  const lines = events.map((event, at) => `${JSON.stringify({ ...event, us: 1 + at * 1e6 })}\n`);
  const timeline = createTimeline();
  const controller = new OutputController(
    {
      name: "",
      addresses: [],
      partNames: [],
      names: {},
      parts: [async () => new Blob(lines).stream()],
    },
    { runId: 1, ...selection },
    timeline,
  );
  onTestFinished(() => controller.end());
  await expect.poll(() => controller.state.get().opened).not.toBeNull();
  return { ...controller.state.get(), view: timeline.getState().view };
}

const start = (node: number): object => ({ raft: "start", node, peers: [1, 2, 3] });
const state = (node: number, role: string, term: number): object => ({
  raft: "state",
  node,
  role,
  term,
});

test.each([
  { hasHeartbeat: true, atSeconds: 3, health: "running" },
  { hasHeartbeat: true, atSeconds: 4.5, health: "stopped" },
  { hasHeartbeat: true, atSeconds: 7, health: "running" },
  // Without heartbeats, only the next election shows that the leader was not merely idle.
  { hasHeartbeat: false, atSeconds: 4.5, health: "running" },
  { hasHeartbeat: false, atSeconds: 5, health: "stopped" },
])("a killed leader is down until it restarts: %j", async ({ hasHeartbeat, atSeconds, health }) => {
  const heartbeat = { raft: "got", node: 2, from: 1, message: { term: 1, entries: [] } };
  const events = [
    start(1),
    state(1, "leader", 1),
    hasHeartbeat ? heartbeat : start(2),
    { raft: "applied", node: 1, index: 1 },
    state(2, "follower", 1),
    state(2, "leader", 2),
    start(1),
    state(1, "follower", 1),
  ];
  const { view } = await openRun(events, { atSeconds });
  expect(view.nodes[0]).toMatchObject({ nodeId: 1, health });
});

test.each([
  [{ atSeconds: 3 }, "state-machine safety"],
  [{ atSeconds: 2 }, "election safety"],
  [{ atSeconds: 1, findingName: "state-machine safety" }, "state-machine safety"],
])("a link with %j explains the finding %s", async (selection, name) => {
  const applied = { raft: "applied", node: 1, index: 1 };
  const events = [state(1, "leader", 1), state(2, "leader", 1), applied, applied];
  expect((await openRun(events, selection)).finding?.name).toBe(name);
});

test("a run without a duration is not slowed down", async () => {
  expect((await openRun([start(1)], { atSeconds: null })).rate).toBe(1);
});
