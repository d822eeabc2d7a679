/** Sets up the local nodes, which the playground starts and supervises itself. */
import {
  EDITED,
  hasNoData,
  leaderOf,
  nodeById,
  votersOf,
  type ClusterView,
} from "@raftarium/observer";
import { failedPrecondition, unavailable } from "../base/errors.ts";
import { prepareClusterDirectory } from "./cluster-directory.ts";
import { createClusterController } from "../cluster/cluster.ts";
import type { StoredMember } from "./members-file.ts";
import { MembershipManager } from "./membership.ts";
import { reportFailingTimers, withOutput } from "./node-output.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { PlaygroundAssets, StartOptions } from "../assets.ts";
import { replaceLostNodes } from "./replacement.ts";
import type { GatewayBackend } from "../services.ts";

const nowMs = () => performance.now();

/** The nodes of a playground, local or attached, and the operations on them. */
export interface NodeSet extends Pick<GatewayBackend, "cluster" | "membership" | "directory"> {
  /**
   * Starts or discovers the nodes. For local nodes, resolves once there is a leader or a
   * majority has lost its data, and rejects if one fails to start.
   */
  start(): Promise<void>;
  /**
   * Resolves once the nodes have reported their state, after which startup no longer loads the CPU.
   */
  readonly known: Promise<void>;
  /** Shuts down. Never rejects. */
  close(): Promise<void>;
}

interface LocalNodes {
  readonly path: string;
  readonly create: (stream: ObservationStream) => NodeSet;
  /** Empties the directory of a closed cluster. Returns the path of the old data, if it is kept. */
  readonly clear: () => Promise<string | null>;
  /** Releases the directory once its last cluster is closed. */
  readonly cleanUp: () => void;
}

/**
 * Prepares the cluster directory and the node program. Rejects if a port is in use or the directory
 * is unusable.
 */
export async function prepareLocalNodes(
  options: StartOptions,
  assets: PlaygroundAssets,
  port: number,
): Promise<LocalNodes> {
  const { speed, isSpeedDefault, leaseReads, keepRunning, report } = options;
  const { freshDir, builds } = assets;
  const [directory, program, buggy] = await Promise.all([
    prepareClusterDirectory({ ...options, port, anyPorts: options.port === 0, freshDir }),
    assets.nodeProgram(),
    assets.buggyNode?.(),
  ]);
  const specOf = (node: StoredMember) =>
    withOutput(
      directory.specOf(node, node.id === buggy?.nodeId ? buggy.program : program),
      builds,
      report,
    );
  return {
    path: directory.path,
    cleanUp: () => directory.cleanUp(),
    async clear() {
      await builds?.refresh();
      const kept = await directory.clear();
      if (kept !== null) report(`The data of the previous cluster was moved to ${kept}`);
      return kept;
    },
    create(stream) {
      const nodes = directory.nodes().map(specOf);
      const controller = createClusterController({
        nodes,
        stream,
        speed,
        isSpeedDefault,
        leaseReads,
        keepRunning,
        report,
        isUnattended: options.isUnattended,
        bugOf(process) {
          const isEdited = builds?.track(process) === true;
          if (process.nodeId === buggy?.nodeId) return buggy.bug;
          return isEdited ? EDITED : undefined;
        },
      });
      let isClosed = false;
      const restart = async (nodeId: number): Promise<void> => {
        if (builds !== undefined) await builds.refresh();
        if (isClosed) throw unavailable(`cannot start node ${nodeId}: its cluster has ended`);
        await controller.restart(nodeId);
      };
      const isLost = (view: ClusterView): boolean => lacksMajority(view, directory.nodes());
      const problem =
        `half or more of the voters have no data in ${directory.path}. Recover from a remaining node ` +
        "(docs/guides/backup.md), or press Start over in the web UI, which keeps the old data of a --data-dir";
      const route: typeof controller.route = (...args) => {
        const link = controller.route(...args);
        // The node would advise its own replacement, which needs the missing majority.
        if (controller.isEmpty(link.nodeId) && isLost(stream.view()))
          throw failedPrecondition(`cannot call node ${link.nodeId}: ${problem}`);
        return link;
      };
      const cluster = { ...controller, restart, route };
      const membership = new MembershipManager({ cluster, stream, directory, specOf, report });
      const known = stream.when((view) => {
        return view.nodes.filter((node) => node.known).length === nodes.length;
      });
      const majorityLost = stream
        .when(isLost)
        .then(() => report(`The cluster has no leader, and ${problem}.`));
      reportFailingTimers(stream, report);
      const leaderElected = known.then(() => stream.when((view) => leaderOf(view) !== undefined));
      return {
        cluster,
        membership,
        directory,
        known,
        async start() {
          const resume = membership.prepareResume();
          const started = cluster.start();
          const resumed = Promise.all([started, leaderElected]).then(() => {
            resume();
            replaceLostNodes({ cluster, stream, membership, report, nowMs });
          });
          await Promise.race([resumed, Promise.all([started, majorityLost])]);
        },
        async close() {
          isClosed = true;
          membership.close();
          await cluster.close();
        },
      };
    },
  };
}

/** Returns true if there is no leader, and half or more of the voters have started without their data. */
export function lacksMajority(view: ClusterView, members: readonly StoredMember[]): boolean {
  const joiningIds = members.filter(({ joining }) => joining).map(({ id }) => id);
  const nodes = votersOf(view)
    .filter((id) => !joiningIds.includes(id))
    .map((id) => nodeById(view, id));
  const empty = nodes.filter((node) => node !== undefined && hasNoData(node));
  return empty.length > 0 && 2 * empty.length >= nodes.length && leaderOf(view) === undefined;
}
