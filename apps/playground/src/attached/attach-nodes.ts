/**
 * Attaches to a running cluster, local or remote. Discovers all members from any one address and
 * observes them like the nodes that the playground starts itself.
 */
import { Code, ConnectError, createClient } from "@connectrpc/connect";
import { nodeMessageOf } from "@raftarium/client/login";
import { endpointsOf } from "@raftarium/node";
import { mostUpToDateNode, leaderOf, nodeById, type ClusterNode } from "@raftarium/observer";
import { Cluster as EtcdCluster } from "@raftarium/protocol/etcd";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { sleep } from "../base/clock.ts";
import { createClusterController, type ClusterController } from "../cluster/cluster.ts";
import { createMemberChanges } from "../local/member-changes.ts";
import type { MergeOptions } from "../observations/merge.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { AttachOptions } from "../base/options.ts";
import type { NodeSet } from "../local/local-nodes.ts";
import { failedPrecondition, unavailable } from "../base/errors.ts";
import { AttachedProcesses } from "./attached-processes.ts";
import { SettingsExpiry } from "./settings-expiry.ts";
import { UserLogin, explainCredentialsError } from "./user-login.ts";
import { NodeMonitor, type NodeMonitorOptions } from "./node-monitor.ts";

/**
 * The settings for merging the observations of remote nodes. The reordering window is longer than
 * for local nodes, because TCP retransmits only after 200 ms or more.
 */
export const ATTACHED_MERGE_OPTIONS: MergeOptions = { windowUs: 150_000, waitUsMax: 500_000 };

const MEMBERSHIP_POLL_MS = 1_000;
/** How long startup waits for all members. The web UI then opens without the unreachable ones. */
const DISCOVERY_MS_MAX = 3_000;
/** The timeout of MemberList, which may include a login. */
const MEMBER_LIST_MS_MAX = 5_000;
const REJECTIONS: ReadonlySet<Code> = new Set([
  Code.InvalidArgument,
  Code.PermissionDenied,
  Code.Unauthenticated,
]);

const FAULTS_EXPIRED =
  "The injected faults have expired, because attach was suspended or could not reach any node. " +
  "They stay off, and the cluster runs in real time.";

interface AttachNodesOptions
  extends AttachOptions, Pick<NodeMonitorOptions, "clusterId" | "onReplaced"> {
  readonly stream: ObservationStream;
  readonly report: (text: string) => void;
}

