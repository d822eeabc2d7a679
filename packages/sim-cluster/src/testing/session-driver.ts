/** Drives a simulation session in tests as the web UI does, and collects its output. */
import { createFold, type ClusterView } from "@raftarium/observer";
import type { MessageFromSession, Moment, SimulatedRun, MessageToSession } from "../messages.ts";
import { LAZY_CODE, Session } from "../index.ts";

const SLOW = { speed: 1 / 20, frozen: false };

/**
 * Wraps a simulation session for tests, with a fake clock and a cluster view built from the
 * session's observations.
 */
export class SessionDriver {
  readonly received: MessageFromSession[] = [];
  nowMs = 1000;
  /** Called after each batch of observations. */
  onView = (): void => {};
  #fold = createFold();
  readonly session = new Session(
    (message) => {
      this.received.push(message);
      if (message.kind === "begun") this.#fold = createFold();
      if (message.kind !== "observations") return;
      for (const observation of message.observations) this.#fold.apply(observation);
      this.onView();
    },
    () => this.nowMs,
    LAZY_CODE,
  );

  get view(): ClusterView {
    return this.#fold.snapshot();
  }

  get ready(): Extract<MessageFromSession, { kind: "ready" }> {
    const ready = this.received.findLast((message) => message.kind === "ready");
    if (ready === undefined) throw new Error("expected the run to be ready, but it is not");
    return ready;
  }

  /**
   * Returns a shareable `Moment` of the run at the display time `shownUs`, which defaults to the
   * present.
   */
  moment(shownUs: number | null = null): Moment {
    this.send({ kind: "moment", id: -1, shownUs });
    const response = this.received.findLast(
      (message) => message.kind === "answer" && message.id === -1,
    );
    return (response as Extract<MessageFromSession, { kind: "answer" }>).answer as Moment;
  }

  send(message: MessageToSession): this {
    this.session.receive(message);
    return this;
  }

  begin(run: SimulatedRun, until: number | "leader", speed = SLOW): this {
    this.send({ kind: "begin", run, until, speed });
    while (this.session.advance());
    return this;
  }

  wait(seconds: number): this {
    for (let frame = 0; frame < seconds * 50; frame += 1) {
      this.nowMs += 20;
      while (this.session.advance());
    }
    return this;
  }

  response(id: number): unknown {
    return this.received.find((message) => message.kind === "answer" && message.id === id);
  }
}
