/**
 * A virtual network with fault injection. Each host is a network namespace with an address, and a
 * bridge in another namespace connects the hosts. The network has no route out and leaves the
 * computer's own network unchanged. Faults are firewall rules on the hosts, so packets are dropped
 * without an error, as in a real network.
 *
 *     const network = await openNetwork(3);
 *     await network.isolate(1);
 *     await network.heal();
 *     await network.close();
 */
import { namespaceOf, openNamespace, type Namespace } from "./namespace.ts";
import { nftablesScript } from "./firewall.ts";

export interface Host {
  /** Host ids start at 1. */
  readonly id: number;
  readonly address: string;
  readonly namespace: Namespace;
}

export interface Network {
  readonly hosts: readonly Host[];
  /** An additional host for clients, which faults never affect. */
  readonly outside: Host;
  /** Drops packets from `sources` to `targets`. The opposite direction is unaffected. */
  cutOneWay(sources: readonly number[], targets: readonly number[]): Promise<void>;
  /**
   * Partitions the network into groups of host ids (`sides`) and drops all packets between groups.
   * A host that is listed in two groups can communicate with both.
   */
  partition(...sides: readonly (readonly number[])[]): Promise<void>;
  /** Drops all packets between this host and the other hosts. */
  isolate(id: number): Promise<void>;
  /**
   * Removes the partitions among these hosts, by default among all. Random packet loss continues.
   */
  rejoin(hosts?: readonly number[]): Promise<void>;
  /** Drops this percentage of the packets between hosts at random. */
  setPacketLoss(percent: number): Promise<void>;
  /** Removes all partitions and ends packet loss. */
  heal(): Promise<void>;
  /** Returns true if no partition blocks packets from `source` to `target`. */
  reaches(source: number, target: number): boolean;
  close(): Promise<void>;
}

const addressOf = (id: number): string => `10.77.0.${id}`;
const OUTSIDE = 250;

/**
 * Creates a network of `count` hosts.
 *
 * @param outsidePid a process whose private network namespace becomes the host `outside`
 * @param onChange called after each change of the firewall rules
 * @throws Error if namespaces cannot be created; see `missingPrerequisite`
 */
export async function openNetwork(
  count: number,
  outsidePid?: number,
  onChange: () => void = () => {},
): Promise<Network> {
  const opened: Namespace[] = [];
  const open = async (): Promise<Namespace> => {
    const namespace = await openNamespace();
    opened.push(namespace);
    return namespace;
  };
  const close = async (): Promise<void> => {
    await Promise.all(opened.map((namespace) => namespace.close()));
  };
  try {
    const bridge = await open();
    const hostAt = async (id: number, namespace?: Namespace): Promise<Host> => ({
      id,
      address: addressOf(id),
      namespace: namespace ?? (await open()),
    });
    const ids = Array.from({ length: count }, (_, index) => index + 1);
    const hosts = await Promise.all(ids.map((id) => hostAt(id)));
    const outsideNamespace = outsidePid === undefined ? undefined : namespaceOf(outsidePid);
    const outside = await hostAt(OUTSIDE, outsideNamespace);
    await connectToBridge(bridge, [...hosts, outside]);
    return { hosts, outside, ...createFaultInjector(hosts, onChange), close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function connectToBridge(bridge: Namespace, hosts: readonly Host[]): Promise<void> {
  const ports = hosts.flatMap(({ id, namespace }) => [
    `link add port${id} type veth peer name eth0 netns ${namespace.pid}`,
    `link set port${id} master bridge up`,
  ]);
  const lines = ["link add bridge type bridge", "link set bridge up", ...ports];
  await bridge.exec("ip", ["-batch", "-"], lines.join("\n"));
  await Promise.all(
    hosts.map(({ address, namespace }) =>
      namespace.exec("ip", ["-batch", "-"], `address add ${address}/24 dev eth0\nlink set eth0 up`),
    ),
  );
}

type Faults = Omit<Network, "hosts" | "outside" | "close">;

function createFaultInjector(hosts: readonly Host[], onChange: () => void): Faults {
  const ids = hosts.map(({ id }) => id);
  /** The blocked directions, as `source>target`. */
  const cuts = new Set<string>();
  let lossPercent = 0;

  const writeRules = async (): Promise<void> => {
    await Promise.all(
      hosts.map(({ id, namespace }) => {
        const others = ids.filter((other) => other !== id);
        const [cut, lossy] = [true, false].map((isCut) =>
          others.filter((other) => cuts.has(`${other}>${id}`) === isCut).map(addressOf),
        ) as [string[], string[]];
        return namespace.exec("nft", ["-f", "-"], nftablesScript({ cut, lossy, lossPercent }));
      }),
    );
  };
  let applied: Promise<void> = Promise.resolve();
  /** Applies rule updates serially, so that the hosts end up with the latest rules. */
  const apply = (): Promise<void> => {
    const next = applied.then(writeRules).then(onChange);
    applied = next.catch(() => {});
    return next;
  };
  const cut = (source: number, target: number): void => {
    if (source !== target) cuts.add(`${source}>${target}`);
  };

  return {
    async cutOneWay(sources, targets) {
      for (const source of sources) for (const target of targets) cut(source, target);
      await apply();
    },
    async partition(...sides) {
      for (const source of ids) {
        for (const target of ids) {
          const joined = sides.some((side) => side.includes(source) && side.includes(target));
          if (!joined) cut(source, target);
        }
      }
      await apply();
    },
    async isolate(id) {
      for (const other of ids) {
        cut(id, other);
        cut(other, id);
      }
      await apply();
    },
    async rejoin(hosts = ids) {
      for (const source of hosts) for (const target of hosts) cuts.delete(`${source}>${target}`);
      await apply();
    },
    async setPacketLoss(percent) {
      lossPercent = percent;
      await apply();
    },
    async heal() {
      cuts.clear();
      lossPercent = 0;
      await apply();
    },
    reaches: (source, target) => !cuts.has(`${source}>${target}`),
  };
}
