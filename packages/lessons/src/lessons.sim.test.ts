/** Tests that every lesson runs to completion in the simulator with several seeds. */
import { describe, expect, test } from "vitest";
import type { LeasesView } from "@raftarium/observer";
import { PUT_REQUEST } from "@raftarium/sim-cluster/testing";
import { choosePrediction, predictionChoiceOf } from "./choices.ts";
import { hasLock } from "./conditions/clients.ts";
import { leader } from "./conditions/nodes.ts";
import { requestSucceeded } from "./conditions/requests.ts";
import type { Lesson } from "./lesson.ts";
import { consensusLesson } from "./lessons/consensus.ts";
import { locksLesson } from "./lessons/expired-lock.ts";
import { LESSONS } from "./lessons/index.ts";
import { logRepairLesson } from "./lessons/log-repair.ts";
import { logReplicationLesson } from "./lessons/log-replication.ts";
import { membershipLesson } from "./lessons/membership.ts";
import { sitesLesson } from "./lessons/sites.ts";
import { splitVoteLesson } from "./lessons/split-vote.ts";
import { bindingOf } from "./names.ts";
import {
  checklistOf,
  hasRunOn,
  isPastResult,
  needsFastForward,
  nextStep,
  previousStep,
  stepsOf,
  updateProgress,
} from "./progress.ts";
import { crash } from "./tasks/faults.ts";
import { put } from "./tasks/requests.ts";
import { plainText } from "./template.ts";
import { playLesson, Student } from "./testing/index.ts";
import { stepViewOf } from "./view/step-view.ts";

/**
 * The number of seeds that are divided among the lessons. `pnpm lesson --seeds 100` runs every
 * lesson with every seed.
 */
const SEEDS = 50;

function reachStep(lesson: Lesson, at: number): Student {
  const student = new Student(lesson);
  while (student.progress.at < at) {
    student.doItForMe();
    student.next();
  }
  return student;
}

