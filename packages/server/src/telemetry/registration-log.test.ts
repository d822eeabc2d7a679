/** Tests which voters count as unregistered, and how excluded peers are reported. */
import { foundingConfiguration, type RaftStatus } from "@raftarium/node";
import { expect, test, vi } from "vitest";
import {
  createRegistrationLog,
  unregisteredVoters,
  withExcludedPeers,
} from "./registration-log.ts";

const members = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };

function leader(
  configuration: RaftStatus["configuration"],
  peers: Record<number, { directoryId: number; matchIndex: number }>,
): RaftStatus {
  const progress = Object.entries(peers).map(([id, progressOfPeer]) => ({
    nodeId: Number(id),
    ...progressOfPeer,
  }));
  return { id: 1, role: "leader", configuration, configurationIndex: 4, progress } as never;
}

test("a voter is unregistered until it has reported its directory id and stored all ids", () => {
  const reported = { directoryId: 12, matchIndex: 3 };
  const silent = { directoryId: 0, matchIndex: 0 };
  expect(unregisteredVoters(leader(members, { 2: reported, 3: silent }))).toEqual([3]);
  const identities = { clusterId: 11, directories: { 1: 11, 2: 12, 3: 13 } };
  const stored = { directoryId: 13, matchIndex: 4 };
  const registered = { ...members, identities };
  expect(unregisteredVoters(leader(registered, { 2: reported, 3: stored }))).toEqual([2]);
  expect(unregisteredVoters(leader(registered, { 2: stored, 3: stored }))).toEqual([]);
});

test("a new leader reports a silent voter only if its directory id is not registered", () => {
  const peers = { 2: { directoryId: 0, matchIndex: 5 }, 3: { directoryId: 0, matchIndex: 0 } };
  const withIds = (directories: Record<number, number>) =>
    leader({ ...members, identities: { clusterId: 11, directories } }, peers);
  expect(unregisteredVoters(withIds({ 1: 11, 2: 12, 3: 13 }))).toEqual([]);
  expect(unregisteredVoters(withIds({ 1: 11, 2: 12 }))).toEqual([3]);
});

test("a settled leader warns about an added voter that stays unregistered for the grace period", () => {
  const log = { info: vi.fn<() => void>(), warn: vi.fn<() => void>() };
  const report = createRegistrationLog(log);
  const identities = { clusterId: 11, directories: { 1: 11, 2: 12 } };
  const peers = { 2: { directoryId: 12, matchIndex: 5 } };
  const settled = leader({ ...members, voters: [1, 2], identities }, peers);
  const grown = { ...leader({ ...members, identities }, peers), configurationIndex: 5 };
  for (let second = 0; second < 30; second++) report(second < 20 ? settled : grown, second * 1000);
  expect(log.warn).not.toHaveBeenCalled();
  for (let second = 30; second < 60; second++) report(grown, second * 1000);
  expect(log.warn.mock.calls).toEqual([[{ nodeIds: [3] }, expect.stringContaining("undetected")]]);
});

test("a connected peer with a mismatched directory id is reported as unreachable", () => {
  const configuration = foundingConfiguration({});
  const reasons = withExcludedPeers(new Map([[2, null]]), { strangers: [2], configuration });
  expect(reasons.get(2)).toContain("another data directory than the cluster knows");
  expect(withExcludedPeers(new Map([[2, null]]), { configuration }).get(2)).toBeNull();
});

test("a restored node blames the restore for peers of another cluster", () => {
  const identities = { clusterId: 555, directories: {} };
  const configuration = { ...foundingConfiguration({}), identities };
  const reason = withExcludedPeers(new Map(), { strangers: [2], configuration }).get(2);
  expect(reason).toMatch(/this node was restored.*leave them running, and replace this member/);
});
