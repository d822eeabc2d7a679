/** Tests when a playground reports that it has lost a majority. */
import { EMPTY_NODE, EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { lacksMajority } from "./local-nodes.ts";

test.each([
  { voters: [1, 2, 3], lostIds: [1, 2], expected: true },
  { voters: [1, 2, 3], lostIds: [3, 4, 5], expected: false },
  { voters: [1, 2, 3, 4, 5], lostIds: [1, 2], expected: false },
  { voters: [1, 2, 3], lostIds: [1, 2, 3, 4, 5], expected: true },
])("of five members, only the voters count: %j", ({ voters, lostIds, expected }) => {
  const members = [1, 2, 3, 4, 5].map((id) => ({ id, address: `127.0.0.1:${id}` }));
  const withData = {
    term: 1,
    lastIndex: 1,
    lastTerm: 1,
    configuration: { ...EMPTY_NODE.configuration, voters },
  };
  const nodes = members.map(({ id }) => ({
    ...EMPTY_NODE,
    nodeId: id,
    known: true,
    health: "running",
    ...(!lostIds.includes(id) && withData),
  }));
  const view = { ...EMPTY_VIEW, nodes } as unknown as ClusterView;
  expect(lacksMajority(view, members)).toBe(expected);
});
