/** Runs a seed with observers whose streams begin, lag, break and resume at random moments. */
import { createObservationChecker, type ObservationChecker } from "@raftarium/checker";
import { startRaftNode, type NodeApi } from "@raftarium/node";
import type { Observation, ObservationKind } from "@raftarium/observer";
import { createRng, nodeCountOf, simulate, type SimulationOptions } from "@raftarium/simulator";

const OBSERVERS_MAX = 6;
/** On average, one stream begins or breaks after this many observations. */
const OBSERVATIONS_PER_CHANGE = 50;

type ObservedNode = Pick<NodeApi<unknown>, "view" | "flushObservations" | "setObservationBatching">;

interface Observer {
  readonly checker: ObservationChecker;
  /** The observations in transit, for each node whose stream is open. */
  readonly streams: Map<number, Observation[]>;
}

export interface LateObservation {
  readonly violations: readonly string[];
  /** The situations that the checkers encountered. */
  readonly covered: ReadonlySet<ObservationKind | "restart" | "trailing entries">;
}

export function observeLate(seed: number): LateObservation {
  const rng = createRng(seed);
  const nodes = new Map<number, ObservedNode>();
  const observers: Observer[] = [];
  const violations: string[] = [];
  const covered = new Set<ObservationKind | "restart" | "trailing entries">();
  const schedulers = new Map<number, { defer(task: () => void): void }>();

  function deliver({ checker }: Observer, stream: Observation[]): void {
    for (const observation of stream.splice(0)) {
      covered.add(observation.body.kind);
      if (observation.incarnation > 1) covered.add("restart");
      violations.push(...checker.observe(observation).map(({ explanation }) => explanation));
    }
  }

  function toggleStream(nodeId: number, timeUs: number): void {
    if (observers.length === 0 || rng.happens(0.05)) {
      observers.push({ checker: createObservationChecker(), streams: new Map() });
      if (observers.length > OBSERVERS_MAX) observers.shift();
    }
    const { streams } = rng.pick(observers);
    const node = nodes.get(nodeId);
    if (node === undefined) return;
    if (streams.has(nodeId)) {
      if (rng.happens(0.3)) streams.delete(nodeId);
      return;
    }
    node.flushObservations();
    node.setObservationBatching(rng.happens(0.3));
    const view = node.view();
    const { incarnation, entries, snapshotIndex } = view;
    if (entries.some(({ index }) => index <= snapshotIndex)) covered.add("trailing entries");
    const body = { kind: "node-view", view } as const;
    streams.set(nodeId, [{ nodeId, incarnation, sequence: 1, timeUs, body }]);
  }

  // This hook plants no bug. It gives access to the nodes, and to the moments between events.
  const hooks: NonNullable<SimulationOptions["sabotage"]> = {
    startRaftNode: (options, ports, onStarted) =>
      startRaftNode(options, ports, (node) => {
        // The simulator observes only members, and not the impostors that share their ids.
        const setObserver = node.setObserver.bind(node);
        node.setObserver = (observer) => {
          nodes.set(options.raft.id, node);
          schedulers.set(options.raft.id, ports.scheduler);
          setObserver(observer);
        };
        onStarted(node);
      }),
  };
  const { violation } = simulate({
    seed,
    nodeCount: nodeCountOf(seed),
    seconds: 10,
    runsLedger: seed % 10 === 0,
    sabotage: hooks,
    onEvent(_timeUs, _text, about) {
      if (about?.kind === "health" && about.health === "crashed") nodes.delete(about.nodeId);
    },
    onObservation(observation) {
      const { nodeId, timeUs } = observation;
      for (const observer of observers) {
        const stream = observer.streams.get(nodeId);
        stream?.push(observation);
        if (stream !== undefined && rng.happens(0.1)) deliver(observer, stream);
      }
      if (rng.happens(1 / OBSERVATIONS_PER_CHANGE))
        schedulers.get(nodeId)?.defer(() => toggleStream(nodeId, timeUs));
    },
  });
  if (violation !== null) throw new Error(`expected a healthy run, got: ${violation.explanation}`);
  return { violations, covered };
}
