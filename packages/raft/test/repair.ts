/** The logs of the paper's Figure 7, and a leader that repairs a follower's log. */
import type { Term } from "../src/index.ts";
import { Driver, only, optionsFor, recoveredWith, type Prefix } from "./driver.ts";
import { data } from "./snapshots.ts";

export const FIGURE_7_LEADER: readonly Term[] = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
export const FIGURE_7_FOLLOWERS: Readonly<Record<string, readonly Term[]>> = {
  a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
  b: [1, 1, 1, 4],
  c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
  d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
  e: [1, 1, 1, 4, 4, 4, 4],
  f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
};

/** A leader that has just won term 8 and appended its no-op, and one of its two followers. */
export class Repair {
  readonly leader: Driver;
  readonly follower: Driver;
  rejectionCount = 0;

  constructor(
    leaderLog: readonly Term[],
    followerLog: readonly Term[],
    leaderPrefix: Prefix = {},
    followerPrefix: Prefix = {},
  ) {
    this.leader = new Driver(
      optionsFor(1, { recovered: recoveredWith(7, leaderLog, leaderPrefix) }),
    );
    this.follower = new Driver(
      optionsFor(2, { recovered: recoveredWith(7, followerLog, followerPrefix) }),
    );
    this.leader.lead(3);
  }

  /** Delivers the leader's requests and the follower's responses, `roundTrips` times. */
  exchange(roundTrips: number): this {
    const { leader, follower } = this;
    for (let round = 0; round < roundTrips; round++) {
      for (const { to, message } of leader.sent()) if (to === 2) follower.receive(1, message);
      for (const { message } of follower.sent()) {
        if (message.type === "append-entries-response" && !message.success) this.rejectionCount++;
        for (const read of only(leader.receive(2, message), "read-snapshot-chunk")) {
          leader.step({ ...read, kind: "snapshot-chunk", data, done: true });
        }
      }
    }
    return this;
  }
}
