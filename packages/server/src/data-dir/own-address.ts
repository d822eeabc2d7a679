/** Where this node is, and where its file has the others, for the core to compare with its log. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { newsOf, placesOf } from "@raftarium/node";
import type { Configuration, NodeId, RaftStatus, Storage } from "@raftarium/node";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";
import { writeDurably } from "../base/durable-file.ts";

type Addresses = Configuration["addresses"];

/** What a node's file said when it was last read, and of whom the log has said the same since. */
interface Noted {
  readonly file: Addresses;
  readonly settled: readonly NodeId[];
}

const ANY_HOST: ReadonlySet<string> = new Set(["0.0.0.0", "::"]);

/**
 * Where the others reach this node: as `peers` has it, if that can be where it listens. `:7101` stands
 * for port 7101 of this machine, by whatever name.
 */
export function ownAddress({ id, listen, peers }: Pick<NodeConfig, "id" | "listen" | "peers">) {
  const own = peers.find((peer) => peer.id === id)?.address;
  const { host, port } = splitAddress(listen);
  if (own !== undefined && placesOf(own).some((place) => splitAddress(place).port === port)) {
    return own;
  }
  return ANY_HOST.has(host) ? `:${port}` : listen;
}

/** The members that the file has elsewhere than the log, where the file is the newer one. */
export function newsOfFile(config: FileOfNode, recovered: Storage["recovered"]): Addresses {
  const file = addressesIn(config);
  const noted = readNoted(pathIn(config));
  const before = JSON.stringify(noted?.file) === JSON.stringify(file) ? noted : null;
  const { namedAddresses, settled } = newsOf(file, recovered, before?.settled ?? []);
  if (before?.settled.length !== settled.length) note(config, settled);
  return namedAddresses;
}

/** Returns what is to be called with the node's status: the log may have caught up with the file. */
export function createSettling(
  config: FileOfNode,
): (status: Pick<RaftStatus, "namedAddresses">) => void {
  const file = addressesIn(config);
  let open = -1;
  return ({ namedAddresses = {} }) => {
    const ids = Object.keys(file).map(Number);
    const settled = ids.filter((id) => namedAddresses[id] !== file[id]);
    const isNews = open >= 0 && ids.length - settled.length < open;
    open = ids.length - settled.length;
    if (isNews) note(config, settled);
  };
}

type FileOfNode = Pick<NodeConfig, "dataDir" | "peers">;

const pathIn = ({ dataDir }: FileOfNode): string => join(dataDir, "addresses");

function addressesIn({ peers }: FileOfNode): Addresses {
  return Object.fromEntries(peers.map(({ id, address }) => [id, address]));
}

function note(config: FileOfNode, settled: readonly NodeId[]): void {
  const noted: Noted = { file: addressesIn(config), settled };
  writeDurably(pathIn(config), `${JSON.stringify(noted)}\n`);
}

/** null: there is none that can be read, so the file counts as new. */
function readNoted(path: string): Noted | null {
  try {
    const found = JSON.parse(readFileSync(path, "utf8")) as Partial<Noted> | null;
    return typeof found?.file === "object" && Array.isArray(found.settled)
      ? (found as Noted)
      : null;
  } catch {
    return null;
  }
}
