/** Tests what a leader records when most voters have diverged. */
import { expect, test } from "vitest";
import { decideCheckpoint } from "./checkpoints.ts";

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
  const state = { clusterVersion: 2, hashIndex: 9, tiedIndex: 0, disputes: [] };
  const verifier = { own: { index: 9, hash: hashes[0] }, canHash: true, unverifiedIndex: 8 };
  const configuration = { voters: [1, 2, 3], votersOutgoing: [] };
  const survey = { configuration, poll: { count: 0 }, reports, latest: reports, awaited: [] };
  return decideCheckpoint({ state, verifier } as never, survey as never, false);
}

test("diverged nodes cannot outvote the healthy one, whose commands are then disputed", () => {
  expect(decide([7, -8, -8])).toMatchObject({ hashIndex: 0, disputed: { firstIndex: 8 } });
});

test("a diverged node that has the healthy state again completes a majority", () => {
  expect(decide([7, -7, -8])).toMatchObject({ hashIndex: 9, hash: 7, disputed: null });
});

test("a diverged node does not decide a tie", () => {
  expect(decide([7, 8, -8])).toMatchObject({ hashIndex: 0, tiedIndex: 8 });
});
