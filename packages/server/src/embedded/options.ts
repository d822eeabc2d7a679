/** Converts the options of `startNode` to a configuration, a state machine and a log. */
import { resolve } from "node:path";
import type { StateMachine } from "@raftarium/node";
import {
  formatValue,
  isStateMachineDefinition,
  isStateMachineName,
  readStateMachineModule,
} from "@raftarium/state-machine";
import { isAddress } from "../base/address.ts";
import type { Log } from "../base/logger.ts";
import { validateConfig, type NodeConfig } from "../config/load.ts";
import { readFounders } from "../data-dir/founders.ts";
import { checkCertificates } from "../net/tls-certificates.ts";
import { importCustomMachine, type CustomMachine } from "../runtime/state-machine-loader.ts";
import { createEmbeddedLog } from "./log.ts";

/** Takes the place of a file name in errors. Relative paths start at the working directory. */
const SOURCE = "the options of startNode";

export interface ResolvedOptions {
  readonly config: NodeConfig;
  /** Null for the key-value store. */
  readonly custom: CustomMachine | null;
  readonly log: Log;
  /** The members through which this node joins by itself, or null. */
  readonly contacts: readonly string[] | null;
  readonly forceMove: boolean;
  /** The path of the backup to restore before the start, or null. */
  readonly restoreFrom: string | null;
}

/** @throws Error that names every invalid option */
export async function resolveOptions(options: unknown): Promise<ResolvedOptions> {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`startNode: expected an object of options, got ${formatValue(options)}`);
  }
  const { logger, stateMachine = "kv", cluster = "default", ...rest } = options as Fields;
  const { forceMove = false, restoreFrom = null, ...settings } = rest;
  if (typeof forceMove !== "boolean") {
    throw new TypeError(`forceMove: expected true or false, got ${formatValue(forceMove)}`);
  }
  if (restoreFrom !== null && (typeof restoreFrom !== "string" || restoreFrom === ""))
    throw new TypeError(`restoreFrom: expected a path, got ${formatValue(restoreFrom)}`);
  const path = typeof stateMachine === "string" ? stateMachine : "kv";
  const contacts = readContacts(settings["join"]);
  const { id, listen, dataDir, peers = [{ id, address: listen }] } = settings;
  const lacksPeers = settings["peers"] === undefined;
  // A restored node also starts without `peers` later, but it never founds a cluster that way.
  const mayOmitPeers = (): boolean => restoreFrom !== null || isFoundedAlone(dataDir, listen);
  const alone = { peers, bootstrap: settings["bootstrap"] ?? false };
  const joining =
    contacts === null ? (lacksPeers && mayOmitPeers() ? alone : {}) : { join: true, peers };
  const loaded = validateConfig({ ...settings, ...joining, cluster, stateMachine: path }, SOURCE);
  const { config, warnings } = checkCertificates(loaded);
  const log = createEmbeddedLog(logger, config);
  for (const warning of warnings) log.warn(warning);
  const custom =
    typeof stateMachine !== "string"
      ? readMachine(stateMachine)
      : path === "kv"
        ? null
        : await importCustomMachine(config.stateMachine, SOURCE);
  return {
    config: {
      ...config,
      timing: withQuietHeartbeat(config.timing, settings["timing"]),
      // The host program may change its working directory later.
      dataDir: resolve(config.dataDir),
      stateMachine: path === "kv" && custom !== null ? `"${custom.name}"` : config.stateMachine,
    },
    custom,
    log,
    contacts,
    forceMove,
    restoreFrom,
  };
}

type Fields = Record<string, unknown>;

/** Returns true if the directory's node has founded its cluster without other voters, at this address. */
function isFoundedAlone(dataDir: unknown, address: unknown): boolean {
  const founders = typeof dataDir === "string" ? Object.values(readFounders(dataDir)) : [];
  return founders.length === 1 && founders[0] === address;
}

function readContacts(join: unknown): string[] | null {
  if (typeof join !== "string" && !Array.isArray(join)) return null;
  const contacts: unknown[] = [...new Set([join].flat())];
  if (contacts.length > 0 && contacts.every((each) => typeof each === "string" && isAddress(each)))
    return contacts as string[];
  throw new TypeError(
    `join: expected true, a member's host:port or a list of them, got ${formatValue(join)}`,
  );
}

/**
 * The default heartbeat interval of an embedded node. It is long because heartbeats are most of an
 * idle node's CPU time, which the host program pays for.
 */
const QUIET_HEARTBEAT_MS = 100;

/** Lengthens the default heartbeat interval, provided that three still fit in an election timeout. */
function withQuietHeartbeat(timing: NodeConfig["timing"], given: unknown): NodeConfig["timing"] {
  const isDefault = ((given as Fields | null | undefined)?.["heartbeatMs"] ?? null) === null;
  return isDefault && timing.electionTimeoutMinMs >= 3 * QUIET_HEARTBEAT_MS
    ? { ...timing, heartbeatMs: QUIET_HEARTBEAT_MS }
    : timing;
}

function readMachine(given: unknown): CustomMachine {
  const { name, create } = (given ?? {}) as { name?: unknown; create?: () => StateMachine };
  if (!isStateMachineName(name) || typeof create !== "function") {
    throw new TypeError(
      "stateMachine: expected the result of defineStateMachine, or { name, create } for a " +
        `byte-level state machine, got ${typeof given === "function" ? "a function" : formatValue(given)}`,
    );
  }
  const isDefined = isStateMachineDefinition(given);
  const module = readStateMachineModule(
    { default: isDefined ? given : create.bind(given) },
    `"${name}"`,
  );
  return { create: module.create, name, isDefined };
}
