/**
 * Runs the workload for a custom state machine. Each client proposes one generated command at a
 * time, using the real client's retry logic. The scenario checks the results.
 */
import {
  loggedCommand,
  openSession,
  Retries,
  SessionPool,
  type SessionSlot,
} from "@raftarium/node";
import type { RunContext } from "../clients/run-context.ts";
import { VirtualClient, createLinkLatency, type ClientCall } from "../clients/virtual-client.ts";
import type { NodeReply } from "../environment/requests.ts";
import { formatThrownValue } from "./machine.ts";
import type { MachineScenario } from "./hosted-machine.ts";

interface Worker {
  readonly number: number;
  readonly sessions: SessionPool;
  operationCount: number;
}

const TRACE_RESPONSE = 16;
const RETRY_MS = 200;
/** The pause after a failed request, and between checks of whether the workload is still paused. */
const BACK_OFF_US = 100_000;
/** Time that a liveness probe waits at one node, as a multiple of the maximum election timeout. */
const PROBE_ELECTIONS = 5;

export class CommandClients {
  operationCount = 0;
  acknowledgedCount = 0;
  readonly #run: RunContext;
  readonly #scenario: MachineScenario;
  readonly #client: VirtualClient;
  #stopped = false;
  #paused = false;

  constructor(run: RunContext, scenario: MachineScenario) {
    const { timeline, fleet, rng, swarm } = run;
    this.#run = run;
    this.#scenario = scenario;
    this.#client = new VirtualClient({ timeline, fleet, linkUs: createLinkLatency(rng), Retries });
    for (let number = 1; number <= swarm.clientCount; number += 1) {
      this.#scheduleNext({ number, sessions: new SessionPool(1), operationCount: 0 }, 0);
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  setPaused(paused: boolean): void {
    this.#paused = paused;
  }

  /** Proposes commands, trying the given nodes in turn until one acknowledges a command. */
  probe(nodeIds: readonly number[], acknowledged: (index: number) => void): void {
    const { swarm, timeline } = this.#run;
    const electionUs = swarm.electionTicksMax * swarm.tickUs;
    const attemptUs = Math.max(swarm.requestTimeoutUs, electionUs);
    const timeoutMs = Math.min(attemptUs, PROBE_ELECTIONS * electionUs) / 1000;
    const attempt = (count: number): void => {
      const nodeOf = (): number => nodeIds[count % nodeIds.length]!;
      this.#propose(0, null, { timeoutMs, nodeOf, nodeCount: 1, attemptsMax: 1 }, (reply) => {
        if (reply.outcome === "ok") acknowledged(reply.index);
        else timeline.after(BACK_OFF_US, () => attempt(count + 1));
      });
    };
    attempt(0);
  }

  #scheduleNext(worker: Worker, pauseUs: number): void {
    const { timeline, rng, swarm } = this.#run;
    timeline.after(1 + pauseUs + rng.tail(swarm.thinkUs), () => {
      if (this.#stopped) return;
      if (this.#paused) return this.#scheduleNext(worker, BACK_OFF_US);
      const slot = worker.sessions.take();
      if (swarm.sessions && slot === null) return this.#openSession(worker);
      // In a session, the client resends a command until it knows the outcome.
      this.#propose(worker.number, slot, { kind: slot === null ? "write" : "session" }, (reply) => {
        if (slot !== null) worker.sessions.release(slot);
        if (reply.outcome !== "ok") {
          if (slot !== null) worker.sessions.remove(slot);
          return this.#scheduleNext(worker, BACK_OFF_US);
        }
        worker.operationCount += 1;
        const isEndOfBurst = worker.operationCount % swarm.burstOperations === 0;
        this.#scheduleNext(worker, isEndOfBurst ? rng.tail(swarm.restUs) : 0);
      });
    });
  }

  #openSession(worker: Worker): void {
    this.#call(openSession(), {}, (reply) => {
      if (reply.outcome === "ok") worker.sessions.add(reply.index);
      this.#scheduleNext(worker, reply.outcome === "ok" ? 0 : BACK_OFF_US);
    });
  }

  #propose(
    number: number,
    slot: SessionSlot | null,
    call: Partial<ClientCall>,
    done: (reply: NodeReply) => void,
  ): void {
    const command = this.#generate();
    if (command === null) return;
    this.operationCount += 1;
    this.#call(loggedCommand(command, slot), call, (reply) => {
      if (reply.outcome === "ok") this.acknowledgedCount += 1;
      this.#run.log?.(
        `client ${number} proposes ${this.#scenario.describe(command)}: ${reply.outcome}`,
      );
      done(reply);
    });
  }

  /** Returns a new command, or null after reporting that the generator threw. */
  #generate(): Uint8Array | null {
    const { rng, checker } = this.#run;
    try {
      return this.#scenario.generateCommand(rng);
    } catch (error) {
      const explanation = `generateCommand throws: ${formatThrownValue(error)}`;
      checker.report({ invariant: "no crash of its own", explanation, nodeIds: [] });
      return null;
    }
  }

  #call(command: Uint8Array, call: Partial<ClientCall>, done: (reply: NodeReply) => void): void {
    const { fleet, swarm, rng, trace } = this.#run;
    const nodeIds = rng.shuffled(fleet.all.map(({ nodeId }) => nodeId));
    const attemptMs = swarm.requestTimeoutUs / 1000;
    const defaults: ClientCall = {
      kind: "write",
      nodeRequest: { command, range: null, serializable: false, requestId: null },
      nodeOf: (attempt) => nodeIds[attempt % nodeIds.length]!,
      nodeCount: nodeIds.length,
      timeoutMs: attemptMs * (call.kind === "session" ? nodeIds.length : 1),
      attemptMs,
      retryMs: RETRY_MS,
      attemptsMax: Infinity,
    };
    this.#client.call({ ...defaults, ...call }, (reply) => {
      const index = reply.outcome === "ok" ? reply.index : 0;
      trace.record(TRACE_RESPONSE, command.length, reply.outcome.length, index);
      done(reply);
    });
  }
}
