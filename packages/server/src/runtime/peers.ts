/**
 * Maintains the set of peers to connect to: the members, plus removed nodes until they learn of
 * their removal.
 */
import type { Configuration, NodeId } from "@raftarium/node";

/** The interval at which the leader checks whether it still replicates to a removed node. */
const POLL_INTERVAL_MS = 100;

export interface PeerUpdaterOptions {
  /** The peers in the configuration file. They are dialed until the log contains a membership. */
  readonly configured: ReadonlyMap<NodeId, string>;
  /**
   * Returns the address that this node uses for a member, or undefined to use the address in the
   * cluster configuration.
   */
  readonly addressOf: (nodeId: NodeId) => string | undefined;
  readonly setPeers: (peers: ReadonlyMap<NodeId, string>) => void;
  /** Returns the nodes that this node replicates to. The list is empty unless it is the leader. */
  readonly replicationTargets: () => readonly NodeId[];
}

/** Returns a function to call with each new membership. */
export function createPeerUpdater({
  configured,
  addressOf,
  setPeers,
  replicationTargets,
}: PeerUpdaterOptions): (configuration: Pick<Configuration, "addresses">) => void {
  let current = configured;
  let memberPeers = configured;
  let timer: NodeJS.Timeout | undefined;
  const update = (): void => {
    clearTimeout(timer);
    const targets = replicationTargets();
    const removed = [...current].filter(([id]) => !memberPeers.has(id) && targets.includes(id));
    current = new Map([...removed, ...memberPeers]);
    setPeers(current);
    if (removed.length > 0) timer = setTimeout(update, POLL_INTERVAL_MS).unref();
  };
  return ({ addresses }) => {
    // A removed member has an empty address.
    const members = Object.entries(addresses).filter(([, address]) => address !== "");
    const known = members.map(([id, at]) => [Number(id), addressOf(Number(id)) ?? at] as const);
    memberPeers = known.length > 0 ? new Map(known) : configured;
    update();
  };
}
