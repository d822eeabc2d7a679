/**
 * Tracks the program under test in the observations. Concurrent processes are modeled as separate
 * clients, and a process that replaces an exited one inherits its model.
 */
import {
  ClientDefectDetector,
  keyText,
  rangeText,
  type ClientModel,
  type Lease,
} from "@raftarium/drill";
import type { ClientFaultAction } from "@raftarium/faults";
import {
  dropOldest,
  processClientId,
  type ClientIdentity,
  type Observation,
} from "@raftarium/observer";
import { nowUs } from "@raftarium/system/event-loop";
import type { DrillContext, UsageProfile } from "./scenario.ts";

/** The maximum number of process models per program, because each needs its own client fault. */
const MEMBERS_MAX = 16;
const CLIENTS_MAX = 256;

/** One of the program's concurrent processes, together with the exited processes it replaced. */
interface Member {
  readonly modelId: string;
  /** The identity of the latest process. */
  identity: ClientIdentity;
}

export class ProgramUnderTest {
  readonly detector = new ClientDefectDetector();
  /** The last client outside the program's process tree, such as a process in a container. */
  outsider: ClientIdentity | null = null;
  /** The time at which the program first connected. */
  connectedAtUs = Infinity;
  readonly #context: Pick<DrillContext, "playground" | "program">;
  /** The root pids of the program instances to which `#members` belong. */
  #rootPids: readonly number[] = [];
  #members: Member[] = [];
  /** Maps each client id of the program to its member, or to null if the process is ambiguous. */
  readonly #byClientId = new Map<string, Member | null>();
  /** The ids of the models from before the program's restarts. Their leases may still exist. */
  #formerIds: string[] = [];
  readonly #faulty = new Set<string>();
  /** The number of leased keys of each pattern after the program's first start. */
  #steadyKeys: Map<string, number> | null = null;
  #isClosed = false;

