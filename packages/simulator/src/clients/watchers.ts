/**
 * The watch workload: clients watch keys for a whole run, move between nodes and check every event.
 */
import { WatchJudge } from "@raftarium/checker";
import type { Written } from "@raftarium/checker";
import type { WatchCreation, WatchNotice } from "@raftarium/kv";
import { prefixEnd } from "@raftarium/kv";
import { KEY_PREFIX } from "../base/commands.ts";
import type { Run } from "./run.ts";
import { asciiOf, bytesOfAscii } from "../base/text.ts";
import { linkTimes } from "./virtual-client.ts";
import { Watcher } from "./watcher.ts";

/** Mean interval at which a client switches nodes even though its connection is healthy. */
const MOVE_US = 3_000_000;
/** Delay before a client reconnects after losing its stream. */
const AGAIN_US = 100_000;
/** Possible distances of a watch's start revision behind the current revision. */
const REVISIONS_BACK = [0, 1, 5, 30];
const SLOW_READ_US = 500_000;
const EVENT_BYTES = [100, 50_000];
/** Interval between progress requests for watches that have not caught up. */
const PROGRESS_US = 200_000;

const ALL = Uint8Array.of(0);

interface Watching {
  readonly watcher: Watcher;
  isConnected: boolean;
  askedUs: number;
}

export class Watchers {
  readonly #run: Run;
  readonly #all: readonly Watching[];
  #isOver = false;

  constructor(run: Run) {
    this.#run = run;
    this.#all = Array.from({ length: run.swarm.watcherCount }, () => this.#create());
    for (const one of this.#all) this.#move(one, run.chance.tail(MOVE_US));
  }

  #create(): Watching {
    const { timeline, fleet, chance, oracle, checker, counts } = this.#run;
    const { wanted, wants } = this.#drawWanted();
    const written = (revision: number): readonly Written[] => {
      oracle.advance();
      return oracle.writtenAt(revision);
    };
    const isSlow = chance.happens(0.3);
    let firstRevision = 0;
    let judge: WatchJudge | null = null;
    // The check starts at the first response after creation, because until then a reconnecting Go client
    // may move its start back by one revision.
    const check = (): WatchJudge => (judge ??= new WatchJudge(firstRevision, written, wants));
    const demand = (problem: string | null): void => {
      if (problem === null) return;
      const where = `at node ${watcher.nodeId}`;
      checker.report({
        invariant: "whole watches",
        explanation: `${where} ${problem}`,
        nodeIds: [watcher.nodeId],
      });
    };
    const ports = {
      timeline,
      fleet,
      linkUs: linkTimes(chance),
      readUs: () => (isSlow && !this.#isOver ? chance.tail(SLOW_READ_US) : 0),
      eventBytes: chance.pick(EVENT_BYTES),
    };
    const noticed = ({ canceled = false, compactRevision = 0n, revision }: WatchNotice): void => {
      if (!canceled) return demand(check().passed(revision));
      counts.add("watch met a compaction");
      demand(check().compacted(Number(compactRevision)));
      this.#goElsewhere(one);
    };
    const watcher = new Watcher(ports, wanted, {
      created: (revision) => {
        firstRevision = revision;
        // Just after a reconnection, the node is most likely to be behind the client.
        watcher.askProgress();
      },
      noticed,
      heard: (events) =>
        demand(
          check().heard(
            events.map(({ key, kv, revision }) => ({
              key: asciiOf(key),
              value: kv === null ? null : asciiOf(kv.value),
              revision,
            })),
          ),
        ),
      lost: () => this.#goElsewhere(one),
    });
    const one: Watching = { watcher, isConnected: false, askedUs: 0 };
    return one;
  }

  /**
   * Samples a watch on all keys, the workload's keys or one key, sometimes with an event filter.
   */
  #drawWanted(): { wanted: WatchCreation; wants: (written: Written) => boolean } {
    const { chance } = this.#run;
    const prefix = bytesOfAscii(KEY_PREFIX);
    const [range, hasKey] = chance.pick([
      [{ key: ALL, rangeEnd: ALL }, () => true],
      [{ key: prefix, rangeEnd: prefixEnd(prefix) }, (key: string) => key.startsWith(KEY_PREFIX)],
      [{ key: bytesOfAscii(`${KEY_PREFIX}1`) }, (key: string) => key === `${KEY_PREFIX}1`],
    ] as const);
    const filter = chance.pick([{}, {}, { noPut: true }, { noDelete: true }]);
    const { noPut = false, noDelete = false } = filter as { noPut?: boolean; noDelete?: boolean };
    return {
      wanted: { ...range, ...filter },
      wants: ({ key, value }) => hasKey(key) && !(value === null ? noDelete : noPut),
    };
  }

  #move(one: Watching, afterUs: number): void {
    const { timeline, chance } = this.#run;
    timeline.after(1 + afterUs, () => {
      if (this.#isOver) return;
      this.#connect(one, chance.pick(this.#run.fleet.all).nodeId);
      this.#move(one, chance.tail(MOVE_US));
    });
  }

  #connect(one: Watching, nodeId: number): void {
    const { oracle, chance, counts } = this.#run;
    const { watcher } = one;
    if (watcher.nodeId === 0 && chance.happens(0.5)) {
      watcher.next = Math.max(0, oracle.revision() - chance.pick(REVISIONS_BACK));
    }
    if (watcher.next > 0) counts.add("watch went on at another node");
    one.isConnected = true;
    watcher.connect(nodeId);
  }

  #goElsewhere(one: Watching): void {
    one.isConnected = false;
    const { timeline, chance, fleet } = this.#run;
    timeline.after(AGAIN_US, () => {
      if (!one.isConnected && !this.#isOver) this.#connect(one, chance.pick(fleet.all).nodeId);
    });
  }

  /** Returns true once every watch has caught up. Moves lagging watches to one of `nodeIds`. */
  haveHeardAll(nodeIds: readonly number[]): boolean {
    this.#isOver = true;
    const { timeline, oracle, chance } = this.#run;
    const behind = this.#all.filter(({ watcher }) => watcher.next <= oracle.revision());
    for (const one of behind) {
      const { watcher, isConnected, askedUs } = one;
      if (timeline.nowUs() - askedUs < PROGRESS_US) continue;
      one.askedUs = timeline.nowUs();
      // Reconnecting also discards a slow reader's backlog of unread responses.
      if (!isConnected || askedUs === 0 || !nodeIds.includes(watcher.nodeId))
        this.#connect(one, chance.pick(nodeIds));
      else watcher.askProgress();
    }
    return behind.length === 0;
  }
}
