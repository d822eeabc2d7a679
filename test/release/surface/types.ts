/**
 * Uses of types that differ between releases. Each compiled against one of them, and
 * all must keep compiling. The records list members, but cannot tell how programs use them.
 */
import type { InvariantChecker } from "../../../apps/raftarium/libraries/checker.ts";
import { defineStateMachine, startNode } from "../../../apps/raftarium/libraries/server.ts";
import type {
  ApplyContext,
  NodeOptions,
  Peer,
  StateMachineSpec,
} from "../../../apps/raftarium/libraries/server.ts";
import type { SimulationOptions } from "../../../apps/raftarium/libraries/simulator.ts";

type Simulated = NonNullable<SimulationOptions["stateMachine"]>;
type CommonMethods = Omit<Simulated, "isRejection" | "rejectionOf" | "versionsOf">;

type Total = { total: number };
type Spec = StateMachineSpec<Total, number, number, void, Total, Total>;

interface OwnOptions extends NodeOptions {
  readonly label: string;
}

const node = { id: 1, listen: "127.0.0.1:7401", dataDir: "data" };
const counter = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply: (state, add: number) => (state.total += add),
});

export const writtenFor020 = [
  (checker: InvariantChecker): void => checker.acknowledgementSent(1, 1, 1),
  (): number => counter.apply(counter.initial(), 1, { index: 1 }),
  (options: NodeOptions): number => options.peers.length,
  (options: OwnOptions): number[] => options.peers.map(({ id }) => id),
  (options: NodeOptions): readonly Peer[] => [...options.peers],
  (options: NodeOptions): boolean => options.join ?? false,
  (options: NodeOptions): Promise<unknown> => startNode({ ...options, stateMachine: counter }),
  (machine: Simulated): boolean => machine.isRejection(new Uint8Array(0)),
  (common: CommonMethods): Simulated => ({ ...common, isRejection: (result) => result[0] === 1 }),
];

export const writtenFor030 = [
  (checker: InvariantChecker): void => checker.acknowledgmentSent(1, 1, 1),
  (context: ApplyContext): number => counter.apply(counter.initial(), context.timeMs, context),
  (): typeof counter.apply =>
    (_state, add, { timeMs, random }) =>
      random.integer(add, timeMs + 1),
  (): typeof counter.apply => (_state: Total, _add: number, context: ApplyContext) =>
    context.timeMs,
  (spec: Spec): Total => spec.migrate!({ total: 1 }),
  (): NodeOptions => ({ ...node, join: "127.0.0.1:7402" }),
  (): Promise<unknown> => startNode({ ...node, join: "127.0.0.1:7402" }),
  // @ts-expect-error `join` is a boolean or an address.
  (): Promise<unknown> => startNode({ ...node, join: 7402 }),
  (machine: Simulated): string | undefined => machine.rejectionOf(new Uint8Array(0))?.text,
  (common: CommonMethods): Simulated => ({
    ...common,
    rejectionOf: () => null,
    versionsOf: () => null,
  }),
];

export const writtenFor040 = [
  (spec: Spec, context: ApplyContext): Total => spec.migrate!({ total: 1 }, context),
  (): Spec["migrate"] =>
    (_state, { timeMs }) => ({ total: timeMs }),
  (spec: Spec): typeof counter => defineStateMachine(spec),
  (spec: Spec, up: (state: Total, context: ApplyContext) => Total): typeof counter =>
    defineStateMachine({ ...spec, migrate: (...args) => up(...args) }),
];

export const writtenFor050 = [
  (spec: Spec, up: (state: Total, ...context: ApplyContext[]) => Total): typeof counter =>
    defineStateMachine({ ...spec, migrate: (state, ...context) => up(state, ...context) }),
];
