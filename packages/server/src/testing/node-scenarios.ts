/** The work of real nodes, for the tests of power losses and of errors of the file system. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { withoutInterception, type DiskScenario, type FileCall } from "@raftarium/disk/testing";
import type { Envelope } from "@raftarium/node";
import { TickSource } from "@raftarium/services";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, vi } from "vitest";
import { HostedNode } from "../embedded/node.ts";
import { EXPECT_POLL_OPTIONS, SLOW_HOST_TIMING } from "./embedded.ts";

const LIST = defineStateMachine({
  name: "list",
  initial: () => ({ items: [] as number[] }),
  apply: (state, { item }: { readonly item: number }) => state.items.push(item),
  query: (state) => [...state.items],
});

/** The smallest segment holds two of these, and no large one. */
const [SMALL_BYTES, LARGE_BYTES] = [25_000, 100_000];
const SETTINGS = {
  stateMachine: LIST,
  timing: { ...SLOW_HOST_TIMING, electionTimeoutMinMs: 60_000, electionTimeoutMaxMs: 70_000 },
  limits: { segmentBytes: 64 * 1024, trailingEntries: 0 },
};
export const SINGLE_NODE = {
  id: 1,
  listen: "127.0.0.1:0",
  peers: [{ id: 1, address: "127.0.0.1:0" }],
};

const ignore = (): void => undefined;
const dataDirIn = (root: string): string => join(root, "var/lib/node");

let lastItem = 0;

/** Resolves with the new item once the write is acknowledged. */
async function append(node: HostedNode, bytes: number): Promise<number> {
  lastItem += 1;
  const item = lastItem;
  await node.propose({ item, padding: "x".repeat(bytes) });
  return item;
}

/** A snapshot waits for the leader's next checkpoint, which is up to 250 ms of cluster time away. */
const SNAPSHOT_SPEED = 25;

/** Takes a snapshot while the node's clock runs fast. Resolves with the snapshot's index. */
async function takeSnapshot(node: HostedNode, clock: TickSource): Promise<number> {
  const setSpeed = (speed: number): void => {
    // A new speed would restart the clock of a failed node.
    if (node.status().state === "running") clock.set(speed, false);
  };
  setSpeed(SNAPSHOT_SPEED);
  return node.snapshot().finally(() => setSpeed(1));
}

/** Rejects with the node's own error if the node fails, also while it stops. */
export async function withNode(
  options: object,
  task: (node: HostedNode) => Promise<void> | void,
): Promise<void> {
  let failure: unknown;
  const logger = {
    info: ignore,
    warn: ignore,
    error: ({ err }: { err?: unknown }) => (failure ??= err),
  };
  const node = await HostedNode.start({ ...SINGLE_NODE, logger, ...options });
  node.on("error", ignore);
  try {
    await task(node);
  } catch (error) {
    failure ??= error;
  }
  await node.stop();
  if (failure !== undefined) throw failure;
}

/** A node only monitors its directory and its free space with these calls, or has finished with the file. */
export function isAdvisory({ name, path }: FileCall): boolean {
  return (
    name === "statfs" ||
    name === "close" ||
    (/^(?:stat|access)$/.test(name) && /lock\.db|log-/.test(path))
  );
}

type SingleNodeAck =
  | { readonly item: number }
  | { readonly snapshotIndex: number }
  | { readonly incarnation: number; readonly files: Readonly<Record<string, string>> };

/** These files of a node must keep their content once it has started. */
function readIdentityFiles(dataDir: string): Record<string, string> {
  const files = ["identity", "founders", "state-machine"].map((name) => {
    const [line = ""] = readFileSync(join(dataDir, name), "utf8").split("#");
    return [name, line.trim()] as const;
  });
  return Object.fromEntries(files);
}

