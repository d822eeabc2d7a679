/** Follows the program under test in the observations, as one client however many processes it has. */
import { Detector, keyText, rangeText, type ClientModel } from "@raftarium/drill";
import type { ClientFaultAction } from "@raftarium/faults";
import { processClientId, type ClientIdentity, type Observation } from "@raftarium/observer";
import { nowUs } from "@raftarium/app-playground/base/clock";
import type { DrillContext, Profile } from "./scenario.ts";

/** Limits the number of a program's clients, each of which needs its own fault. */
const CLIENTS_MAX = 16;

export class Subject {
  readonly detector = new Detector();
  readonly #context: Pick<DrillContext, "playground" | "program">;
  /** The process whose clients are in `#clients`. */
  #pid = 0;
  /** The identities under which the nodes know the program. A daemon has its own. */
  readonly #clients = new Map<string, ClientIdentity>();
  /** The models of earlier processes, whose leases may still exist. */
  #formerIds: string[] = [];
  readonly #faulty = new Set<string>();
  #isClosed = false;

  constructor(context: Pick<DrillContext, "playground" | "program">) {
    this.#context = context;
    context.playground.stream.onChange((view, observations) => {
      if (this.#isClosed) return;
      for (const observation of observations) this.detector.observe(this.#attribute(observation));
      this.detector.advance(view, nowUs());
    });
  }

  /** Returns the model of the current process, or undefined if it has made no call. */
  model(): ClientModel | undefined {
    return this.detector.client(this.#modelId());
  }

  /** Returns the id under which the web UI shows the program. */
  clientId(): string {
    const id = this.#modelId();
    return this.#clients.has(id) ? id : (this.#clients.keys().next().value ?? id);
  }

  advance(): void {
    this.detector.advance(this.#context.playground.stream.view(), nowUs());
  }

  /** Sets a fault on all of the program's clients, or ends it on all that had one. */
  async setFault(fault: ClientFaultAction): Promise<void> {
    const { cluster } = this.#context.playground;
    const ids =
      fault === "restore" ? [...this.#faulty] : [this.#modelId(), ...this.#clients.keys()];
    if (fault === "restore") this.#faulty.clear();
    else if (fault !== "reset") for (const id of ids) this.#faulty.add(id);
    await Promise.all([...new Set(ids)].map((id) => cluster.setClientFault(id, fault)));
  }

  /** Revokes the leases of earlier processes, whose locks would delay the current one. */
  async revokeFormerLeases(): Promise<void> {
    const { cluster, stream } = this.#context.playground;
    await stream.caughtUp();
    this.#modelId();
    const leases = this.#formerIds.flatMap((id) => this.detector.client(id)?.leases.leases() ?? []);
    for (const id of this.#formerIds) this.detector.forget(id);
    this.#formerIds = [];
    // A lease may have expired in the meantime, or the new process may have adopted it.
    const adopted = new Set(
      this.model()
        ?.leases.leases()
        .map(({ leaseId }) => leaseId),
    );
    const former = leases.filter(({ leaseId }) => !adopted.has(leaseId));
    await Promise.allSettled(former.map(({ leaseId }) => cluster.revokeLease(leaseId)));
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Returns the id of the current process's model, after noticing a restart. */
  #modelId(): string {
    const pid = this.#context.program.pid();
    if (pid !== this.#pid) {
      this.#formerIds.push(processClientId(this.#pid));
      this.#clients.clear();
      this.#pid = pid;
      this.detector.pinnedId = processClientId(pid);
    }
    return processClientId(pid);
  }

  #attribute(observation: Observation): Observation {
    const { body } = observation;
    if (body.kind !== "client-event") return observation;
    const clientId = this.#modelId();
    if (body.event.kind === "connected" && this.#isNewClient(body.event.client)) {
      this.#clients.set(body.clientId, body.event.client);
    }
    if (body.clientId === clientId || !this.#clients.has(body.clientId)) return observation;
    return { ...observation, body: { ...body, clientId } };
  }

  #isNewClient({ id, pid, agent }: ClientIdentity): boolean {
    if (this.#pid === 0 || this.#clients.has(id) || this.#clients.size >= CLIENTS_MAX) return false;
    if (pid !== 0) return pid === this.#pid || this.#context.program.pids().includes(pid);
    // Where the nodes cannot find any process, every client counts as the program. If only one
    // search has failed, the user agent decides.
    const known = [...this.#clients.values()];
    return known.every((each) => each.pid === 0) || known.some((each) => each.agent === agent);
  }
}

export function profileOf(model: ClientModel): Profile {
  const { agents, language, watches, leases, traffic, writes } = model;
  const registrations = leases.registrations();
  return {
    agents: [...agents],
    language,
    watches: [...new Set(watches.subscriptions().map(({ range }) => rangeText(range)))],
    leases: leases.leases().map((lease) => ({
      ttlMs: lease.ttlUs / 1000,
      isRenewed: lease.renewalCount > 0,
      keys: registrations.filter((each) => each.lease === lease).map(({ key }) => keyText(key)),
    })),
    locks: leases.locks().map(({ key }) => keyText(key.replace(/\/$/u, ""))),
    readCount: traffic.readCount,
    writeCount: writes.writeCount,
  };
}