  constructor(context: Pick<DrillContext, "playground" | "program">) {
    this.#context = context;
    context.playground.stream.onChange((view, observations) => {
      if (this.#isClosed) return;
      for (const observation of observations) {
        this.detector.observe(this.#attribute(observation));
        const { body } = observation;
        if (body.kind === "client-event" && body.event.kind === "connected")
          this.#shareSteadyKeys();
      }
      this.detector.advance(view, nowUs());
    });
  }

  /** Returns the models of the processes that have made a call since the program was last started. */
  models(): readonly ClientModel[] {
    return this.#currentMembers().flatMap(({ modelId }) => this.detector.client(modelId) ?? []);
  }

  /** Returns the identity of a model's latest process. The web UI shows the model under that id. */
  identityOf(model: ClientModel): ClientIdentity {
    return this.#members.find(({ modelId }) => modelId === model.id)?.identity ?? model.identity!;
  }

  /** Returns true if a model's process has exited and no other process has replaced it. */
  hasEnded(model: ClientModel): boolean {
    const { pid } = this.identityOf(model);
    return pid !== 0 && !this.#context.program.isRunning(pid);
  }

  /** Returns how many instances have made a call, or null if a client's process is unknown. */
  connectedInstanceCount(): number | null {
    const identities = this.models().map((model) => this.identityOf(model));
    const pids = new Set(identities.map(({ pid, programPid = pid }) => programPid));
    return pids.has(0) ? null : pids.size;
  }

  /** Returns the program's leases that have had no key so far. */
  keylessLeases(): readonly Lease[] {
    // Only the leader's list shows a key that another process or a waiting Lock call has attached.
    const listed = this.#context.playground.stream.view().leases?.leases ?? [];
    const emptyIds = new Set(listed.filter((it) => it.keyCount === 0).map((it) => it.leaseId));
    const all = this.models().flatMap(({ leases }) => leases.leases());
    return all.filter(({ leaseId, group }) => group === null && emptyIds.has(leaseId));
  }

  /**
   * Takes the program's current keys as its steady state. Later processes inherit it, because they
   * may start during a fault, or with a probe as their first task.
   */
  recordSteadyKeys(): void {
    this.#steadyKeys = new Map();
    for (const { leases } of this.models()) leases.addToSteadyKeys(this.#steadyKeys);
    this.#shareSteadyKeys();
  }

  advance(): void {
    this.detector.advance(this.#context.playground.stream.view(), nowUs());
  }

  /**
   * Sets a fault, or ends all faults.
   *
   * @param models the processes that get the fault. By default these are all, including later ones.
   */
  async setFault(fault: ClientFaultAction, models?: readonly ClientModel[]): Promise<void> {
    const { cluster } = this.#context.playground;
    const own = (models ?? this.models()).map((model) => this.identityOf(model).id);
    const unknown = [...this.#byClientId]
      .filter(([id]) => !id.startsWith("pid-"))
      .map(([id]) => id);
    const all =
      models === undefined ? [...own, ...unknown, ...this.#rootPids.map(processClientId)] : own;
    const ids = fault === "restore" ? [...this.#faulty] : all;
    if (fault === "restore") this.#faulty.clear();
    else if (fault !== "reset") for (const id of ids) this.#faulty.add(id);
    await Promise.all([...new Set(ids)].map((id) => cluster.setClientFault(id, fault)));
  }

  /** Revokes the leases of earlier processes, whose locks would delay the current ones. */
  async revokeFormerLeases(): Promise<void> {
    const { cluster, stream } = this.#context.playground;
    await stream.caughtUp();
    // A lease may have expired in the meantime, or a new process may have adopted it.
    const adopted = new Set(
      this.models().flatMap(({ leases }) => leases.leases().map(({ leaseId }) => leaseId)),
    );
    const leases = this.#formerIds.flatMap((id) => this.detector.client(id)?.leases.leases() ?? []);
    for (const id of this.#formerIds) this.detector.forget(id);
    this.#formerIds = [];
    const former = leases.filter(({ leaseId }) => !adopted.has(leaseId));
    await Promise.allSettled(former.map(({ leaseId }) => cluster.revokeLease(leaseId)));
  }

  close(): void {
    this.#isClosed = true;
  }

  #shareSteadyKeys(): void {
    if (this.#steadyKeys === null) return;
    for (const { leases } of this.models()) leases.setSteadyKeys(this.#steadyKeys);
  }

  /** Returns the members. Resets them first if the program has restarted since the last call. */
  #currentMembers(): readonly Member[] {
    const rootPids = this.#context.program.rootPids();
    if (rootPids.join() !== this.#rootPids.join()) {
      this.#formerIds.push(...this.#members.map(({ modelId }) => modelId));
      this.#byClientId.clear();
      [this.#members, this.#rootPids] = [[], rootPids];
    }
    return this.#members;
  }

  #attribute(observation: Observation): Observation {
    const { body, timeUs } = observation;
    if (body.kind !== "client-event") return observation;
    const [{ clientId, event }, members] = [body, this.#currentMembers()];
    if (event.kind === "connected" && !this.#byClientId.has(clientId)) {
      const { client } = event;
      if (this.#isProgram(client)) {
        this.#byClientId.set(clientId, this.#memberFor(client));
        this.connectedAtUs = Math.min(this.connectedAtUs, timeUs);
      } else if (client.pid !== 0 && client.programPid === undefined) this.outsider = client;
      dropOldest(this.#byClientId, CLIENTS_MAX);
    }
    const member = this.#byClientId.get(clientId);
    if (member === undefined) return observation;
    // Refresh the LRU order, so that short-lived processes do not evict one that keeps calling.
    this.#byClientId.delete(clientId);
    this.#byClientId.set(clientId, member);
    if (member !== null) return { ...observation, body: { ...body, clientId: member.modelId } };
    if (["write", "read", "watch-created"].includes(event.kind)) {
      const now = { ...this.detector.cluster.now, atUs: timeUs };
      for (const { modelId } of members)
        this.detector.client(modelId)?.gap(["watch", "read", "write"], now);
    }
    return observation;
  }

  #isProgram({ pid, programPid = pid, agent }: ClientIdentity): boolean {
    if (this.#rootPids.length === 0) return false;
    if (pid !== 0)
      return this.#rootPids.includes(programPid) || this.#context.program.pids().includes(pid);
    // The client's pid is unknown. If no member has a known pid either, every client counts as the
    // program. Otherwise its user agent must match a member's.
    const known = this.#members.map(({ identity }) => identity);
    return known.every((each) => each.pid === 0) || known.some((each) => each.agent === agent);
  }

  #memberFor(identity: ClientIdentity): Member | null {
    const members = this.#members;
    const alike = members.filter((each) => each.identity.agent === identity.agent);
    if (identity.pid === 0 && members.length > 0)
      return alike.length > 1 ? null : (alike[0] ?? members[0]!);
    const predecessor = alike.find(({ identity: { pid, programPid } }) => {
      return (
        pid === 0 || (programPid === identity.programPid && !this.#context.program.isRunning(pid))
      );
    });
    if (predecessor !== undefined) return Object.assign(predecessor, { identity });
    if (members.length >= MEMBERS_MAX) return members.at(-1)!;
    const member = { modelId: `program ${identity.id} ${this.#rootPids.join()}`, identity };
    members.push(member);
    this.detector.pinnedIds.add(member.modelId);
    return member;
  }
}

export function usageProfileOf(models: readonly ClientModel[]): UsageProfile {
  const distinct = (of: (model: ClientModel) => readonly string[]): string[] => [
    ...new Set(models.flatMap(of)),
  ];
  return {
    agents: distinct(({ agents }) => [...agents]),
    language: models.find(({ language }) => language !== null)?.language ?? null,
    watches: distinct(({ watches }) =>
      watches.subscriptions().map(({ range }) => rangeText(range)),
    ),
    leases: models.flatMap(({ leases }) =>
      leases.leases().map((lease) => ({
        ttlMs: lease.ttlUs / 1000,
        isRenewed: lease.renewalCount > 0,
        keys: leases
          .registrations()
          .filter((each) => each.lease === lease)
          .map(({ key }) => keyText(key)),
      })),
    ),
    locks: distinct(({ leases }) =>
      leases.locks().map(({ key }) => keyText(key.replace(/\/$/u, ""))),
    ),
    readCount: sumOverModels(models, ({ traffic }) => traffic.readCount),
    writeCount: sumOverModels(models, ({ writes }) => writes.writeCount),
  };
}

export function sumOverModels(
  models: readonly ClientModel[],
  of: (model: ClientModel) => number,
): number {
  return models.reduce((sum, model) => sum + of(model), 0);
}
