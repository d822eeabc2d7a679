/**
 * Cluster time for the link gate. It follows the cluster's speed and stops while the cluster is
 * frozen.
 */

/** A clock for cluster time, which runs at `speed` times wall-clock time and stops while frozen. */
export class ClusterClock {
  readonly #nowUs: () => number;
  #speed = 1;
  #frozen = true;
  /**
   * The wall-clock time at which the speed or the frozen state last changed. `#clusterUs` is the
   * cluster time at that moment.
   */
  #wallUs: number;
  #clusterUs = 0;

  /** Creates a frozen clock. `nowUs` returns the host's monotonic time in microseconds. */
  constructor(nowUs: () => number) {
    this.#nowUs = nowUs;
    this.#wallUs = nowUs();
  }

  get frozen(): boolean {
    return this.#frozen;
  }

  get speed(): number {
    return this.#speed;
  }

  /** Sets the speed and the frozen state. Returns false if neither changed. */
  set(speed: number, frozen: boolean): boolean {
    if (speed === this.#speed && frozen === this.#frozen) return false;
    const nowUs = this.#nowUs();
    this.#clusterUs = this.#toClusterUs(nowUs);
    this.#wallUs = nowUs;
    this.#speed = speed;
    this.#frozen = frozen;
    return true;
  }

  /** Advances the clock if it is frozen. */
  advance(us: number): void {
    if (this.#frozen) this.#clusterUs += us;
  }

  nowUs(): number {
    return this.#toClusterUs(this.#nowUs());
  }

  /** Returns the cluster time elapsed since `wallUs`, assuming the current speed throughout. */
  sinceUs(wallUs: number): number {
    return this.#frozen ? 0 : Math.max(0, this.#nowUs() - wallUs) * this.#speed;
  }

  /** Converts a cluster time to wall-clock time, assuming that the speed does not change. */
  toWallUs(clusterUs: number): number {
    return this.#wallUs + (clusterUs - this.#clusterUs) / this.#speed;
  }

  #toClusterUs(wallUs: number): number {
    return this.#frozen ? this.#clusterUs : this.#clusterUs + (wallUs - this.#wallUs) * this.#speed;
  }
}