describe("lessons", () => {
  test.each(LESSONS)("lesson $name completes with its own seed and with other seeds", (lesson) => {
    playLesson(lesson, lesson.seed);
    for (let seed = 1 + LESSONS.indexOf(lesson); seed <= SEEDS; seed += LESSONS.length) {
      playLesson(lesson, seed);
    }
  });

  test.each([consensusLesson, locksLesson])(
    "lesson $name completes without a restart if the user freezes time before each step",
    (lesson) => {
      const student = new Student(lesson);
      for (const at of stepsOf(lesson).keys()) {
        if (at > 0) student.next();
        student.perform({ kind: "freeze" });
        student.doItForMe();
      }
      expect(student.restarts).toBe(0);
    },
  );

  describe.each(LESSONS.filter(({ steps }) => steps.some(({ freezes }) => freezes)))(
    "lesson $name",
    (lesson) => {
      /** Returns each step's text, whether it began as complete, and its result. */
      function follow(afterFreeze: (student: Student) => void): readonly unknown[] {
        const student = new Student(lesson);
        return stepsOf(lesson).map(({ freezes }, at) => {
          if (at > 0) student.next();
          const { text, isDone } = student;
          student.doItForMe();
          const { result } = student;
          if (freezes) afterFreeze(student);
          return { text, isDone, result, restarts: student.restarts };
        });
      }

      test("Next returns to the frozen moment of a completed step only if time has run on", () => {
        const expected = follow((student) => {
          student.wait(1);
          expect(hasRunOn(nextStep(student.progress), student.view)).toBe(false);
          expect(isPastResult(student.progress, student.view)).toBe(false);
        });
        const afterUnfreeze = follow((student) => {
          student.perform({ kind: "thaw" });
          student.wait(10);
          expect(isPastResult(student.progress, student.view)).toBe(true);
        });
        expect(afterUnfreeze).toEqual(expected);
        const afterSteps = follow((student) => {
          for (let count = 0; count < 60; count += 1) student.perform({ kind: "time" });
        });
        expect(afterSteps).toEqual(expected);
      });
    },
  );

  test("in the lesson on sites, a put with the expected duration confirms the prediction", () => {
    const student = reachStep(sitesLesson, sitesLesson.steps.length);
    student.doItForMe();
    expect(predictionChoiceOf(choosePrediction(student.progress, 2))?.isRight).toBe(true);
    expect(student.result).toMatch(/Yours took \d+ ms\.$/);
  });

  test("Unfreeze fast-forwards only while a step that freezes waits for Step", () => {
    const student = new Student(logReplicationLesson);
    const answers = logReplicationLesson.steps.map(() => {
      const before = needsFastForward(student.progress);
      student.doItForMe();
      expect(needsFastForward(student.progress)).toBe(false);
      student.next();
      // A completed step that is shown again shares the attempt of the incomplete one.
      expect(needsFastForward(previousStep(student.progress))).toBe(false);
      return before;
    });
    expect(answers).toEqual([false, true, false, false]);
  });

  test("no introduction states that time is frozen, because the user can unfreeze it", () => {
    const texts = LESSONS.flatMap(stepsOf).map(({ text }) => text);
    expect(texts.filter((text) => /(?<!while )time is (?:still )?frozen/iu.test(text))).toEqual([]);
  });

  test("log repair dates its first result, and does not tick the campaign of a node that has caught up", () => {
    const student = new Student(logRepairLesson);
    student.doItForMe();
    student.perform({ kind: "thaw" });
    student.wait(1);
    expect(student.result).toMatch(/cannot replicate it\.$/);
    expect(isPastResult(student.progress, student.view)).toBe(true);
    while (student.progress.at < logRepairLesson.steps.length) {
      student.doItForMe();
      student.next();
    }
    const nodeIdOf = (name: string) => bindingOf(name, "node", student.progress.names).nodeId;
    student.act({ kind: "restart", nodeId: nodeIdOf("d") });
    student.wait(5);
    student.act({ kind: "crash", nodeId: nodeIdOf("heir") });
    student.act({ kind: "campaign", nodeId: nodeIdOf("d") });
    student.wait(10);
    const item = checklistOf(student.progress).find(({ text }) =>
      plainText(text).includes("Time out"),
    );
    expect(item?.isDone).toBe(false);
  });

  test("a headline gives way to the cluster's summary once it is false", () => {
    const headlineOf = ({ progress, view }: Student) => stepViewOf(progress).headlineOf?.(view);
    const voter = reachStep(splitVoteLesson, 2);
    voter.doItForMe();
    expect(headlineOf(voter)).toBe("There is no leader.");
    voter.perform({ kind: "thaw" });
    voter.wait(20);
    expect(headlineOf(voter)).toBeUndefined();
    const writer = reachStep(consensusLesson, 4);
    writer.act({ kind: "crash", nodeId: 1 });
    writer.wait(10);
    expect(headlineOf(writer)).toBe("Three servers hold the same data.");
    writer.act({ kind: "request", request: { ...PUT_REQUEST, value: "plum" } });
    writer.wait(5);
    expect(headlineOf(writer)).toBeUndefined();
  });

  test("joint consensus offers its rewind as soon as the old leader can no longer take the tea", () => {
    const student = reachStep(membershipLesson, 1);
    student.perform({ kind: "thaw" });
    student.wait(10);
    expect(student.obstacle).toContain("stepped down before it received the tea");
  });

  test("a lock's client is recognized by the user agent that it has on real processes", () => {
    const { view } = new Student(locksLesson);
    const json = JSON.stringify(view.leases);
    const leases = JSON.parse(
      json.replace('"agent":"Alice"', '"agent":"Alice raftarium-playground"'),
    ) as LeasesView;
    expect(leases).not.toEqual(view.leases);
    const context = { view: { ...view, leases }, start: view, names: {} };
    expect(hasLock("Alice", "job")(context)).not.toBeNull();
  });

  test("a read by a lock's real client is not the user's mistake, but one by a program is", () => {
    const student = new Student(locksLesson);
    student.doItForMe();
    student.next();
    const { progress, view } = student;
    const obstacleAfterReadBy = (agent: string) => {
      const { intent: _intent, ...other } = [...view.requests.values()][0]!;
      const client = { address: "127.0.0.1:1", agent };
      const read = {
        ...other,
        requestId: "read",
        write: false,
        key: "job/1",
        client,
      };
      const requests = new Map([...view.requests, [read.requestId, read]]);
      return updateProgress(progress, { ...view, requests }).attempt.obstacle;
    };
    expect(obstacleAfterReadBy("Bob raftarium-playground")).toBeNull();
    expect(obstacleAfterReadBy("etcdctl")?.text).toContain("You sent a get");
  });

  test("a message that real processes receive just after the freeze does not date a result", () => {
    const student = new Student(logReplicationLesson);
    student.doItForMe();
    const { progress, view } = student;
    const [result] = progress.results;
    const later = { ...view, timeUs: view.timeUs + 1, receivedCount: view.receivedCount + 1 };
    expect(isPastResult(progress, later)).toBe(true);
    const messages = new Map(
      [...view.messages].map(([key, flight]) => [key, { ...flight, held: false }]),
    );
    const results = [{ ...result!, view: { ...view, messages } }];
    expect(isPastResult({ ...progress, results }, later)).toBe(false);
  });

  test("the names in released links still open their lessons", () => {
    expect(LESSONS.map(({ name }) => name).join(" ")).toBe(
      "why-consensus a-leader a-write how-many a-crashed-leader split-vote two-sides two-leaders " +
        "log-repair log-matching figure-8 ask-first a-stale-read a-snapshot new-members " +
        "two-data-centers no-answer missing-nothing a-lock-that-expired",
    );
  });

  test.each(LESSONS)("lesson $name has predictions, each with one right option", (lesson) => {
    const rightCounts = stepsOf(lesson)
      .flatMap(({ prediction }) => prediction ?? [])
      .filter(({ nodes }) => nodes === undefined)
      .map(({ options }) => options.filter(({ misconception }) => misconception === null).length);
    expect([...new Set(rightCounts)]).toEqual([1]);
  });

  test("no right option is the odd one out by its first word or by giving a reason", () => {
    const forms = [
      (text: string) => /\w+/.exec(text)?.[0],
      (text: string) => /, (because|as) /.test(text),
    ];
    const recognizable = LESSONS.flatMap(stepsOf).flatMap(({ prediction }) => {
      const options = prediction?.options ?? [];
      const wrong = options.filter(({ misconception }) => misconception !== null);
      const standsOut = forms.some((formOf) => {
        const count = (some: typeof options) => new Set(some.map(({ text }) => formOf(text))).size;
        return count(wrong) === 1 && count(options) === 2;
      });
      return standsOut ? [prediction?.question] : [];
    });
    expect(recognizable).toEqual([]);
  });

  test.each([
    "AppendEntries",
    "RequestVote",
    "PreVote",
    "InstallSnapshot",
    "quorum",
    "commitIndex",
    "candidate",
    "learner",
    "linearizable",
    "no-op",
    "prevLogTerm",
  ])("the lessons introduce the term %s once, before they use it", (term) => {
    const text = LESSONS.flatMap(stepsOf)
      .flatMap(({ text: explanation, prediction, tasks, result }) => [
        explanation,
        prediction?.question,
        ...(prediction?.options ?? []).map((option) => option.text),
        ...tasks.map((task) => task.text),
        ...(typeof result === "string" ? [result] : result.map((outcome) => outcome.text)),
      ])
      .join("\n")
      .replaceAll(/\{.*?\}/gu, "");
    const [before, ...after] = text.split(`**${term}**`);
    expect(after).toHaveLength(1);
    expect(before).not.toContain(term);
  });
});

