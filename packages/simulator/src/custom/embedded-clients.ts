/** Makes requests as a program that embeds a node does, with the real embedded client. */
import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { LocalClient, type LocalRequest, type RaftError } from "@raftarium/services";
import { createController } from "@raftarium/sim-environment/base/controller";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunningNode } from "@raftarium/sim-environment/environment/process-ports";
import type { RunContext } from "../clients/run-context.ts";

export type LocalOutcome<Value> =
  | { readonly outcome: "ok"; readonly value: Value }
  | { readonly outcome: "failed" | "unknown" };

/** Fraction of requests whose signal is aborted. */
const ABORT_SHARE = 0.15;

function ignore(): void {}

export class EmbeddedClients {
  readonly #run: RunContext;
  readonly #clients = new WeakMap<RunningNode, LocalClient>();
  readonly #usesBatches: boolean;

  constructor(run: RunContext, usesBatches: boolean) {
    this.#usesBatches = usesBatches;
    this.#run = run;
  }

  /** Makes a request inside a process. Its outcome is unknown if the process exits. */
  call<I extends DescMessage, O extends DescMessage>(
    request: LocalRequest<I, O>,
    done: (outcome: LocalOutcome<MessageShape<O>>) => void,
    process: VirtualProcess = this.#run.rng.pick(this.#run.fleet.all),
  ): void {
    const { rng } = this.#run;
    const hangUp = process.connect(() => done({ outcome: "unknown" }));
    if (hangUp === null) return done({ outcome: "failed" });
    const finish: typeof done = (outcome) => {
      hangUp();
      done(outcome);
    };
    process.inside((running) => {
      const controller = createController();
      const isAborted = rng.happens(ABORT_SHARE);
      if (isAborted)
        running.server().host.loop.after(rng.tail(rng.pick([5, 500])), () => controller.abort());
      const execute = this.clientOf(running).call(
        request,
        isAborted ? { signal: controller.signal } : {},
      );
      execute(
        (value) => finish({ outcome: "ok", value }),
        (error) => finish(error as RaftError),
      );
    });
  }

  /** Makes a request that is never aborted. */
  callPatiently<I extends DescMessage, O extends DescMessage>(
    request: LocalRequest<I, O>,
    process: VirtualProcess,
    timeoutMs: number,
    onResponse: () => void = ignore,
  ): void {
    process.inside((running) =>
      this.clientOf(running).call(request, { timeoutMs })(onResponse, ignore),
    );
  }

  clientOf(running: RunningNode): LocalClient {
    const known = this.#clients.get(running);
    if (known !== undefined) return known;
    const { rng, swarm } = this.#run;
    const { node } = running;
    const {
      host,
      forwarded: { methods },
      services: { coordinator, batcher },
    } = running.server();
    // The client takes another path while it is observed, and a real observer must not change the run.
    const isObserved = rng.happens(0.3);
    const client = new LocalClient({
      node,
      methods,
      coordinator,
      batcher: this.#usesBatches ? batcher : null,
      host: { ...host, observing: () => isObserved },
      timeoutMs: swarm.requestTimeoutUs / 1000,
      // A limit of one byte admits one proposal at a time, which rules out batches.
      bytesMax: rng.pick(this.#usesBatches ? [1, 100, 2 ** 20, 2 ** 20] : [1, 2 ** 20]),
    });
    let seen = node.basicStatus();
    host.onTimeAdvance(() => {
      const before = seen;
      seen = node.basicStatus();
      if (seen.term !== before.term || seen.leaderId !== before.leaderId) client.leaderChanged();
    });
    this.#clients.set(running, client);
    return client;
  }
}