/** A single node starts in a new directory, fills segments, takes snapshots and restarts. */
export function createSingleNodeScenario(): DiskScenario<SingleNodeAck> {
  return {
    async run(root, acknowledge) {
      using clockStarts = vi.spyOn(TickSource.prototype, "set");
      for (const sizes of [[SMALL_BYTES, SMALL_BYTES, SMALL_BYTES], [LARGE_BYTES]]) {
        await withNode({ ...SETTINGS, dataDir: dataDirIn(root) }, async (node) => {
          const { incarnation } = HostedNode.internalsOf(node).server;
          const clock = clockStarts.mock.contexts.at(-1) as TickSource;
          acknowledge({
            incarnation,
            files: withoutInterception(() => readIdentityFiles(dataDirIn(root))),
          });
          for (const bytes of sizes) acknowledge({ item: await append(node, bytes) });
          acknowledge({ snapshotIndex: await takeSnapshot(node, clock) });
          acknowledge({ item: await append(node, 0) });
        });
      }
    },
    async verify(root, acknowledged) {
      const starts = acknowledged.filter((ack) => "files" in ack);
      for (const { files } of starts) expect(readIdentityFiles(dataDirIn(root))).toEqual(files);
      await withNode({ ...SETTINGS, dataDir: dataDirIn(root) }, async (node) => {
        const { incarnation } = HostedNode.internalsOf(node).server;
        const items = await node.query();
        for (const ack of acknowledged) {
          if ("item" in ack) expect(items).toContain(ack.item);
          else if ("files" in ack) expect(incarnation).toBeGreaterThan(ack.incarnation);
          else expect(node.status().snapshotIndex).toBeGreaterThanOrEqual(ack.snapshotIndex);
        }
      });
    },
    tolerates: isAdvisory,
  };
}

/** The state that a message of node 2 reports as durable. */
interface PeerAck {
  readonly term: number;
  readonly votedFor?: number;
  readonly lastIndex?: number;
}

function toAcknowledgment({ source, target, message }: Envelope): PeerAck | null {
  const { term } = message;
  if (message.type === "request-vote" && !message.preVote) return { term, votedFor: source };
  if (message.type === "request-vote-response" && message.voteGranted && !message.preVote)
    return { term, votedFor: target };
  if (message.type === "append-entries-response" && message.success)
    return { term, lastIndex: message.matchIndex };
  if (message.type === "install-snapshot-response" && message.done)
    return { term, lastIndex: message.snapshotIndex };
  return null;
}

/**
 * Node 2 votes, appends entries, receives a snapshot and becomes a candidate. Only its directory is
 * recorded.
 *
 * @param directory receives the data of the other two nodes
 */
export function createFollowerScenario(
  addresses: readonly string[],
  directory: string,
): DiskScenario<PeerAck> {
  const peers = addresses.map((address, index) => ({ id: index + 1, address }));
  const optionsOf = (id: number, parent: string): object => ({
    ...SETTINGS,
    id,
    peers,
    bootstrap: true,
    listen: addresses[id - 1],
    dataDir: join(parent, `node-${id}`),
  });
  return {
    async run(root, acknowledge) {
      const sent = new Set<string>();
      const withFollower = (task: (node: HostedNode) => Promise<void>): Promise<void> =>
        withNode(optionsOf(2, root), (node) => {
          const { transport } = HostedNode.internalsOf(node).server;
          const send = transport.send.bind(transport);
          transport.send = (envelope) => {
            const ack = toAcknowledgment(envelope);
            if (ack !== null) {
              sent.add(envelope.message.type);
              acknowledge(ack);
            }
            send(envelope);
          };
          return task(node);
        });
      await withNode(optionsOf(1, directory), (leader) =>
        withNode(optionsOf(3, directory), async () => {
          const catchUp = async (follower: HostedNode): Promise<void> => {
            const index = leader.status().appliedIndex;
            const isCurrent = (): boolean => follower.status().appliedIndex >= index;
            await expect.poll(isCurrent, EXPECT_POLL_OPTIONS).toBe(true);
          };
          await withFollower(async (follower) => {
            await electOnceConnected(leader);
            for (let count = 0; count < 3; count += 1) await append(leader, SMALL_BYTES);
            await catchUp(follower);
          });
          await append(leader, 0);
          await leader.snapshot();
          await withFollower(async (follower) => {
            await append(leader, 0);
            await catchUp(follower);
            await leader.transferLeadership(2);
          });
        }),
      );
      expect(sent.size, `node 2 acknowledged only with ${[...sent].join()}`).toBe(4);
    },
    async verify(root, acknowledged) {
      await withNode(optionsOf(2, root), (node) => {
        const found = HostedNode.internalsOf(node).server.node.status();
        for (const { term, votedFor, lastIndex = 0 } of acknowledged) {
          expect(found.term).toBeGreaterThanOrEqual(term);
          expect(found.lastIndex).toBeGreaterThanOrEqual(lastIndex);
          if (found.term === term && votedFor !== undefined) expect(found.votedFor).toBe(votedFor);
        }
      });
    },
  };
}

async function electOnceConnected(candidate: HostedNode): Promise<void> {
  const { node, transport } = HostedNode.internalsOf(candidate).server;
  const readStates = (): string[] => [...transport.connections().values()];
  await expect.poll(readStates, EXPECT_POLL_OPTIONS).toEqual(["ready", "ready"]);
  node.campaign();
  await candidate.waitForLeader();
}
