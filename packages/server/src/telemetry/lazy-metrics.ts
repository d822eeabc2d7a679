/** Loads the metrics library on first use. Requests are not counted before that. */
import type { MetricSources } from "./metric-sources.ts";
import type { Metrics } from "./metrics.ts";

export class LazyMetrics {
  readonly #sources: MetricSources;
  #loading: Promise<Metrics> | null = null;
  #metrics: Metrics | null = null;

  constructor(sources: MetricSources) {
    this.#sources = sources;
  }

  readonly load = (): Promise<Metrics> => {
    this.#loading ??= this.#load();
    return this.#loading;
  };

  readonly requestEnded: Metrics["requestEnded"] = (method, code, seconds, request) =>
    this.#metrics?.requestEnded(method, code, seconds, request);

  async close(): Promise<void> {
    (await this.#loading)?.close();
  }

  async #load(): Promise<Metrics> {
    const { createMetrics } = await import("./metrics.ts");
    this.#metrics = createMetrics(this.#sources);
    return this.#metrics;
  }
}
