/** Runs the real services of packages/services in a virtual process. It replaces only their I/O. */
import type { DescMethod } from "@bufbuild/protobuf";
import { DEFAULT_LIMITS, type LessorListener } from "@raftarium/kv";
import type { ReplicaNode } from "@raftarium/state-machine/replica";
import {
  decodeMessage,
  encodeMessage,
  handlerOf,
  pathOf,
  RpcError,
  Status,
  type AnyHandler,
} from "@raftarium/protocol/rpc";
import { ForwardedCalls, startServices } from "@raftarium/services";
import type { EventLoop, HostedStateMachine, Logger, ServiceHost } from "@raftarium/services";
import type { NodeServer } from "../base/calls.ts";
import { createRng } from "../base/rng.ts";
import type { ServiceSettings } from "../base/swarm-settings.ts";
import type { ServerParts } from "../environment/fleet.ts";
import { eventLoopOf, startSleepingClock } from "./clocks.ts";
import { createCryptography } from "./cryptography.ts";
import { peerPortsOf } from "./peer-requests.ts";
import { VirtualCall } from "./virtual-call.ts";

/** The secret that gives a simulated client full access, as a playground has. */
export const OPERATOR_KEY = "operator";

export const DEFAULT_SERVICE_SETTINGS: ServiceSettings = {
  requestTimeoutMs: 5000,
  watchProgressIntervalMs: 600_000,
  historyMsMin: 0,
  unsentBytesPerClientMax: 2 ** 25,
  unsentBytesMax: 2 ** 27,
  watchBytesPerClientMax: 2 ** 25,
  watchBytesMax: 2 ** 27,
  requestBytesMax: DEFAULT_LIMITS.requestBytesMax,
  txnOperationsMax: DEFAULT_LIMITS.txnOperationsMax,
  responseBytesMax: Infinity,
  quotaBytes: Infinity,
};

export function startServer(parts: ServerParts): NodeServer {
  const { running, ports } = parts;
  const settings = { ...DEFAULT_SERVICE_SETTINGS, ...ports.swarm.services };
  const tickListeners = new Set<() => void>();
  const tick = (): void => tickListeners.forEach((listener) => listener());
  const loop = eventLoopOf(parts);
  const hosted = hostedOf(parts, settings);
  const host = { ...hostOf(parts, settings, tickListeners), ...portsOf(parts, hosted, loop) };
  const forwarded = new ForwardedCalls();
  const handlers = new Map<DescMethod, AnyHandler>();
  const services = startServices(host, hosted, (service, all, isForwardable) => {
    for (const method of service.methods) {
      const handle = withErrorStatus(handlerOf(all, method));
      handlers.set(method, handle);
      if (!isForwardable) continue;
      const path = pathOf(method);
      const read = (bytes: Uint8Array): unknown => decodeMessage(method.input, bytes);
      const write = (response: unknown): Uint8Array =>
        encodeMessage(method.output, response as never);
      forwarded.methods.set(path, { path, read, write, handle });
    }
  });
  running.custom?.onStarted(running.node as ReplicaNode, services.coordinator!, services.jobs);
  return {
    host,
    services,
    forwarded,
    tick,
    clock: ports.swarm.sleepsBetweenTicks === true ? startSleepingClock(parts, loop, tick) : null,
    open(request, listener) {
      const call = new VirtualCall(request, listener, loop);
      handlers.get(request.method)!(call, (error, response) => {
        if (error === null) call.write(response);
        call.end(error ?? undefined);
      });
      return call;
    },
  };
}

/** Ends a call with the status that its handler throws. An internal error fails the run instead. */
function withErrorStatus(handle: AnyHandler): AnyHandler {
  return (call, done) => {
    try {
      handle(call, (error, response) => {
        if (error?.code === Status.INTERNAL) throw new Error(`internal error: ${error.details}`);
        done(error, response);
      });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      done(error);
    }
  };
}

