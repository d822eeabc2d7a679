/** Interrupts each step of each membership change, on a real directory and a fake cluster. */
import { existsSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { Cluster as EtcdCluster } from "@raftarium/protocol/etcd";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import type { NodeSpec } from "@raftarium/supervisor";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { prepareClusterDirectory } from "./cluster-directory.ts";
import { MembershipManager, type MembershipOptions } from "./membership.ts";

type Members = ReadonlyMap<number, { readonly address: string; readonly isLearner: boolean }>;
type Proposal = "add" | "remove" | "promote";
/** A proposal is lost, stays uncommitted in the log, or commits without a response. */
type Step = `${Proposal} is ${"lost" | "uncommitted" | "unanswered"}` | "start" | "stop";

const refusal = (text: string, code: Code): ConnectError =>
  new ConnectError(text, code, { [OUTCOME_HEADER]: "failed" });
const timeout = (): ConnectError => new ConnectError("timed out", Code.DeadlineExceeded);
const votersOf = (members: Members): number[] =>
  [...members].flatMap(([id, { isLearner }]) => (isLearner ? [] : id));

/** Three voters with node 1 as the leader. The cluster loses its quorum at `failingStep`. */
class FakeRaft {
  latest: Members = new Map();
  committed: Members = new Map();
  failingStep: Step | null = null;
  hasQuorum = true;
  refusesRemovals = false;
  /** The error of every promotion and of every list of the members, if there is one. */
  error: ConnectError | null = null;
  #nextId = 4;

  failsAt(step: Step): boolean {
    if (step === this.failingStep) this.hasQuorum = false;
    return step === this.failingStep;
  }

  heal(): void {
    [this.failingStep, this.hasQuorum, this.committed] = [null, true, this.latest];
  }

  #propose(kind: Proposal, next: Members): void {
    if (!this.hasQuorum || this.failsAt(`${kind} is lost`)) throw timeout();
    this.latest = next;
    if (this.failsAt(`${kind} is uncommitted`)) throw timeout();
    this.committed = next;
    if (this.failsAt(`${kind} is unanswered`)) throw timeout();
  }

  readonly transport = createRouterTransport(({ service }) =>
    service(EtcdCluster, {
      memberList: ({ linearizable }) => {
        if (this.error !== null) throw this.error;
        if (linearizable && !this.hasQuorum) throw timeout();
        const members = [...(linearizable ? this.committed : this.latest)];
        return {
          members: members.map(([id, { address }]) => ({
            ID: BigInt(id),
            peerURLs: [`http://${address}`],
          })),
        };
      },
      memberAdd: ({ peerURLs: [url] }) => {
        const address = new URL(url!).host;
        if ([...this.latest.values()].some((member) => member.address === address))
          throw refusal("etcdserver: Peer URLs already exists", Code.FailedPrecondition);
        try {
          this.#propose(
            "add",
            new Map(this.latest).set(this.#nextId, { address, isLearner: true }),
          );
          return { member: { ID: BigInt(this.#nextId) } };
        } finally {
          if (this.latest.has(this.#nextId)) this.#nextId += 1;
        }
      },
      memberRemove: ({ ID }) => {
        if (!this.latest.has(Number(ID))) throw refusal("member not found", Code.NotFound);
        if (this.refusesRemovals) throw refusal("not now", Code.FailedPrecondition);
        this.#propose("remove", new Map([...this.latest].filter(([id]) => id !== Number(ID))));
        return {};
      },
      memberPromote: ({ ID }) => {
        if (this.error !== null) throw this.error;
        const voter = { ...this.latest.get(Number(ID))!, isLearner: false };
        this.#propose("promote", new Map(this.latest).set(Number(ID), voter));
        return {};
      },
    }),
  );

  leaderView() {
    const ids = [...this.latest.keys()];
    const voters = votersOf(this.latest);
    const addresses = Object.fromEntries(
      [...this.latest].map(([id, { address }]) => [id, address]),
    );
    const learners = ids.filter((id) => !voters.includes(id));
    return {
      nodeId: 1,
      role: this.hasQuorum ? "leader" : "follower",
      health: "running",
      term: 1,
      lastIndex: 1,
      progress: ids.map((peerId) => ({ peerId, state: "replicate", matchIndex: 1 })),
      configuration: { voters, votersOutgoing: [], learners, addresses },
      configurationCommitted: this.latest === this.committed,
    };
  }
}

/** Starts the membership manager of a playground process. */
async function open(raft: FakeRaft, dataDir: string) {
  const locations = { port: 0, anyPorts: true, dataDir, freshDir: dataDir };
  const settings = { nodes: 3, leaseReads: false, prefer: null };
  const directory = await prepareClusterDirectory({ ...locations, ...settings });
  const running = ({ id, address }: { id: number; address: string }) =>
    [id, { nodeId: id, address, health: "running" }] as const;
  const processes = new Map<number, { nodeId: number; address: string; health: string }>(
    directory.nodes().map(running),
  );
  const unmanaged = new Set<number>();
  const cluster = {
    frozen: () => false,
    speed: () => 1,
    leader: () => raft,
    setLeaving: () => {},
    process: (nodeId: number) => processes.get(nodeId)!,
    processes: () => [...processes.values()],
    add: ({ nodeId, address }: NodeSpec) =>
      processes.set(nodeId, { nodeId, address, health: "stopped" }),
    async restart(nodeId: number) {
      if (raft.failsAt("start")) throw new Error("the process crashed");
      processes.get(nodeId)!.health = "running";
    },
    async remove(nodeId: number) {
      if (raft.failsAt("stop")) await vi.waitUntil(() => raft.hasQuorum, { timeout: 600_000 });
      if (!unmanaged.delete(nodeId)) processes.delete(nodeId);
    },
    addUnmanaged: (nodeId: number) => unmanaged.add(nodeId),
    unmanagedIds: () => [...unmanaged],
  };
  /** The published lists of pending changes, oldest first. */
  const published: (readonly string[])[] = [];
  const emit: MembershipOptions["stream"]["emit"] = (_nodeId, _incarnation, body) => {
    if (body.kind === "membership-pending") published.push(body.operations);
  };
  const report = vi.fn<(text: string) => void>();
  const manager = new MembershipManager({
    cluster,
    stream: { view: () => ({ nodes: [raft.leaderView()] }), emit },
    directory,
    specOf: (node) => directory.specOf(node, "node.js"),
    report,
  } as Pick<MembershipOptions, "specOf"> as MembershipOptions);
  manager.prepareResume()();
  function close(): void {
    manager.close();
    directory.cleanUp();
  }
  onTestFinished(close);
  return { manager, directory, cluster, published, report, close };
}

async function start() {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const raft = new FakeRaft();
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-members-"));
  raft.hasQuorum = false;
  const playground = await open(raft, dataDir);
  const nodes = playground.directory.nodes();
  raft.latest = new Map(nodes.map(({ id, address }) => [id, { address, isLearner: false }]));
  raft.heal();
  return { raft, reopen: () => open(raft, dataDir), ...playground };
}

/** Advances the clock until the condition holds. */
async function runUntil(condition: () => boolean): Promise<void> {
  const deadlineMs = Date.now() + 20_000;
  while (!condition() && Date.now() < deadlineMs) await vi.advanceTimersByTimeAsync(250);
  expect(condition()).toBe(true);
}

async function outcomeOf(request: Promise<unknown>): Promise<string> {
  let outcome: string | undefined;
  request.then(
    () => (outcome = "done"),
    (error: Error) => (outcome = error.message),
  );
  await runUntil(() => outcome !== undefined);
  return outcome!;
}

async function expectMembers(
  raft: FakeRaft,
  { cluster, directory, published }: Awaited<ReturnType<typeof open>>,
  ids: readonly number[],
): Promise<void> {
  await vi.advanceTimersByTimeAsync(5000);
  expect([...raft.committed.keys()]).toEqual(ids);
  expect(votersOf(raft.committed)).toEqual(ids);
  expect(cluster.processes()).toMatchObject(ids.map((nodeId) => ({ nodeId, health: "running" })));
  expect(cluster.unmanagedIds()).toEqual([]);
  expect(directory.nodes()).toEqual(
    ids.map((id) => ({ id, address: raft.committed.get(id)!.address })),
  );
  expect(directory.additions()).toEqual([]);
  expect(published.at(-1) ?? []).toEqual([]);
}

const stepsOf = (kind: Proposal): Step[] => [
  `${kind} is lost`,
  `${kind} is uncommitted`,
  `${kind} is unanswered`,
];
const ADDITION: readonly Step[] = [...stepsOf("add"), "start", ...stepsOf("promote")];
const REMOVAL: readonly Step[] = [...stepsOf("remove"), "stop"];

describe.each<
  [string, (manager: MembershipManager) => Promise<unknown>, readonly Step[], number[]]
>([
  ["add a node", (manager) => manager.add(), ADDITION, [1, 2, 3, 4]],
  ["remove node 2", (manager) => manager.remove(2), REMOVAL, [1, 3]],
  ["wipe node 2", (manager) => manager.wipe(2), [...REMOVAL, ...ADDITION], [1, 3, 4]],
])("the request to %s", (name, request, steps, ids) => {
  const proposals = steps.filter((step) => step.includes(" is "));
  test.each(proposals)("is finished after it timed out because the %s", async (step) => {
    const playground = await start();
    playground.raft.failingStep = step;
    expect(await outcomeOf(request(playground.manager))).toContain(
      step.startsWith("promote") ? "its promotion has not committed yet" : "unknown outcome",
    );
    expect(playground.published).toEqual([[name]]);
    // A node runs until its removal is known to have committed.
    if (step.startsWith("remove")) expect(playground.cluster.processes()).toHaveLength(3);
    playground.raft.heal();
    await expectMembers(playground.raft, playground, ids);
  });

  test.each(steps)("is finished by the next playground after an exit at: %s", async (step) => {
    const { raft, manager, close, reopen } = await start();
    raft.failingStep = step;
    request(manager).catch(() => {});
    await runUntil(() => !raft.hasQuorum);
    close();
    raft.heal();
    await expectMembers(raft, await reopen(), ids);
  });
});

test("a successor that crashes while it starts stays a member, and votes once it is restarted", async () => {
  const playground = await start();
  playground.raft.failingStep = "start";
  expect(await outcomeOf(playground.manager.wipe(2))).toContain("will vote once restarted");
  playground.raft.heal();
  await playground.cluster.restart(4);
  await expectMembers(playground.raft, playground, [1, 3, 4]);
});

test("a lost node gets its successor even if the playground exits after the removal", async () => {
  const { raft, manager, close, reopen } = await start();
  raft.failingStep = "add is lost";
  manager.replaceLost(2).catch(() => {});
  await runUntil(() => !raft.hasQuorum);
  close();
  raft.heal();
  await expectMembers(raft, await reopen(), [1, 3, 4]);
});

test("a wipe that timed out is undone if the leader then refuses it", async () => {
  const playground = await start();
  playground.raft.failingStep = "remove is lost";
  expect(await outcomeOf(playground.manager.wipe(2))).toContain("unknown outcome");
  playground.raft.refusesRemovals = true;
  playground.raft.heal();
  await expectMembers(playground.raft, playground, [1, 2, 3]);
});

test("an addition is undone if the user has files with the new node's name", async () => {
  const playground = await start();
  writeFileSync(`${playground.directory.dataDirOf(4)}.log`, "mine");
  expect(await outcomeOf(playground.manager.add())).toContain("which no playground wrote");
  await expectMembers(playground.raft, playground, [1, 2, 3]);
});

test("the playground follows the changes of other clients, and keeps a removed node's data", async () => {
  const playground = await start();
  const { raft, manager, cluster, directory } = playground;
  const learner = { address: "127.0.0.1:1", isLearner: true };
  raft.latest = new Map([...raft.latest].slice(0, 2)).set(9, learner);
  raft.heal();
  await runUntil(() => cluster.processes().length === 2);
  expect(cluster.unmanagedIds()).toEqual([9]);
  expect(existsSync(`${directory.dataDirOf(3)}.aside-1`)).toBe(true);
  expect(await outcomeOf(manager.remove(9))).toBe("done");
  await expectMembers(raft, playground, [1, 2]);
});

test("a node is not stopped because an outdated view lacks it", async () => {
  const playground = await start();
  const view = playground.raft.leaderView();
  view.configuration.voters = [1, 2];
  playground.raft.leaderView = () => view;
  await expectMembers(playground.raft, playground, [1, 2, 3]);
});

test("each permanent error of a promotion or a reconciliation is reported once, and no temporary one", async () => {
  const playground = await start();
  const { raft, manager, report } = playground;
  raft.error = refusal("no leader", Code.Unavailable);
  raft.latest = new Map(raft.latest).set(9, { address: "127.0.0.1:1", isLearner: true });
  raft.heal();
  expect(await outcomeOf(manager.add())).toContain("its promotion has not committed yet");
  expect(report).not.toHaveBeenCalled();
  raft.error = refusal("etcdserver: permission denied", Code.PermissionDenied);
  await vi.advanceTimersByTimeAsync(5000);
  expect(report.mock.calls.flat().toSorted()).toEqual([
    "A change of the members can't be followed yet (will retry): permission denied",
    "Node 4 can't be promoted yet (will retry): permission denied",
  ]);
});
