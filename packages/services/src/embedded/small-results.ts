/** Estimates from recent commands whether proposals may take a route that suits only small results. */
import type { Replica } from "@raftarium/state-machine/replica";

const [RUN_LENGTH_MIN, RUN_LENGTH_MAX] = [16, 256];

/** Every node sees every result, including those of commands that other nodes proposed. */
export class SmallResults {
  /**
   * The number of small results to expect between two large ones. Each small result adds one, and each
   * large one halves it, so a rare large result leaves the route open.
   */
  runLength = RUN_LENGTH_MIN;

  constructor({ listeners }: Pick<Replica, "listeners">, bytesMax: { readonly value: number }) {
    listeners.add({
      onCommand: (_number, _command, result) => {
        const isLarge = result.length > bytesMax.value;
        this.runLength = isLarge
          ? this.runLength >> 1
          : Math.min(this.runLength + 1, RUN_LENGTH_MAX);
      },
    });
  }

  get areUsual(): boolean {
    return this.runLength >= RUN_LENGTH_MIN;
  }
}
