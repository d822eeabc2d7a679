/** Starts today's node on the logs, snapshots and backups that earlier releases wrote for custom state machines. */
import { beforeAll, expect, test } from "vitest";
import * as server from "../../../apps/raftarium/libraries/server.ts";
import { unpackFolder } from "../../../tools/release/archive.ts";
import { compareVersions } from "../../../tools/release/checkout.ts";
import {
  listJobs,
  proposeAll,
  startMachine,
  withoutJobTimes,
  type MachineNode,
  type RecordedMachine,
} from "../../../tools/release/machine-data.ts";
import type { ReleaseRecord } from "../../../tools/release/records.ts";
import { eventually } from "../processes/spawn.ts";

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

/** Checks that a handler gets each of these jobs once, and that the cluster applies each command once. */
async function expectJobsToComplete(
  running: MachineNode,
  { jobs: keys = [], attempts = {} }: RecordedMachine,
): Promise<void> {
  const handled: server.JobAttempt<never>[] = [];
  running.work!((_command, job) => void handled.push(job));
  await eventually("the end of the jobs", async () => (await listJobs(running)).length === 0);
  // Retries alternate with first attempts.
  const ordered = handled.toSorted((a, b) => a.attempt - b.attempt);
  const expected = keys.map((key) => ({ key, attempt: 1, ...attempts[key] }));
  expect(ordered, "the handler's calls").toMatchObject(
    expected.toSorted((a, b) => a.attempt - b.attempt),
  );
  const completed = (await running.state()).find((line) => line.startsWith("completed jobs = "))!;
  const counts = keys.map((key) => completed.split(JSON.stringify(key)).length - 1);
  expect(counts, "the number of commands for each job").toEqual(keys.map(() => 1));
}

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

  const machines = record.json("machines.json") as RecordedMachine[];

  if (compareVersions(record.version, "0.20.0") >= 0) {
    test.each(["log", "snapshot", "backup"])("the record has a retried job in a %s", (storage) => {
      const { jobs } = machines.find(({ name }) => name === `values-${storage}`)!;
      expect(jobs).toContainEqual(expect.stringMatching(/^retried /));
    });
  }

  // Each snapshot waits for a periodic checkpoint, so the nodes run concurrently.
  test.concurrent.each(machines)(
    "$name has the release's state, accepts the release's commands, and survives restarts",
    async (recorded) => {
      const { jobs = [] } = recorded;
      let state: readonly string[] = withoutJobTimes(recorded.state);
      if (jobs.length > 0) {
        // The handler must be gone before the commands below enqueue further jobs.
        await using working = await startMachine(server, folder, recorded);
        expect(await working.state(), "before the jobs run").toEqual(state);
        expect(await listJobs(working)).toEqual(jobs);
        await expectJobsToComplete(working, recorded);
        state = await working.state();
      }
      {
        await using upgraded = await startMachine(server, folder, recorded);
        expect(await upgraded.state(), "after the upgrade").toEqual(state);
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