function hostedOf(
  { running: { node, kv, custom } }: ServerParts,
  limits: ServiceSettings,
): HostedStateMachine {
  if (custom === undefined) return { kind: "kv", machine: kv, node, limits };
  return {
    ...custom,
    kind: "custom",
    node: node as ReplicaNode,
    commandBytesMax: limits.requestBytesMax,
  };
}

function hostOf(parts: ServerParts, settings: ServiceSettings, tickListeners: Set<() => void>) {
  const {
    process,
    running: { storage },
    ports: { swarm, observer },
  } = parts;
  return {
    clusterName: "simulated",
    nodeId: process.nodeId,
    incarnation: process.incarnation,
    operatorKey: OPERATOR_KEY,
    lessorListener: createLessorListener(parts),
    retryMs: swarm.retryUs / 1000,
    requestTimeoutMs: () => settings.requestTimeoutMs,
    electionTimeoutMaxMs: () =>
      ((process.electionTicksMax ?? swarm.electionTicksMax) * swarm.tickUs) / 1000,
    endsStaleCalls: settings.endsStaleCalls,
    historyMsMin: settings.historyMsMin,
    backpressureLimits: settings,
    watchSettings: { ...settings, progressIntervalMs: settings.watchProgressIntervalMs },
    clusterMs: () => (process.ticks.count * swarm.tickUs) / 1000,
    onTimeAdvance(listener) {
      tickListeners.add(listener);
      return () => tickListeners.delete(listener);
    },
    observing: () => observer !== null,
    showsRequest: () => true,
    pollWhileObserved: (poll) => void (observer !== null && tickListeners.add(poll)),
    diskBytes: () => storage.stats().diskBytes,
    diskFreeBytes: () => 2 ** 30,
    diskFull: () => process.isDiskFull(),
  } satisfies Partial<ServiceHost>;
}

function portsOf(parts: ServerParts, { machine, node }: HostedStateMachine, loop: EventLoop) {
  const {
    process: { nodeId, serverId, incarnation },
    ports: { seed, timeline, log },
  } = parts;
  // The services have an RNG of their own, so that starting them does not change the run.
  const rng = createRng(seed + incarnation, -serverId);
  return {
    ...peerPortsOf(parts),
    loop,
    log: loggerOf(nodeId, log),
    nowUs: () => timeline.nowUs(),
    crypto: createCryptography(rng, loop),
    isAddress: (text) => text !== "",
    *backup(): ReturnType<ServiceHost["backup"]> {
      parts.running.machine.checkSnapshotStart(node.basicStatus().appliedIndex);
      for (const bytes of machine.snapshot()) yield { bytes, isLast: false };
      yield { bytes: new Uint8Array(0), isLast: true };
    },
    keepBackup: (_index, _chunks, done) => void loop.after(rng.tail(10), () => done(null)),
  } satisfies Partial<ServiceHost>;
}

export function loggerOf(nodeId: number, log: ServerParts["ports"]["log"]): Logger {
  const write = (_fields: object, message: string): void =>
    log?.(`node ${nodeId} logs: ${message}`);
  return { info: write, warn: write, error: write };
}

/** Reports when the lessor starts to lead, and the leases that it lets expire. */
function createLessorListener({
  process: { ticks, isImpostor },
  ports: { swarm, onExpiry, onLessor },
}: ServerParts): LessorListener | undefined {
  if (onExpiry === undefined || isImpostor) return undefined;
  let led = { term: 0, sinceTicks: 0 };
  return {
    onLeading(term, lessor) {
      if (term === led.term) return;
      led = { term, sinceTicks: ticks.count };
      const expiryTicksOf = (id: bigint): number | null => {
        const seconds = lessor.left(id);
        return seconds === null ? null : ticks.count + Math.ceil((seconds * 1e6) / swarm.tickUs);
      };
      onLessor?.({ term, ticks, expiryTicksOf });
    },
    onExpiry: (command) =>
      onExpiry(command, { term: led.term, ledTicks: ticks.count - led.sinceTicks, ticks }),
  };
}
