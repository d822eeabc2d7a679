/** Tests the explanations and fixes that a lesson offers when a step cannot complete. */
import { CUT, NO_LINK_FAULT } from "@raftarium/faults";
import { EDITED, leaderOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { autoplayStep } from "./autoplay.ts";
import { LESSONS } from "./lessons/index.ts";
import { timeoutObstacle } from "./obstacles.ts";
import { checklistOf } from "./progress.ts";
import { setUpWhileFrozen } from "./setup.ts";
import { Student } from "./testing/student.ts";

/** With their own seeds, the lessons start with node 2 as the leader and node 3 as `a`. */
function start(name: string, stepsDone = 0): Student {
  const student = new Student(LESSONS.find((lesson) => lesson.name === name)!);
  for (let step = 0; step < stepsDone; step += 1) {
    student.doItForMe();
    student.next();
  }
  return student;
}

function put(student: Student, key: string, value: string, nodeId: number | null): void {
  const options = { serializable: false, once: false, requestId: "", timeoutMs: 5000 };
  student.act({ kind: "request", request: { operation: "put", key, value, nodeId, ...options } });
}

const checksOf = ({ progress }: Student) => checklistOf(progress).map(({ isDone }) => isDone);

test.each([
  [
    "Color",
    "red",
    3,
    "You used the key Color, but this step needs color. Correct it and send it again.",
  ],
  [
    "color",
    "red ",
    3,
    "You used the value red␣, but this step needs red. Correct it and send it again.",
  ],
  [
    "{leader}`",
    "red",
    3,
    "You used the key {leader}', but this step needs color. Correct it and send it again.",
  ],
  ["color", "red", 1, "Your put went to node 1. Set Endpoint to node 3 and send it again."],
])("a put of '%s' = '%s' at node %i is explained until it is corrected", (key, value, at, text) => {
  const student = start("a-leader");
  put(student, key, value, at);
  student.wait(1);
  expect(student.obstacle).toBe(text);
  put(student, "color", "red", 3);
  expect(student.obstacle).toBe("");
  student.wait(1);
  expect(student.isDone).toBe(true);
});

test("a put that completed before the crash that should precede it does not count", () => {
  const student = start("how-many");
  put(student, "fruit", "pear", null);
  student.wait(1);
  student.act({ kind: "crash", nodeId: 3 });
  expect(student.obstacle).toContain("Your put came too early.");
  expect(checksOf(student)).toEqual([true, false]);
});

test("a task is unchecked again when the user undoes it", () => {
  const student = start("how-many");
  student.act({ kind: "crash", nodeId: 3 });
  expect(student.progress.attempt.control?.kind).toBe("request");
  student.act({ kind: "restart", nodeId: 3 });
  expect(checksOf(student)).toEqual([false, false]);
  expect(student.progress.attempt.control).toEqual({ kind: "menu", nodeId: 3, item: "Crash" });
});

test("crashing the wrong node is explained, with a fix", () => {
  const student = start("how-many");
  student.act({ kind: "crash", nodeId: 1 });
  expect(student.progress.attempt.obstacle).toEqual({
    text: "Node 1 is crashed, but this step needs it running.",
    wayOut: { label: "Restart node 1", actions: [{ kind: "restart", nodeId: 1 }] },
  });
});

test("a lesson names a link that was cut by mistake, and 'Do it for me' reconnects it without a rewind", () => {
  const student = start("figure-8");
  student.act({ kind: "link", link: { ...CUT, source: 3, target: 2 } });
  expect(student.obstacle).toBe("This step needs the link 2–3 connected.");
  student.doItForMe();
  expect([student.isDone, student.restarts]).toEqual([true, 0]);
});

test("'Do it for me' restarts a step if time has run past the moment that the step needs", () => {
  const student = start("no-answer", 1);
  student.perform({ kind: "thaw" });
  student.wait(1);
  expect(student.obstacle).toContain("the client has already received its response");
  student.doItForMe();
  expect([student.isDone, student.restarts]).toEqual([true, 1]);
});

test("a lesson reports a step as overdue if it stays incomplete for an unknown reason", () => {
  const student = start("a-leader");
  student.act({ kind: "link", link: { ...NO_LINK_FAULT, source: 2, target: 1, dropRate: 1 } });
  put(student, "color", "red", 3);
  student.wait(10);
  expect(student.obstacle).toBe("");
  student.wait(15);
  expect(student.obstacle).toBe(
    "This step should have completed by now. Probably a link is slow or lossy.",
  );
});

test("a step is not overdue because a busy host has held up the simulation", () => {
  const student = start("a-lock-that-expired");
  student.perform({ kind: "thaw" });
  student.wait(0.2);
  student.stall(20);
  student.wait(0.2);
  expect([student.isDone, student.obstacle]).toEqual([false, ""]);
});

test("the lock lesson runs in real time, and its final step keeps the speed that the user chose", () => {
  const student = start("a-lock-that-expired", 2);
  expect(student.view.speed).toBe(1);
  student.perform({ kind: "speed", speed: 0.5 });
  student.doItForMe();
  student.next();
  expect(student.view).toMatchObject({ speed: 0.5, frozen: true });
});

test("the snapshot lesson stops while InstallSnapshot is in flight", () => {
  const student = start("a-snapshot", 2);
  const inFlight = [...student.view.messages.values()].filter(({ end }) => end === null);
  expect(inFlight.map(({ message }) => message.kind)).toContain("snapshot");
  expect(student.view.frozen).toBe(true);
});

test("a step that stalls on edited nodes names the edit instead of advising a restart", () => {
  const { progress, view } = start("a-leader");
  const edited = { ...view, nodes: view.nodes.map((node) => ({ ...node, bug: EDITED })) };
  expect(timeoutObstacle(edited).text).toContain("Probably your edit");
  expect(() => [...autoplayStep(() => ({ progress, view: edited }))]).toThrow("Your edit");
  expect(() => [...autoplayStep(() => ({ progress, view }))]).toThrow("Restart the lesson");
});

test("the setup of a lesson gives up if no leader is elected", () => {
  const { progress, view } = start("a-leader");
  const leaderless = { ...view, nodes: view.nodes.filter(({ role }) => role !== "leader") };
  const moves = setUpWhileFrozen(progress.lesson, leaderless);
  let move = moves.next();
  for (let left = 10_000; left > 0 && move.done !== true; left -= 1) move = moves.next(leaderless);
  expect(move).toEqual({ done: true, value: null });
});

test("a warning that needs a rewind stays when a later item makes its condition true again", () => {
  const student = start("no-answer", 5);
  student.perform({ kind: "thaw" });
  student.wait(2);
  student.act({ kind: "crash", nodeId: leaderOf(student.view)!.nodeId });
  student.wait(10);
  expect(student.obstacle).toContain("the client has already received its response");
});

test("the third rewind for the same obstacle returns to the previous step", () => {
  const student = start("no-answer", 1);
  const steps = [1, 2, 3].map(() => {
    student.perform({ kind: "thaw" });
    student.wait(1);
    student.perform({ kind: "restart" });
    return student.progress.at;
  });
  expect(steps).toEqual([1, 1, 0]);
});

test("the put at a minority stays checked when its node refuses it", () => {
  const student = start("two-sides", 1);
  student.wait(5);
  put(student, "drink", "tea", 3);
  student.wait(30);
  expect([...student.view.requests.values()].map(({ outcome }) => outcome)).toEqual(["failed"]);
  expect([checksOf(student)[0], student.obstacle]).toEqual([true, ""]);
});

test("a completed step does not check a Freeze that the user left out, and omits its Unfreeze", () => {
  const student = start("a-leader", 2);
  student.act({ kind: "crash", nodeId: 2 });
  put(student, "color", "black", 3);
  student.wait(10);
  expect([student.isDone, ...checksOf(student)]).toEqual([true, false, true, true, true]);
});

test("a put with Retry left on from an earlier step is explained by that option", () => {
  const student = start("no-answer", 6);
  const form = { operation: "put", key: "fruit", value: "pear", nodeId: 2 } as const;
  const options = { serializable: false, once: true, requestId: "", timeoutMs: 5000 };
  student.act({ kind: "request", request: { ...form, ...options } });
  expect(student.obstacle).toContain("Your put opened a session, because Retry is on.");
});

test.each([
  ["lets the first request succeed", [0], true],
  ["asks again", [0, 1], false],
])("the membership lesson's result fits a student who %s", (_, taskIndexes, isFirstRequest) => {
  const student = start("new-members", 2);
  const { names, lesson } = student.progress;
  for (const index of taskIndexes)
    for (const move of lesson.steps[2]!.tasks[index]!.moves!({ view: student.view, names }))
      student.perform(move);
  for (let second = 0; second < 30 && !student.isDone; second += 1) student.wait(1);
  expect(student.result).toContain("append C-new");
  expect(student.result.startsWith("Your first request")).toBe(isFirstRequest);
});

test("a crash with heartbeats in flight says that they will reset the timers", () => {
  const resultAfter = (stepCount: number): string => {
    const student = start("a-crashed-leader");
    for (let step = 0; step < stepCount; step += 1) student.perform({ kind: "time" });
    student.doItForMe();
    return student.result;
  };
  expect(resultAfter(0)).not.toContain("in flight");
  expect(resultAfter(5)).toContain("in flight");
});

test("Reconnect is offered for a wrongly isolated node only while its return would not depose the leader", () => {
  const student = start("ask-first");
  student.act({ kind: "partition", groups: [[5], [1, 2, 3, 4]] });
  student.wait(0.1);
  expect(student.progress.attempt.obstacle?.wayOut).toMatchObject({ label: "Reconnect" });
  student.wait(5);
  expect(student.progress.attempt.obstacle?.wayOut).toBe("restart");
  expect(student.obstacle).toContain("Node 5 has begun a later term");
});
