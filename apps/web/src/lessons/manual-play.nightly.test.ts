/**
 * Takes every lesson in the simulator as a user would: by following its checklist with the web UI's
 * own menus and buttons, in each way that the UI offers, and with plausible mistakes.
 */
import { cutBetween, type ClusterAction } from "@raftarium/faults";
import {
  LESSONS,
  nextTaskOf,
  currentStepOf,
  stepsOf,
  type UiControl,
  type ClientFormValues,
  type Lesson,
} from "@raftarium/lessons";
import { Student } from "@raftarium/lessons/testing";
import { leaderOf, nodeById, sitesOf } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { resetAllActions } from "../commands/reset-faults.ts";
import { COMMAND_SUCCEEDED, type ClusterCommands } from "../commands/types.ts";
import { nodeActionsOf } from "../stage/node-actions.ts";
import { siteActionsOf } from "../stage/site-actions.ts";

const TURNS_MAX = 2000;

/** A student who operates the controls of the web UI. */
class User extends Student {
  /** The dropdowns of the client form, which keep their values between requests. */
  form = { nodeId: null as number | null, serializable: false, once: false };
  /** The explanations that the lesson has shown. */
  readonly obstacles = new Set<string>();
  #lastObstacle = "";

  get nodeIds(): readonly number[] {
    return this.view.nodes.map(({ nodeId }) => nodeId);
  }

  /** Chooses an item from a node's menu. Returns false if the item is disabled. */
  choose(nodeId: number, item: string): boolean {
    const act = (action: ClusterAction) => (this.act(action), Promise.resolve(COMMAND_SUCCEEDED));
    const commands = { unavailable: null, act } as ClusterCommands;
    const actions = nodeActionsOf(this.view, nodeById(this.view, nodeId)!, commands);
    const action = actions.find(({ name }) => name === item);
    if (action === undefined) throw new Error(`expected the menu item '${item}'`);
    if (action.reason === null) void action.run();
    return action.reason === null;
  }

  /** Drags a line around a group of nodes. */
  drag(group: readonly number[]): void {
    const others = this.nodeIds.filter((id) => !group.includes(id));
    const links = group.flatMap((a) => others.flatMap((b) => cutBetween(this.view, a, b)));
    this.act({ kind: "links", links });
  }

  /** Returns the side that the Partition button cuts off: the leader and its neighbor. */
  get minority(): readonly number[] {
    const leaderId = leaderOf(this.view)?.nodeId ?? 1;
    return [leaderId, (leaderId % this.nodeIds.length) + 1];
  }

  healAll(): void {
    for (const action of resetAllActions(this.view)) this.act(action);
  }

  /** Sends a request, changing only the dropdowns that the checklist or an explanation names. */
  send(request: ClientFormValues, instructions = ""): void {
    const named = (label: string): boolean => instructions.includes(label);
    if (named("Endpoint")) this.form.nodeId = request.nodeId;
    if (named("Reads")) this.form.serializable = request.serializable;
    if (named("Retry")) this.form.once = request.once;
    const sent = { ...request, ...this.form, requestId: "", timeoutMs: 30_000 };
    this.act({ kind: "request", request: sent });
  }

  /** Operates a highlighted control. */
  use(control: UiControl, task = nextTaskOf(this.progress)): void {
    if (control.kind === "menu") {
      if (!this.choose(control.nodeId, control.item)) this.perform({ kind: "time" });
    } else if (control.kind === "request")
      this.send(control.request, `${task?.text} ${this.#lastObstacle}`);
    else if (control.kind === "site-menu") {
      const site = sitesOf(this.view).find(({ name }) => name === control.siteName)!;
      const item = siteActionsOf(this.view, site).find(({ name }) => name === control.item)!;
      for (const action of item.actions) this.act(action);
      this.wait(0.02);
    } else if (control.kind === "setting" || control.kind === "lesson") {
      const { names, attempt } = this.progress;
      const context = { view: this.view, names, deliveries: attempt.deliveries };
      for (const move of task?.moves?.(context) ?? []) this.perform(move);
    } else if (control.name === "Partition") {
      const rest = this.nodeIds.filter((id) => !this.minority.includes(id));
      this.act({ kind: "partition", groups: [this.minority, rest] });
    } else if (control.name === "Heal all") this.healAll();
    else if (control.name === "Add node") {
      if (this.view.frozen) throw new Error("expected Add node to be enabled");
      this.act({ kind: "add-node" });
    } else if (control.name === "Step") this.perform({ kind: "time" });
    else this.perform({ kind: this.view.frozen ? "thaw" : "freeze" });
  }

