/** A client that watches a future revision, and then writes past it in a burst. */
import { KV } from "@raftarium/protocol/etcd";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { VirtualClient, onceAt } from "@raftarium/sim-environment/clients/virtual-client";
import { WatchClient, type OnWatchResponse } from "@raftarium/sim-environment/clients/watch-client";
import type { RunContext } from "./run-context.ts";

const INTERVAL_US = 1_500_000;
const BURST_WRITES = 6;
const KEY = "future";

/** @param createCheck returns the check for the responses of a watch that starts at `revision` */
export function watchFutureRevisions(
  run: RunContext,
  createCheck: (key: string, revision: number, nodeId: number) => OnWatchResponse,
  isOver: () => boolean,
): void {
  const { rng, timeline, fleet, responseChecker } = run;
  const client = new VirtualClient(run, "future watcher");
  const request = { key: encodeAscii(KEY), value: encodeAscii("1") };
  let check: OnWatchResponse;
  const watcher = new WatchClient(
    { client },
    { key: request.key },
    {
      created(revision) {
        check = createCheck(KEY, revision, watcher.nodeId);
        if (isOver()) return;
        for (let count = 0; count < BURST_WRITES; count += 1)
          client.call(KV.method.put, request, onceAt(watcher.nodeId, "write"), () => {});
      },
      onResponse: (response) => check(response),
      lost() {},
    },
  );
  const reopen = (): void => {
    if (isOver()) return watcher.disconnect();
    watcher.next = responseChecker.revision() + rng.integer(2, BURST_WRITES);
    watcher.connect(rng.pick(fleet.all).nodeId);
    timeline.after(1 + rng.tail(INTERVAL_US), reopen);
  };
  timeline.after(INTERVAL_US, reopen);
}
