/** Tests which run is open while a program is still printing. */
import { expect, onTestFinished, test, vi } from "vitest";
import { createTimeline } from "../state/timeline.ts";
import { OutputController } from "./output-controller.ts";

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
      { name: "", addresses: ["/output"], names: {}, parts: [open] },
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
