/**
 * Runs the workload for a custom state machine. Each client proposes one generated command at a
 * time, through the client library or the embedded client. The scenario checks the results.
 */
import {
  SessionService,
  StateMachineService,
  type ProposeResponse,
  type QueryResponse,
} from "@raftarium/protocol/machine";
import { WriteNumbers } from "@raftarium/client-core";
import {
  VirtualClient,
  onceAt,
  type CallPlan,
} from "@raftarium/sim-environment/clients/virtual-client";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { formatThrownValue } from "@raftarium/machine-testing";
import type { RunContext } from "../clients/run-context.ts";
import type { MachineScenario, ReplicaHosts } from "./hosted-machine.ts";
import { EmbeddedClients, type LocalOutcome } from "./embedded-clients.ts";

interface Worker {
  readonly number: number;
  session: { readonly id: bigint; readonly numbers: WriteNumbers } | null;
  operationCount: number;
}

const TRACE_RESPONSE = 16;
/** Fraction of commands that a linearizable query accompanies. */
const QUERY_SHARE = 0.2;
/** Fraction of commands that several concurrent ones accompany, which a follower forwards in batches. */
const CONCURRENT_SHARE = 0.15;
/** The first round often only opens a session and probes the leader. */
const CONCURRENT_ROUNDS = 4;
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
  readonly #hosts: ReplicaHosts;
  readonly #embedded: EmbeddedClients;
  readonly #client: VirtualClient;
  /** Only a scenario that checks the responses could notice a defect in batched proposals. */
  readonly #usesBatches: boolean;
  #stopped = false;
  #paused = false;

  constructor(run: RunContext, hosts: ReplicaHosts) {
    this.#run = run;
    this.#hosts = hosts;
    this.#scenario = hosts.scenario;
    this.#client = new VirtualClient(run, "client");
    this.#usesBatches = hosts.scenario.checks !== undefined;
    this.#embedded = new EmbeddedClients(run, this.#usesBatches);
    for (let number = 1; number <= run.swarm.clientCount; number += 1) {
      this.#scheduleNext({ number, session: null, operationCount: 0 }, 0);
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
      this.#propose(0, onceAt(nodeIds[count % nodeIds.length]!, "write", timeoutMs), (index) => {
        if (index !== null) acknowledged(index);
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
      if (rng.happens(QUERY_SHARE)) this.#query();
      if (this.#usesBatches && rng.happens(CONCURRENT_SHARE)) this.#proposeConcurrently(worker);
      const isEmbedded = rng.happens(0.5);
      if (swarm.sessions && worker.session === null) return this.#openSession(worker);
      // In a session, the client resends a command until it knows the outcome.
      const write = worker.session?.numbers.next(worker.session.id);
      const plan = { ...this.#plan(write ? "session" : "write"), headers: write?.headers };
      this.#propose(worker.number, isEmbedded ? null : plan, (index) => {
        write?.ended();
        if (index === null) {
          if (!isEmbedded) worker.session = null;
          return this.#scheduleNext(worker, BACK_OFF_US);
        }
        worker.operationCount += 1;
        const isEndOfBurst = worker.operationCount % swarm.burstOperations === 0;
        this.#scheduleNext(worker, isEndOfBurst ? rng.tail(swarm.restUs) : 0);
      });
    });
  }

  #proposeConcurrently({ number }: Worker): void {
    const { rng, fleet, timeline } = this.#run;
    const process = rng.pick(fleet.all);
    const propose = (round: number): void => {
      if (round > CONCURRENT_ROUNDS || this.#stopped || this.#paused) return;
      const onEnd = (index: number | null): void => {
        if (index !== null) timeline.soon(() => propose(round + 1));
      };
      this.#propose(number, null, onEnd, process);
    };
    for (let left = rng.integer(3, 7); left > 0; left -= 1) propose(1);
  }

  #openSession(worker: Worker): void {
    this.#client.call(SessionService.method.openSession, {}, this.#plan("repeatable"), (reply) => {
      if (reply.outcome === "ok")
        worker.session = { id: reply.value.session, numbers: new WriteNumbers() };
      this.#scheduleNext(worker, reply.outcome === "ok" ? 0 : BACK_OFF_US);
    });
  }

  #query(): void {
    const check = this.#scenario.checks?.expectQuery();
    if (check === undefined) return;
    const { query: method } = StateMachineService.method;
    const done = (reply: LocalOutcome<QueryResponse>): void => {
      if (reply.outcome === "ok") check(reply.value.answer);
    };
    if (this.#run.rng.happens(0.5)) this.#client.call(method, {}, this.#plan("read"), done);
    else this.#embedded.call({ kind: "read", action: "query", method, message: {} }, done);
  }

  /**
   * Proposes a new command, and calls back with its log index if it is acknowledged.
   *
   * @param plan null to use the embedded client
   * @param process the host of the embedded client, which is a random one by default
   */
  #propose(
    number: number,
    plan: CallPlan | null,
    done: (index: number | null) => void,
    process?: VirtualProcess,
  ): void {
    const command = this.#generate();
    if (command === null) return;
    this.operationCount += 1;
    const { trace, log } = this.#run;
    const { checks } = this.#scenario;
    const onReply = (reply: LocalOutcome<ProposeResponse>): void => {
      const index = reply.outcome === "ok" ? Number(reply.value.index) : null;
      trace.record(TRACE_RESPONSE, command.length, reply.outcome.length, index ?? 0);
      log?.(`client ${number} proposes ${this.#scenario.describe(command)}: ${reply.outcome}`);
      if (reply.outcome === "ok") {
        this.acknowledgedCount += 1;
        const leader = this.#hosts.leaders.get(Number(reply.value.term))!;
        checks?.recordResult(leader, command, { ...reply.value, index: index! });
      } else if (reply.outcome === "failed") checks?.recordFailure(command);
      done(index);
    };
    const { propose: method } = StateMachineService.method;
    if (plan !== null) return this.#client.call(method, { command }, plan, onReply);
    this.#embedded.call(
      { kind: "proposal", action: "propose", method, message: { command } },
      onReply,
      process,
    );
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

  #plan(kind: CallPlan["kind"]): CallPlan {
    const { fleet, swarm, rng } = this.#run;
    const nodeIds = rng.shuffled(fleet.all.map(({ nodeId }) => nodeId));
    const attemptMs = swarm.requestTimeoutUs / 1000;
    return {
      kind,
      nodeOf: (attempt) => nodeIds[attempt % nodeIds.length]!,
      nodeCount: nodeIds.length,
      timeoutMs: attemptMs * (kind === "session" ? nodeIds.length : 1),
      attemptMs,
      retryMs: RETRY_MS,
      attemptsMax: Infinity,
    };
  }
}
