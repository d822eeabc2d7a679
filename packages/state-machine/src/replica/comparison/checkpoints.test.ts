/** Tests what a leader decides when voters have diverged. */
import { expect, test } from "vitest";
import { LATEST_CLUSTER_VERSION } from "@raftarium/node";
import { decideCheckpoint } from "./checkpoints.ts";
import { planSwitch } from "../switches/switches.ts";

/** Node 1 leads, and has acknowledged a command. A negative hash is that of a diverged node. */
function decide(hashes: number[]) {
  const reports = new Map(
    hashes.map((hash, at) => {
      const acknowledged = at === 0 ? { firstIndex: 8, lastIndex: 8 } : null;
      return [
        at + 1,
        { checksums: [], hashIndex: 9, hash: Math.abs(hash), isDiverged: hash < 0, acknowledged },
      ];
    }),
  );
  const state = {
    clusterVersion: LATEST_CLUSTER_VERSION,
    hashIndex: 9,
    tiedIndex: 0,
    disputes: [],
  };
  const verifier = { own: { index: 9, hash: hashes[0] }, canHash: true, unverifiedIndex: 8 };
  const configuration = { voters: [1, 2, 3], votersOutgoing: [] };
  const survey = { configuration, poll: { count: 0 }, reports, latest: reports, awaited: [] };
  return decideCheckpoint({ state, health: {}, verifier } as never, survey as never, false);
}

test("diverged nodes cannot outvote the healthy one, whose commands are then disputed", () => {
  expect(decide([7, -8, -8])).toMatchObject({ hashIndex: 0, disputed: { firstIndex: 8 } });
});

test("a diverged node that has the healthy state again completes a majority", () => {
  expect(decide([7, -7, -8])).toMatchObject({ hashIndex: 9, hash: 7, disputed: null });
});

test("the checkpoint that outvotes a node also disputes the commands that it has acknowledged", () => {
  expect(decide([7, 8, 8])).toMatchObject({ hash: 8, disputed: { firstIndex: 8, lastIndex: 8 } });
  expect(decide([7, 7, 8])).toMatchObject({ hash: 7, disputed: null });
});

test("a diverged node does not decide a tie", () => {
  expect(decide([7, 8, -8])).toMatchObject({ hashIndex: 0, tiedIndex: 8 });
});

test("a divergence blocks a switch, which would prevent a rollback", () => {
  const targetOf = (isDiverged: boolean) => {
    const report = {
      clusterVersion: LATEST_CLUSTER_VERSION,
      latestVersion: 2,
      triedVersion: 2,
      trialError: "",
      isDiverged,
    };
    const configuration = { voters: [1], votersOutgoing: [], learners: [] };
    const replica = { state: { clusterVersion: LATEST_CLUSTER_VERSION, version: 1, tiedIndex: 0 } };
    return planSwitch(replica as never, { configuration, latest: new Map([[1, report]]) } as never)
      .target;
  };
  expect([targetOf(false), targetOf(true)]).toEqual([
    { clusterVersion: LATEST_CLUSTER_VERSION, version: 2 },
    null,
  ]);
});