const VALID_LESSON: Lesson = {
  name: "honest",
  title: "",
  idea: "",
  minutes: 1,
  nodes: 3,
  seed: 1,
  steps: [
    {
      title: "one",
      text: "Crash node {leader}.",
      until: leader({ not: ["leader"], as: "heir" }),
      result: "{heir} leads {heir.term}",
      view: { shows: "ring" },
      tasks: [crash("leader")],
    },
  ],
  question: {
    title: "two",
    text: "Write.",
    until: requestSucceeded("write"),
    result: "Written.",
    view: { shows: "ring" },
    tasks: [put("a", "1", { as: "write" })],
  },
};

describe("playLesson with an incorrect lesson", () => {
  const [step] = VALID_LESSON.steps;

  test("playLesson reports the lesson, seed and step if a step never completes", () => {
    const without = { ...VALID_LESSON, steps: [{ ...step!, tasks: [] }] };
    expect(() => playLesson(VALID_LESSON, 1)).not.toThrow();
    expect(() => playLesson(without, 1)).toThrow(
      "lesson 'honest', seed 1, 'one': This step did not complete.",
    );
  });

  test("playLesson fails if a step is complete before any action", () => {
    const done = {
      ...VALID_LESSON,
      steps: [{ ...step!, tasks: [], until: leader({ as: "heir" }) }],
    };
    expect(() => playLesson(done, 1)).toThrow("the step is already complete");
  });

  test("playLesson fails if a text uses an unbound name", () => {
    const misspelled = { ...VALID_LESSON, steps: [{ ...step!, result: "{hair} leads" }] };
    expect(() => playLesson(misspelled, 1)).toThrow("cannot fill in {hair}: expected a name");
  });
});