  /** Follows the lesson's highlights until the step is complete, using `way` where it applies. */
  follow(way: Way = () => false): void {
    for (let turn = 0; !this.isDone; turn += 1) {
      const { control, obstacle } = this.progress.attempt;
      const where = `'${currentStepOf(this.progress).title}' (${this.obstacle})`;
      if (turn > TURNS_MAX || this.restarts > 3)
        throw new Error(`expected ${where} to complete, after: ${[...this.obstacles].join(" ")}`);
      if (obstacle !== null) this.obstacles.add((this.#lastObstacle = this.obstacle));
      if (obstacle?.wayOut === "restart") this.perform({ kind: "restart" });
      else if (obstacle?.wayOut) for (const action of obstacle.wayOut.actions) this.act(action);
      else if (control === null) this.wait(0.02);
      else if (!way(this, control)) this.use(control);
    }
  }
}

/** A user behavior for operating a control. Returns false if it does not apply to the control. */
interface Way {
  (user: User, control: UiControl): boolean;
  /** Selects the controls to which the way applies. If omitted, it may apply to any. */
  readonly applies?: (control: UiControl) => boolean;
}

const isItem = (control: UiControl, item: string): control is UiControl & { kind: "menu" } =>
  control.kind === "menu" && control.item === item;
const isButton = (control: UiControl, name: string): boolean =>
  control.kind === "button" && control.name === name;
const isStep = (control: UiControl): boolean => isButton(control, "Step");

/** Returns a way that does `action` for the controls that `applies` selects. */
function wayOf<Selected extends UiControl>(
  applies: ((control: UiControl) => control is Selected) | ((control: UiControl) => boolean),
  action: (user: User, control: Selected) => unknown,
): Way {
  const way: Way = (user, control) => {
    if (!applies(control)) return false;
    action(user, control as Selected);
    return true;
  };
  return Object.assign(way, { applies });
}

type MenuControl = Extract<UiControl, { kind: "menu" }>;
type RequestControl = Extract<UiControl, { kind: "request" }>;
const isMenu = (control: UiControl): boolean => control.kind === "menu";
const isRequest = (control: UiControl): boolean => control.kind === "request";

/** Correct user behaviors. Each must complete every step without the lesson showing an obstacle. */
const CORRECT_WAYS: Record<string, Way> = {
  "with the highlighted controls": () => false,
  "by dragging cuts": (user, control) => {
    const isPartition = isButton(control, "Partition");
    if (isPartition) user.drag(user.minority);
    if (isItem(control, "Isolate")) user.drag([control.nodeId]);
    return isPartition || isItem(control, "Isolate");
  },
  "by reconnecting nodes instead of Heal all": wayOf(
    (control) => isButton(control, "Heal all"),
    (user) => user.nodeIds.map((nodeId) => user.choose(nodeId, "Reconnect")),
  ),
  "by unfreezing instead of stepping": wayOf(isStep, (user) => user.perform({ kind: "thaw" })),
  "by stepping instead of unfreezing": (user, control) => {
    // Skip this if there is a lease, because no user would single-step until it expires.
    const applies = isButton(control, "Freeze") && user.view.frozen && !user.view.leases;
    const onlyWaits = currentStepOf(user.progress).tasks.every(
      ({ request }) => request === undefined,
    );
    if (applies && onlyWaits) user.perform({ kind: "time" });
    return applies && onlyWaits;
  },
  slowly: wayOf(
    (control) => !isStep(control),
    (user, control) => (user.use(control), user.wait(2)),
  ),
};

const otherNodeOf = (user: User, nodeId: number | null, by = 1): number =>
  (((nodeId ?? 1) - 1 + by) % user.nodeIds.length) + 1;

function wrongRequest(
  change: (request: ClientFormValues, user: User) => Partial<ClientFormValues>,
): Way {
  return wayOf<RequestControl>(isRequest, (user, { request }) =>
    user.send({ ...request, ...change(request, user) }, "Endpoint Reads Retry"),
  );
}

function wrongItem(item: string, instead: string): Way {
  return wayOf<MenuControl>(
    (control) => isItem(control, item),
    (user, { nodeId }) => user.choose(nodeId, instead),
  );
}

/** Mistakes, each of which the user makes once in every step to which it applies. */
const MISTAKES: Record<string, Way> = {
  "mistypes the key": wrongRequest(({ key }) => ({ key: `${key}s` })),
  "mistypes the value": wrongRequest(({ value }) => ({ value: `${value}s` })),
  "chooses another endpoint": wrongRequest(({ nodeId }, user) => ({
    nodeId: otherNodeOf(user, nodeId),
  })),
  "chooses the other read and retry options": wrongRequest(({ serializable, once }) => ({
    serializable: !serializable,
    once: !once,
  })),
  "opens the next node's menu": wayOf<MenuControl>(isMenu, (user, { nodeId, item }) =>
    user.choose(otherNodeOf(user, nodeId), item),
  ),
  "opens the previous node's menu": wayOf<MenuControl>(isMenu, (user, { nodeId, item }) =>
    user.choose(otherNodeOf(user, nodeId, user.nodeIds.length - 1), item),
  ),
  "double-clicks": wayOf(
    (control) => control.kind !== "menu" && control.kind !== "button",
    (user, control) => {
      const task = nextTaskOf(user.progress);
      user.use(control, task);
      user.use(control, task);
    },
  ),
  "pauses instead of crashing": wrongItem("Crash", "Pause"),
  "stops instead of crashing": wrongItem("Crash", "Stop"),
  "crashes instead of isolating": wrongItem("Isolate", "Crash"),
  "drags the wrong line": wayOf(
    (control) => isButton(control, "Partition") || isItem(control, "Isolate"),
    (user) => user.drag([1, 2]),
  ),
  "presses Heal all for Reconnect or Restart": wayOf(
    (control) => isItem(control, "Reconnect") || isItem(control, "Restart"),
    (user) => user.healAll(),
  ),
  "presses Crash the leader": (user) => {
    const leader = leaderOf(user.view);
    return leader !== undefined && user.choose(leader.nodeId, "Crash");
  },
  "lets time run first": (user) => {
    user.perform({ kind: "thaw" });
    user.wait(6);
    return true;
  },
  "works through the list backward": (user) => {
    for (const task of currentStepOf(user.progress).tasks.toReversed()) {
      const control = task.moves && task.control({ view: user.view, names: user.progress.names });
      if (control && !user.isDone) user.use(control, task);
    }
    return true;
  },
};

/** Claims that results make about a key, each with the value that the key must then have. */
const CLAIMS: readonly (readonly [pattern: RegExp, key: string, value: string | null])[] = [
  [/four followers copied it/u, "color", "red"],
  [/fruit is still pear|the pear stays|The plum is lost|The entry survived/u, "fruit", "pear"],
  [/and have the pear|The write took effect|The pear survived/u, "fruit", "pear"],
  [/The key does not exist|The entry is lost/u, "fruit", null],
  [/overwrote the pear|returned the latest value/u, "fruit", "plum"],
  [/The new leader committed it|fig was appended again|client retried at/u, "fruit", "fig"],
  [/It was committed only now/u, "drink", "tea"],
  [/Alice overwrote Bob's report/u, "report", "old"],
  [/applied Bob's write and rejected Alice's/u, "report", "new"],
];

/** Checks the claims of the current result against the leader's store. */
function expectTrueClaims(user: User): void {
  for (const [, key, value] of CLAIMS.filter(([pattern]) => pattern.test(user.result))) {
    const row = leaderOf(user.view)?.rows.find((each) => each.key === key);
    expect(row?.value ?? null, user.result).toBe(value);
  }
}

/** Takes a whole lesson and returns the user and the result texts. */
function take(lesson: Lesson, wayOfStep: () => Way): { user: User; results: string[] } {
  const user = new User(lesson);
  const results: string[] = [];
  for (let at = 0; at < stepsOf(lesson).length; at += 1) {
    const way = wayOfStep();
    user.restarts = 0;
    // A restart may return to an earlier step.
    while (user.progress.results.length <= at) {
      if (user.isDone) user.next();
      user.follow(way);
    }
    expectTrueClaims(user);
    results.push(user.result);
  }
  return { user, results };
}

function once(way: Way): Way {
  let isUsed = false;
  return (user, control) => !isUsed && (isUsed = way(user, control));
}

const lessonNamed = (name: string): Lesson => LESSONS.find((each) => each.name === name)!;

/** For each lesson, the controls and the results of a run that follows the highlights. */
const PLAIN_RUNS = LESSONS.map((lesson) => {
  const controls: UiControl[] = [];
  const { results } = take(lesson, () => (_, control) => (controls.push(control), false));
  return { lesson, controls, results };
});

describe.each(PLAIN_RUNS)("lesson $lesson.name", ({ lesson, controls }) => {
  const applicable = (ways: Record<string, Way>) =>
    Object.entries(ways).filter(([, { applies }]) => !applies || controls.some(applies));

  test.each(applicable(CORRECT_WAYS))("can be completed %s", (_, way) => {
    expect([...take(lesson, () => way).user.obstacles]).toEqual([]);
  });

  test.each(applicable(MISTAKES))("guides a user who %s", (_, mistake) => {
    const { user } = take(lesson, () => once(mistake));
    // The generic explanation appears only after a long wait, so each known mistake must get a
    // specific one.
    expect([...user.obstacles].filter((text) => text.includes("should have"))).toEqual([]);
  });

  test("'Do it for me' finishes a step after the user's first action", () => {
    const repeated: string[] = [];
    take(lesson, () => (user, control) => {
      user.use(control);
      for (const move of user.doItForMe()) {
        if (move.kind !== "act" || move.action.kind !== "request") continue;
        const { value, key } = move.action.request;
        const isSame = control.kind === "request" && control.request.value === value;
        if (isSame && control.request.key === key) repeated.push(key);
      }
      return true;
    });
    expect(repeated).toEqual([]);
  });
});

test.each(Object.entries(CORRECT_WAYS))("Figure 8 loses the pear when taken %s", (_, way) => {
  const { results } = take(lessonNamed("figure-8"), () => way);
  expect(results[4]).toContain("overwrote the pear");
  expect(results[5]).toContain("the pear stays");
});

test("every pattern in CLAIMS matches a result text of some lesson", () => {
  const results = PLAIN_RUNS.flatMap((run) => run.results).join("\n");
  expect(CLAIMS.filter(([pattern]) => !pattern.test(results))).toEqual([]);
});
