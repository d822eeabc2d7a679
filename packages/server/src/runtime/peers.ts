/**
 * The peers that this node keeps streams to: the members, and removed ones until they know of their
 * removal.
 */
import type { Configuration, NodeId } from "@raftarium/node";

/** How often to check whether a removed node knows of its removal, milliseconds. */
const LOOK_MS = 100;

export interface PeersOptions {
  /**
   * The peers in this node's configuration file, to dial until a configuration in the log names
   * others.
   */
  readonly configured: ReadonlyMap<NodeId, string>;
  /** Where the node looks for a member; undefined: where the configuration has it. */
  readonly addressOf: (nodeId: NodeId) => string | undefined;
  readonly setPeers: (peers: ReadonlyMap<NodeId, string>) => void;
  /** The nodes to which this node, as the leader, still replicates; empty if it does not lead. */
  readonly replicationTargets: () => readonly NodeId[];
}

/** Returns what is to be called with each configuration. */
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
    // What all agree on takes precedence over this node's file, unless that is newer. An id whose node
    // is gone has an empty address.
    const members = Object.entries(addresses).filter(([, address]) => address !== "");
    const known = members.map(([id, at]) => [Number(id), addressOf(Number(id)) ?? at] as const);
    agreed = known.length > 0 ? new Map(known) : configured;
    settle();
  };
}
