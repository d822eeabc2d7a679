/**
 * Nodes that run already, here or on other machines: found from any one of them, and watched as those that
 * the playground starts itself.
 */
import { createClient } from "@connectrpc/connect";
import { bestInformed, leaderOf, nodeById, type ClusterNode } from "@raftarium/observer";
import { Cluster as EtcdCluster } from "@raftarium/protocol/etcd";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { sleep } from "../base/clock.ts";
import { createCluster, type Cluster } from "../cluster/cluster.ts";
import { createMemberChanges } from "../local/member-changes.ts";
import type { MergeOptions } from "../observations/merge.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { AttachOptions } from "../base/options.ts";
import type { ShownNodes } from "../local/own-nodes.ts";
import { notNow } from "../base/errors.ts";
import { AttachedProcesses } from "./attached-processes.ts";
import { UserLogin } from "./user-login.ts";
import { Watching } from "./watching.ts";

/** Packets that were lost are sent again after 200 ms and more. */
export const ATTACHED_MERGE: MergeOptions = { windowUs: 150_000, waitUsMax: 500_000 };

const MEMBERS_MS = 1_000;
/** The page opens without those that can't be reached. */
const ALL_MS_MAX = 3_000;

interface AttachNodesOptions extends AttachOptions {
  readonly stream: ObservationStream;
  readonly report: (text: string) => void;
}

export function attachNodes({ addresses, stream, ...options }: AttachNodesOptions): ShownNodes {
  const ending = new AbortController();
  let processes!: AttachedProcesses;
  const { token, user, cacert, cert, key } = options;
  const isSecure = [cacert, cert, key].some((file) => file !== undefined);
  const files = { trustedCaFile: cacert, certFile: cert, keyFile: key };
  const watching = new Watching({
    access: {
      token,
      login: user && new UserLogin(user),
      certificates: isSecure ? new CertificateFiles(files) : undefined,
    },
    report: options.report,
    stream,
    processes: () => processes,
    cluster: () => cluster,
  });
  const cluster: Cluster = createCluster({
    nodes: [],
    stream,
    speed: 1,
    leaseReads: false,
    attached: {
      processes: (onChange) => (processes = new AttachedProcesses(onChange, options)),
      wayTo: (nodeId) => watching.wayTo(nodeId),
      requireControl(what, nodeIds) {
        if (watching.isEtcd) throw notNow(`cannot ${what}: etcd has no way to do that`);
        processes.requireControl(what, nodeIds);
      },
    },
  });
  const known = stream.when((view) => view.nodes.some((node) => node.known));

  /** Those who join are found, and those who were removed and ended are forgotten. */
  async function followMembers(): Promise<void> {
    while (!ending.signal.aborted) {
      const leader = leaderOf(stream.view());
      const memberIds = membersOf(leader ?? bestInformed(stream.view()));
      if (!watching.isEtcd && memberIds.some((nodeId) => !processes.has(nodeId))) {
        const found = await addressesIn(cluster).catch(() => []);
        for (const { nodeId, address } of found) {
          if (!processes.has(nodeId)) watching.watch(address, nodeId);
        }
      }
      for (const { nodeId, health } of leader === undefined ? [] : processes.views()) {
        if (!memberIds.includes(nodeId) && health !== "running") await cluster.remove(nodeId);
      }
      await sleep(MEMBERS_MS);
    }
  }

  return {
    cluster,
    known,
    membership: membershipFromAfar(cluster, ending.signal, () => watching.isEtcd),
    directory: {
      name: "",
      dataDirOf() {
        throw notNow("cannot copy the cluster: its disks are on other machines");
      },
    },
    async begin() {
      cluster.announce();
      for (const address of addresses) watching.watch(address);
      await known;
      void followMembers();
      const all = stream.when((view) =>
        membersOf(bestInformed(view)).every((nodeId) => nodeById(view, nodeId)?.known === true),
      );
      await Promise.race([all, sleep(ALL_MS_MAX)]);
    },
    async close() {
      ending.abort();
      watching.close();
      await cluster.close();
    },
  };
}

function membershipFromAfar(
  cluster: Cluster,
  ending: AbortSignal,
  isEtcd: () => boolean,
): ShownNodes["membership"] {
  const changes = createMemberChanges(cluster, ending);
  return {
    add: async () => {
      throw notNow(
        "cannot add a node from here: it needs a machine. There, write its file with join: true, " +
          "add it (raftarium client member add HOST:PORT --learner) and start it; the page finds it",
      );
    },
    wipe: async (nodeId) => {
      throw notNow(
        `cannot wipe node ${nodeId} from here: its disk is on another machine. Remove it from the ` +
          "cluster, end it there, delete its data directory, and let it join under a new id",
      );
    },
    async remove(nodeId) {
      if (isEtcd())
        throw notNow("cannot remove a member of etcd from here: etcdctl member remove does");
      await changes.remove(`remove node ${nodeId}`, nodeId);
    },
  };
}

/** Where the members listen for each other. */
async function addressesIn(cluster: Cluster) {
  const asked = createClient(EtcdCluster, cluster.route(null).transport);
  const { members } = await asked.memberList({}, { timeoutMs: MEMBERS_MS });
  return members.flatMap(({ ID, peerURLs }) =>
    peerURLs.slice(0, 1).map((url) => ({ nodeId: Number(ID), address: new URL(url).host })),
  );
}

function membersOf(node: ClusterNode | undefined): readonly number[] {
  const { voters = [], votersOutgoing = [], learners = [] } = node?.configuration ?? {};
  return [...voters, ...votersOutgoing, ...learners];
}
