/**
 * Maintains the set of peers to connect to: the members, plus removed nodes until they learn of
 * their removal.
 */
import type { Configuration, NodeId } from "@raftarium/node";

/** The interval at which the leader checks whether it still replicates to a removed node. */
const LOOK_MS = 100;

export interface PeersOptions {
  /** The peers in the configuration file. They are dialled until the log contains a membership. */
  readonly configured: ReadonlyMap<NodeId, string>;
  /**
   * Returns the node's effective address for a member, or undefined to use the one in the
   * membership.
   */
  readonly addressOf: (nodeId: NodeId) => string | undefined;
  readonly setPeers: (peers: ReadonlyMap<NodeId, string>) => void;
  /** Returns the nodes that this node replicates to. The list is empty unless it is the leader. */
  readonly replicationTargets: () => readonly NodeId[];
}

/** Returns a function to call with each new membership. */
export function createPeers({
  configured,
  addressOf,
  setPeers,
  replicationTargets,
}: PeersOptions): (configuration: Pick<Configuration, "addresses">) => void {
  let current = configured;
  let agreed = configured;
  let timer: NodeJS.Timeout | undefined;
  const settle = (): void => {
    clearTimeout(timer);
    const targets = replicationTargets();
    const leaving = [...current].filter(([id]) => !agreed.has(id) && targets.includes(id));
    current = new Map([...leaving, ...agreed]);
    setPeers(current);
    if (leaving.length > 0) timer = setTimeout(settle, LOOK_MS).unref();
  };
  return ({ addresses }) => {
    // The log's addresses take precedence over the configuration file's, unless those are newer. A
    // removed member has an empty address.
    const members = Object.entries(addresses).filter(([, address]) => address !== "");
    const known = members.map(([id, at]) => [Number(id), addressOf(Number(id)) ?? at] as const);
    agreed = known.length > 0 ? new Map(known) : configured;
    settle();
  };
}
