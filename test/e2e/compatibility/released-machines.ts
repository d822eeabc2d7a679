/** Starts today's node on the logs and snapshots that earlier releases wrote for custom state machines. */
import { beforeAll, expect, test } from "vitest";
import * as server from "../../../apps/raftarium/libraries/server.ts";
import { unpackFolder } from "../../../tools/release/archive.ts";
import {
  proposeAll,
  startMachine,
  type RecordedMachine,
} from "../../../tools/release/machine-data.ts";
import type { ReleaseRecord } from "../../../tools/release/records.ts";

/** Cluster version 4 deliberately rejects these commands, whose values earlier releases changed. */
const LOSSY_COMMANDS = [
  // Up to 0.16.0, this command stores a Buffer.
  "plain",
  "preallocated array",
  "array with a hole",
  "array subclass",
  "match",
  "getter",
  "symbol key",
  "non-enumerable property",
  "built-ins with properties",
  "skipped index",
  "longer array",
  "deleted item",
];

/** Cluster version 5 deliberately rejects the time 0.5, which this command of 0.17.0 schedules. */
const IMPLAUSIBLE_TIME_COMMAND = "timers";

export function testReleasedMachines(record: ReleaseRecord): void {
  const exceptions = [
    ...LOSSY_COMMANDS,
    ...(record.version === "0.17.0" ? [IMPLAUSIBLE_TIME_COMMAND] : []),
  ];
  // Each test has its own data directory in this folder.
  let folder: string;
  beforeAll(() => {
    folder = unpackFolder(record.path("machines.archive.gz"));
  });

  // Each snapshot waits for a periodic checkpoint, so the nodes run concurrently.
  test.concurrent.each(record.json("machines.json") as RecordedMachine[])(
    "$name has the release's state, accepts the release's commands, and survives restarts",
    async (recorded) => {
      let state: readonly string[];
      {
        await using upgraded = await startMachine(server, folder, recorded);
        expect(await upgraded.state(), "after the upgrade").toEqual(recorded.state);
        const accepted = await proposeAll(upgraded);
        expect(
          recorded.accepted.filter((name) => ![...accepted, ...exceptions].includes(name)),
          "rejected commands",
        ).toEqual([]);
        state = await upgraded.state();
      }
      for (const source of ["the log", "a new snapshot"]) {
        await using restarted = await startMachine(server, folder, recorded);
        expect(await restarted.state(), `after a restart from ${source}`).toEqual(state);
        await restarted.node.snapshot();
        expect(restarted.node.status()).toMatchObject({ state: "running", divergedIndex: null });
      }
    },
  );
}
