/** Maps a pod to its address and to its cluster member, which is either configured or added later. */
import { endpointsOf, isSameAddress } from "@raftarium/node";

type Peers = { id: number; address: string }[];

export interface Pod {
  readonly name: string;
  /** The name of the pod's StatefulSet. */
  readonly set: string;
  readonly ordinal: number;
  /** The pod's peer address: a configured peer's address with this pod's name substituted. */
  readonly address: string;
}

/**
 * Describes the pod with this name.
 *
 * @throws Error if `peers` has no pod of the same StatefulSet
 */
export function podOf(name: string, peers: Peers): Pod {
  const [, set = "", ordinal = ""] = /^(.+)-(\d+)$/.exec(name) ?? [];
  const endpoints = peers.flatMap(({ address }) => endpointsOf(address));
  const first = endpoints.find((endpoint) => ordinalAt(endpoint, set) !== null);
  if (first === undefined) {
    const found = peers.map(({ address }) => address).join(", ");
    throw new Error(
      `cannot find pod ${name} in its cluster: expected peers of a StatefulSet, such as ` +
        `${set || "raftarium"}-0.SERVICE:7101, got ${found}`,
    );
  }
  return { name, set, ordinal: Number(ordinal), address: withPodName(first, name) };
}

function withPodName(address: string, name: string): string {
  return address.replace(/^[^.:]*/, name);
}

/** Returns the first label of each endpoint. A pod's label is its name, in every Service. */
export function podNamesAt(address: string): string[] {
  return endpointsOf(address).map((endpoint) => endpoint.replace(/[.:].*/, ""));
}

/** Returns the ordinal of the pod at an address, or null if the pod is not in this StatefulSet. */
export function ordinalAt(address: string, set: string): number | null {
  for (const name of podNamesAt(address)) {
    const ordinal = name.startsWith(`${set}-`) ? name.slice(set.length + 1) : "";
    if (/^\d+$/.test(ordinal)) return Number(ordinal);
  }
  return null;
}

/**
 * Returns true if the pod has the lowest ordinal in `peers`. A StatefulSet scales down from the
 * highest.
 */
function hasLowestOrdinal({ set, ordinal }: Pod, peers: Peers): boolean {
  return peers.every(({ address }) => (ordinalAt(address, set) ?? ordinal) >= ordinal);
}

/** The content of `member.json` in the pod's data directory. */
export type PodMembership =
  | { readonly id: number; readonly peers: Peers; readonly isFounder?: boolean | undefined }
  /** A null id means that the data in the directory belongs to a member that was removed. */
  | { readonly id: null };

/** The configuration keys that are determined at run time for a pod. */
export interface PodSettings {
  readonly id: number;
  readonly join: boolean;
  readonly bootstrap: boolean;
  readonly peers: Peers;
}

export type PodPlan =
  /** The volume has a member's data. */
  | { readonly kind: "resume"; readonly settings: PodSettings }
  /**
   * The pod founds a cluster if the other pods list it as a member, and otherwise joins. If no pod
   * responds, only the founder with the lowest ordinal (`isFirst`) proceeds, and the others wait.
   */
  | { readonly kind: "found"; readonly settings: PodSettings; readonly isFirst: boolean }
  | { readonly kind: "join" };

/**
 * The state of a volume, which matters only if it has no `member.json`.
 * - `empty`: No node has started on it.
 * - `blank`: A node has started on it, but has neither voted nor received a term.
 * - `used`: Its node has voted or received a term, so peers may rely on its data.
 */
export type VolumeState = "empty" | "blank" | "used";

/** Decides how a pod starts, from its configuration file and from the content of its volume. */
export function planPodStart(
  pod: Pod,
  { peers, join: joins, bootstrap }: Omit<PodSettings, "id">,
  known: PodMembership | null,
  volume: VolumeState,
): PodPlan {
  const founder = peers.find(({ address }) => isSameAddress(pod.address, address));
  if (known !== null && known.id !== null) {
    // A founder follows the file while that lists it, so that an edit can move the cluster.
    const isListed = known.isFounder === true && founder?.id === known.id;
    const current = currentPeers(pod, known.id, known.peers, isListed ? peers : []);
    const settings = { id: known.id, join: true, bootstrap: false };
    return { kind: "resume", settings: { ...settings, peers: current } };
  }
  if (known !== null || founder === undefined) return { kind: "join" };
  const settings = { id: founder.id, join: false, bootstrap: bootstrap && !joins, peers };
  if (volume !== "used" && !settings.bootstrap) return { kind: "join" };
  if (volume !== "empty") return { kind: "resume", settings };
  return { kind: "found", settings, isFirst: hasLowestOrdinal(pod, peers) };
}

/**
 * Returns the members' present addresses. A volume says only which pod ran each member, because it
 * may have been copied to this pod, and the Service may have been renamed.
 */
function currentPeers(pod: Pod, ownId: number, recorded: Peers, listed: Peers): Peers {
  const peers = [{ id: ownId, address: pod.address }];
  for (const { id, address: before } of [...recorded, ...listed]) {
    const ordinal = ordinalAt(before, pod.set);
    const inService = ordinal === null ? before : withPodName(pod.address, `${pod.set}-${ordinal}`);
    const address = listed.find((peer) => peer.id === id)?.address ?? inService;
    if (peers.every((peer) => peer.id !== id && !isSameAddress(peer.address, address)))
      peers.push({ id, address });
  }
  return peers.toSorted((a, b) => a.id - b.id);
}
