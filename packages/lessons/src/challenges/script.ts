/**
 * The commands with which challenges define their setup and their solution. A script selects
 * messages by sender and receiver and waits for conditions, so it survives changes to the
 * simulator's timing.
 */
import { CUT, type ClientRequest, type ClusterAction } from "@raftarium/faults";
import { nodeById, type ClusterNode, type MessageKind } from "@raftarium/observer";
import type { ObservedRun } from "./observed-run.ts";

const STEPS_MAX = 2000;
/** The time that a healthy cluster needs to finish all work in progress. */
const QUIET_US = 200_000;

export interface MessageRoute {
  readonly kind: MessageKind;
  readonly from: number;
  readonly to: number;
  readonly isReply?: true;
  /** Selects the newest matching message instead of the oldest. */
  readonly isNewest?: true;
}

export class ChallengeScript {
  readonly #run: ObservedRun;
  readonly #isGoalReached: () => boolean;

  constructor(run: ObservedRun, isGoalReached = () => false) {
    this.#run = run;
    this.#isGoalReached = isGoalReached;
  }

  act(action: ClusterAction): this {
    this.#run.act(action);
    return this;
  }

  timeOut(nodeId: number): this {
    return this.act({ kind: "campaign", nodeId });
  }

  crash(nodeId: number): this {
    return this.act({ kind: "crash", nodeId });
  }

  restart(nodeId: number): this {
    return this.act({ kind: "restart", nodeId });
  }

  isolate(nodeId: number): this {
    return this.act({ kind: "partition", groups: [[nodeId], this.#others(nodeId)] });
  }

  reconnect(nodeId: number): this {
    for (const other of this.#others(nodeId)) {
      this.act({ kind: "link", link: { ...CUT, cut: false, source: nodeId, target: other } });
      this.act({ kind: "link", link: { ...CUT, cut: false, source: other, target: nodeId } });
    }
    return this;
  }

  #others(nodeId: number): number[] {
    return this.#run.cluster.nodeIds.filter((other) => other !== nodeId);
  }

  /** Puts `fruit`, the key that the client form suggests. */
  put(value: string, options: Partial<Pick<ClientRequest, "nodeId" | "once">> = {}): this {
    return this.#request({ operation: "put", value, ...options });
  }

  get(nodeId: number): this {
    return this.#request({ operation: "get", value: "", nodeId });
  }

  #request(fields: Pick<ClientRequest, "operation" | "value"> & Partial<ClientRequest>): this {
    const requestId = `script-${this.#run.moment.run.actions.length}`;
    const defaults = {
      key: "fruit",
      nodeId: null,
      serializable: false,
      once: false,
      timeoutMs: 10_000,
    };
    return this.act({ kind: "request", request: { ...defaults, requestId, ...fields } });
  }

  deliver(route: MessageRoute): this {
    return this.#step("deliver", route);
  }

  duplicate(route: MessageRoute): this {
    return this.#step("copy", route);
  }

  #step(what: "deliver" | "copy", route: MessageRoute): this {
    const { kind, from, to, isReply = false, isNewest = false } = route;
    const found = this.#run.messages
      .filter(
        ({ source, target, message }) =>
          source === from && target === to && message.kind === kind && message.reply === isReply,
      )
      .at(isNewest ? -1 : 0);
    if (found === undefined)
      throw new Error(`expected a message ${JSON.stringify(route)} in flight, found none`);
    return this.act({ kind: "step", step: { what, messageId: found.id } });
  }

  /** Steps until a node's state meets a condition. */
  waitUntil(nodeId: number, isMet: (node: ClusterNode) => boolean): this {
    return this.#wait(`node ${nodeId} to meet ${String(isMet)}`, () => {
      const node = nodeById(this.#run.view, nodeId);
      return node !== undefined && isMet(node);
    });
  }

  waitForLeader(nodeId: number): this {
    return this.waitUntil(nodeId, ({ role }) => role === "leader");
  }

  waitForResponse(): this {
    return this.#wait(
      "a response",
      () => [...this.#run.view.requests.values()].at(-1)?.outcome === "ok",
    );
  }

  waitForGoal(): this {
    return this.#wait("the goal", this.#isGoalReached);
  }

  /** Lets the cluster finish its work, and stops when no message is in flight. */
  rest(): this {
    const { cluster } = this.#run;
    cluster.run(cluster.nowUs + QUIET_US);
    return this.#wait("a moment without messages", () => this.#run.messages.length === 0);
  }

  #wait(expected: string, isMet: () => boolean): this {
    const { cluster } = this.#run;
    for (let count = 0; !isMet(); count += 1) {
      if (count === STEPS_MAX) throw new Error(`expected ${expected} within ${STEPS_MAX} steps`);
      cluster.next();
      cluster.settle();
    }
    return this;
  }
}
