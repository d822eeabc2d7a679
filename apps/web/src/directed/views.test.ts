/** Tests what the stage shows during lessons, on the simulator. */
import { LESSONS, stepViewOf } from "@raftarium/lessons";
import { Student } from "@raftarium/lessons/testing";
import { motionOf, stageOf, voterGroupsOf } from "@raftarium/scene";
import { expect, test } from "vitest";

function afterSteps(name: string, count: number): Student {
  const student = new Student(LESSONS.find((lesson) => lesson.name === name)!);
  for (let at = 0; at < count; at += 1) {
    student.next();
    student.doItForMe();
  }
  return student;
}

function notesOf({ progress, view }: Student): readonly string[] {
  return stepViewOf(progress)
    .marksOf(view)
    .flatMap((mark) => (mark.kind === "node" ? `${mark.nodeId} ${mark.text}` : []));
}

test("Figure 7 shows each follower's decision only after the follower has made it", () => {
  const student = afterSteps("log-matching", 1);
  student.next();
  expect(notesOf(student)).toEqual([]);
  student.doItForMe();
  expect(notesOf(student).join()).toBe(
    "2 rejects,3 rejects,4 accepts,5 accepts,6 rejects,7 rejects",
  );
});

test("a step's evidence disappears when its node changes", () => {
  const student = afterSteps("why-consensus", 1);
  expect(notesOf(student)).toEqual(["1 the only copy is offline"]);
  student.act({ kind: "restart", nodeId: 1 });
  student.wait(5);
  expect(notesOf(student)).toEqual(["1 fruit = pear"]);
});

test("during a split membership change, each voter set says whose view it is", () => {
  expect(
    voterGroupsOf(afterSteps("new-members", 1).view).map(({ text, detail }) => `${text} ${detail}`),
  ).toEqual([
    "Old voters 1, 2, 5: majority 2 of 3 in the view of all nodes",
    "New voters 1, 2, 3, 4, 5: majority 3 of 5 in the view of nodes 2, 3 and 4",
  ]);
});

test("frozen messages start near their sender, and never cover each other", () => {
  const student = afterSteps("a-write", 1);
  const drawn = () => {
    const { view } = student;
    const stage = stageOf(view, { width: 700, height: 400 });
    const { messages } = motionOf(view, view.timeUs, stage, { expectedFlightUs: 1, marksMax: 99 });
    return { at: stage.layout.positions, held: messages.filter(({ flight }) => flight.held) };
  };
  const distance = (a: { x: number; y: number }, b: typeof a) => Math.hypot(a.x - b.x, a.y - b.y);
  const { at, held: sent } = drawn();
  for (const mark of sent) {
    const { source, target, id: messageId } = mark.flight;
    expect(distance(mark, at.get(source)!)).toBeLessThan(distance(mark, at.get(target)!));
    for (let count = 0; count < 9; count += 1)
      student.act({ kind: "step", step: { what: "copy", messageId } });
  }
  const { held } = drawn();
  expect(held).toHaveLength(40);
  expect(
    Math.min(...held.flatMap((a, index) => held.slice(0, index).map((b) => distance(a, b)))),
  ).toBeGreaterThan(20);
});
