/** Enumerates the events that are enabled in a state, within the bounds. */
import type { Happening } from "./steps.ts";
import type { Bounds, Rationed } from "./bounds.ts";
import { counterOf } from "./layout.ts";
import type { Layout } from "./layout.ts";
import type { Nodes } from "./nodes.ts";
import type { Step } from "./steps.ts";
import type { Pasts } from "./past.ts";

export class Happenings {
  readonly #nodes: Nodes;
  readonly #pasts: Pasts;
  readonly #layout: Layout;
  readonly #bounds: Bounds;

  constructor(nodes: Nodes, pasts: Pasts, layout: Layout, bounds: Bounds) {
    this.#nodes = nodes;
    this.#pasts = pasts;
    this.#layout = layout;
    this.#bounds = bounds;
  }

  of(now: Int32Array): Happening[] {
    const happenings: Happening[] = [];
    for (let place = 0; place < this.#layout.past; place += 1) {
      for (const step of this.#ownSteps(now, place)) {
        happenings.push({ kind: "step", place, step, keep: false });
      }
    }
    const count = now[this.#layout.messageCount]!;
    for (let place = 0; place < count; place += 1) {
      const message = now[this.#layout.messages + place]!;
      // Skip duplicates: identical messages are adjacent and lead to the same states.
      if (place > 0 && now[this.#layout.messages + place - 1] === message) continue;
      const to = this.#nodes.messages[message]!.to - 1;
      const step: Step = { kind: "deliver", message };
      happenings.push({ kind: "step", place: to, step, keep: false });
      if (this.#mayStill(now, "duplicates")) {
        happenings.push({ kind: "step", place: to, step, keep: true });
      }
      if (this.#mayStill(now, "drops")) happenings.push({ kind: "drop", message });
    }
    return happenings;
  }

  #ownSteps(now: Int32Array, place: number): Step[] {
    const { role, term, leaderId, pendingCount } = this.#nodes.states[now[place]!]!;
    const steps: Step[] = [];
    if (pendingCount > 0) steps.push({ kind: "persisted" });
    if (role === "leader") {
      const command = counterOf(this.#layout, now, "requests") + 1;
      if (this.#mayStill(now, "requests")) steps.push({ kind: "request", command });
      if (this.#mayStill(now, "heartbeats")) steps.push({ kind: "heartbeat" });
      if (this.#mayStill(now, "changes")) {
        for (const change of this.#nodes.start.changes) steps.push({ kind: "change", change });
      }
      if (this.#mayStill(now, "transfers") && term < this.#bounds.terms) {
        for (const to of this.#nodes.start.nodeIds) {
          if (to !== place + 1) steps.push({ kind: "transfer", to });
        }
      }
    } else if (term < this.#bounds.terms && this.#nodes.start.candidates.includes(place + 1)) {
      steps.push({ kind: "time-out" });
    }
    const isNextToTick =
      counterOf(this.#layout, now, "ticks") % this.#nodes.start.nodeIds.length === place;
    if (isNextToTick && this.#mayStill(now, "ticks")) steps.push({ kind: "tick" });
    // With lease reads, only reads on the leader are explored, because only the leader has a lease.
    const mayRead = this.#nodes.start.leaseTicks === null ? leaderId !== null : role === "leader";
    if (mayRead && this.#mayStill(now, "reads")) {
      const floor = this.#pasts.all[now[this.#layout.past]!]!.committed.length;
      steps.push({ kind: "read", floor });
    }
    if (this.#mayStill(now, "crashes")) {
      for (let kept = 0; kept <= pendingCount; kept += 1) steps.push({ kind: "crash", kept });
    }
    return steps;
  }

  #mayStill(now: Int32Array, name: Rationed): boolean {
    return counterOf(this.#layout, now, name) < this.#bounds[name];
  }
}
