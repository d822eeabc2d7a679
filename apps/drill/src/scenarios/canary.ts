/**
 * Detects nodes that are healthy but too slow to serve, as on an overloaded host. A program whose
 * calls time out on such nodes must not be blamed for its silence.
 */
import { createClient } from "@connectrpc/connect";
import { SECOND_US } from "@raftarium/drill";
import { KV } from "@raftarium/protocol/etcd";
import type { ClusterController } from "@raftarium/app-playground/cluster/cluster";
import { nowUs } from "@raftarium/system/event-loop";

const INTERVAL_US = SECOND_US;
/** A read that takes this long would exceed the deadline of many clients. */
const SLOW_US = SECOND_US;
const CALL_OPTIONS = { timeoutMs: 10_000 };

export class StallCanary {
  readonly #cluster: Pick<ClusterController, "processes" | "route">;
  #sentUs = -Infinity;
  #isPending = false;
  #wasSlow = false;

  constructor(cluster: Pick<ClusterController, "processes" | "route">) {
    this.#cluster = cluster;
  }

  /** Returns true if the latest reads were slow or failed. Sends the next ones when they are due. */
  isSlow(): boolean {
    const elapsedUs = nowUs() - this.#sentUs;
    if (this.#isPending) return this.#wasSlow || elapsedUs > SLOW_US;
    if (elapsedUs >= INTERVAL_US) void this.#readAll();
    return this.#wasSlow;
  }

  async #readAll(): Promise<void> {
    [this.#sentUs, this.#isPending] = [nowUs(), true];
    const running = this.#cluster.processes().filter(({ health }) => health === "running");
    const results = await Promise.allSettled(
      running.map(async ({ nodeId }) => {
        const kv = createClient(KV, this.#cluster.route(nodeId).transport);
        return kv.range({ key: new Uint8Array(1), countOnly: true }, CALL_OPTIONS);
      }),
    );
    const hasFailed = results.some(({ status }) => status === "rejected");
    this.#wasSlow = hasFailed || nowUs() - this.#sentUs > SLOW_US;
    this.#isPending = false;
  }
}
