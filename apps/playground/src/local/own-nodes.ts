/** The nodes that the playground starts itself, in a directory of their own. */
import { leaderOf } from "@raftarium/observer";
import { prepareClusterDirectory } from "./cluster-directory.ts";
import { createCluster } from "../cluster/cluster.ts";
import type { MemberPlace } from "./members-file.ts";
import { createMembership } from "./membership.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { Parts, PartsOptions } from "../parts.ts";
import { replaceLostNodes } from "./replacing.ts";
import type { Served } from "../services.ts";

const nowMs = () => performance.now();

/** Nodes, and what the page can do to them. */
export interface ShownNodes extends Pick<Served, "cluster" | "membership" | "directory"> {
  /** Resolves once all are there, and one leads. Rejects with a sentence if they can't be had. */
  begin(): Promise<void>;
  /** Resolves once each has sent its state: from then on the processors have nothing else to do. */
  readonly known: Promise<void>;
  /** Never rejects. */
  close(): Promise<void>;
}

/** Rejects with a sentence if a port is taken, or the directory can't be used. */
export async function prepareOwnNodes(
  options: PartsOptions,
  parts: Parts,
  port: number,
): Promise<{ readonly path: string; show(stream: ObservationStream): ShownNodes }> {
  const { speed, leaseReads, report } = options;
  const { freshDir } = parts;
  const [directory, program, buggy] = await Promise.all([
    prepareClusterDirectory({ ...options, port, anyPorts: options.port === 0, freshDir }),
    parts.nodeProgram(),
    parts.buggyNode?.(),
  ]);
  const specOf = (node: MemberPlace) =>
    directory.specOf(node, node.id === buggy?.nodeId ? buggy.program : program);
  return {
    path: directory.path,
    show(stream) {
      const nodes = directory.nodes().map(specOf);
      const cluster = createCluster({ nodes, stream, speed, leaseReads, buggy });
      const membership = createMembership({ cluster, stream, directory, specOf });
      const known = stream.when((view) => {
        return view.nodes.filter((node) => node.known).length === nodes.length;
      });
      const led = known.then(() => stream.when((view) => leaderOf(view) !== undefined));
      return {
        cluster,
        membership,
        directory,
        known,
        async begin() {
          await Promise.all([cluster.start(), led]);
          membership.resume();
          replaceLostNodes({ cluster, stream, membership, report, nowMs });
        },
        async close() {
          membership.close();
          await cluster.close();
          directory.cleanUp();
        },
      };
    },
  };
}