export function attachNodes({ addresses, stream, ...options }: AttachNodesOptions): NodeSet {
  const shutdown = new AbortController();
  let processes!: AttachedProcesses;
  const { token, user, cacert, cert, key, allowsPlainText = false } = options;
  const isSecure = [cacert, cert, key].some((file) => file !== undefined);
  const files = { trustedCaFile: cacert, certFile: cert, keyFile: key };
  const certificates = isSecure ? new CertificateFiles(files) : undefined;
  const expiry = new SettingsExpiry(() => {
    if (cluster.clearFaults()) options.report(FAULTS_EXPIRED);
  });
  const monitor = new NodeMonitor({
    ...options,
    access: { token, login: user && new UserLogin(user), certificates, allowsPlainText },
    onContact: () => expiry.recordContact(),
    stream,
    processes: () => processes,
    cluster: () => cluster,
  });
  const cluster: ClusterController = createClusterController({
    nodes: [],
    stream,
    speed: 1,
    leaseReads: false,
    report: options.report,
    attached: {
      processes: (onChange) =>
        (processes = new AttachedProcesses(onChange, { ...options, certificates })),
      expireSettings: () => expiry.check(),
      linkOptionsOf: (nodeId) => monitor.linkOptionsOf(nodeId),
      refusesControl: (nodeId) => processes.refusesControl(nodeId),
      requireControl(operation, nodeIds) {
        if (monitor.isEtcd)
          throw failedPrecondition(`cannot ${operation}: etcd does not support this`);
        processes.requireControl(operation, nodeIds);
      },
    },
  });
  const known = stream.when((view) => view.nodes.some((node) => node.known));

  /** Polls the membership, to discover new members and to forget removed ones that have stopped. */
  async function followMembers(): Promise<void> {
    while (!shutdown.signal.aborted) {
      const leader = leaderOf(stream.view());
      const informed = mostUpToDateNode(stream.view());
      const memberIds = membersOf(informed);
      // The observed configuration has the addresses, so discovery needs no user and no leader.
      for (const nodeId of memberIds.filter((each) => !processes.has(each))) {
        const [address = ""] = endpointsOf(informed?.configuration.addresses[nodeId] ?? "");
        if (address !== "") monitor.addTarget(address, nodeId);
      }
      for (const { nodeId, health } of leader === undefined ? [] : processes.views()) {
        if (!memberIds.includes(nodeId) && health !== "running") await cluster.remove(nodeId);
      }
      await sleep(MEMBERSHIP_POLL_MS);
    }
  }

  return {
    cluster,
    known,
    membership: attachedMembership(cluster, shutdown.signal, () => monitor.isEtcd),
    directory: {
      name: "",
      dataDirOf() {
        throw failedPrecondition(
          "cannot copy the cluster: the disks of attached nodes are not accessible",
        );
      },
    },
    async start() {
      cluster.announce();
      for (const address of addresses) monitor.addTarget(address);
      await known;
      void followMembers();
      if (!monitor.isEtcd) void checkCredentials(cluster, shutdown.signal, options.report);
      const all = stream.when((view) =>
        membersOf(mostUpToDateNode(view)).every((nodeId) => nodeById(view, nodeId)?.known === true),
      );
      await Promise.race([all, sleep(DISCOVERY_MS_MAX)]);
    },
    async close() {
      shutdown.abort();
      monitor.close();
      await cluster.close();
    },
  };
}

function attachedMembership(
  cluster: ClusterController,
  shutdown: AbortSignal,
  isEtcd: () => boolean,
): NodeSet["membership"] {
  const changes = createMemberChanges(cluster, shutdown);
  return {
    add: async () => {
      throw failedPrecondition(
        "cannot add a node to an attached cluster from here. On its host, write a configuration file with join: true, " +
          "add it (raftarium client member add HOST:PORT --learner) and start it; it is then discovered automatically",
      );
    },
    wipe: async (nodeId) => {
      throw failedPrecondition(
        `cannot wipe node ${nodeId} from here: its disk is on another host. Remove it from the ` +
          "cluster, stop it, delete its data directory, and let it join with a new id",
      );
    },
    async remove(nodeId) {
      if (isEtcd())
        throw failedPrecondition(
          "cannot remove a member of etcd from here: use etcdctl member remove",
        );
      await changes.remove(`remove node ${nodeId}`, nodeId, (status) => {
        throw unavailable(`${status}. It may still commit.`);
      });
    },
  };
}

/**
 * Reports missing or rejected credentials. Observing with `attach.token` needs no user, so they
 * would otherwise go unnoticed until the first request.
 */
async function checkCredentials(
  cluster: ClusterController,
  shutdown: AbortSignal,
  report: (text: string) => void,
): Promise<void> {
  while (!shutdown.aborted) {
    try {
      const client = createClient(EtcdCluster, cluster.route(null).transport);
      await client.memberList({}, { timeoutMs: MEMBER_LIST_MS_MAX });
      return;
    } catch (error) {
      // A login needs a leader, so try again unless the node has rejected the request.
      if (REJECTIONS.has(ConnectError.from(error).code)) {
        const cause = explainCredentialsError(error) ?? nodeMessageOf(error);
        return report(`The web UI can observe the cluster, but cannot send requests: ${cause}`);
      }
    }
    await sleep(MEMBERSHIP_POLL_MS);
  }
}

function membersOf(node: ClusterNode | undefined): readonly number[] {
  const { voters = [], votersOutgoing = [], learners = [] } = node?.configuration ?? {};
  return [...voters, ...votersOutgoing, ...learners];
}
