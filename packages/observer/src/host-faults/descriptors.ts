/**
 * Describes each host fault: a lasting fault of the machine that runs a node. Its action,
 * validation, narration, reset, command and control in the web UI are derived from its descriptor.
 */
import { formatList } from "../reasons.ts";

/** The fault of one node's disk. A zero delay with both flags false means no fault. */
export interface DiskFault {
  /** The delay that is added to every fsync, in cluster time. */
  readonly delayMs: number;
  /** If true, the next write fails with an I/O error and the node exits. */
  readonly fail: boolean;
  /**
   * If true, writes fail as if the disk were full. The node keeps running and recovers when the
   * fault is removed.
   */
  readonly full: boolean;
}

export interface HostFaultParameters {
  readonly disk: DiskFault;
  readonly clock: { readonly rate: number };
}

/** The faults of one host, under the names that they have in views, node settings and copies. */
export interface HostFaults {
  /** The fault that is injected into the node's disk. */
  readonly disk: DiskFault;
  /** The rate of the node's clock, where 1 is normal speed. */
  readonly clockRate: number;
}

export type HostFaultChanged =
  | { readonly kind: "disk-changed"; readonly disk: DiskFault }
  | { readonly kind: "clock-changed"; readonly rate: number };

export type HostFaultKind = keyof HostFaultParameters;

interface Parameter {
  /** The option or argument of `raftarium client`. A `<duration>` is converted to milliseconds. */
  readonly usage: string;
  readonly help: string;
  /** The limits of a number, which by default is 0 or more. */
  readonly range?: readonly [min: number, max: number];
}

export interface HostFaultDescriptor<Kind extends HostFaultKind, Fault> {
  readonly parameters: { readonly [Name in keyof Fault]: Parameter };
  /** The parameters of a healthy host. Setting them resets the fault. */
  readonly none: Fault;
  /** Returns the part of the fault that outlives the node's process. By default, all of it does. */
  readonly afterExit?: (fault: Fault) => Fault;
  readonly toFields: (fault: Fault) => Partial<HostFaults>;
  readonly fromFields: (fields: HostFaults) => Fault;
  readonly toObservation: (fault: Fault) => HostFaultChanged;
  readonly fromObservation: (body: Extract<HostFaultChanged, { kind: `${Kind}-changed` }>) => Fault;
  /** Returns the verb of the action, as in "slow down the clock of node 2". */
  readonly verb: (fault: Fault) => string;
  /** Returns the label of a node that has the fault. */
  readonly label: (fault: Fault) => string;
  /** Returns the predicate of the sentence about the node in the event feed. */
  readonly event: (fault: Fault) => string;
  /** The command's help, and the end of its output, as in "clock of node 2 runs at 1.2". */
  readonly command: { readonly help: string; readonly done: (fault: Fault) => string };
  /** The dropdown in the web UI, which encodes the parameters as one number. */
  readonly dropdown: {
    readonly title: string;
    readonly values: readonly number[];
    readonly encode: (fault: Fault) => number;
    readonly decode: (value: number) => Fault;
    readonly format: (fault: Fault) => string;
  };
}

/** The disk's dropdown has delays in milliseconds, and these negative codes. */
const [FAILING, FULL] = [-1, -2];

export const HOST_FAULT_DESCRIPTORS: {
  readonly [Kind in HostFaultKind]: HostFaultDescriptor<Kind, HostFaultParameters[Kind]>;
} = {
  disk: {
    parameters: {
      delayMs: {
        usage: "--delay <duration>",
        help: "extra latency of each fsync in cluster time, such as 100ms",
      },
      fail: { usage: "--fail", help: "fail the next write, which makes the node exit" },
      full: { usage: "--full", help: "simulate a full disk" },
    },
    none: { delayMs: 0, fail: false, full: false },
    // The next incarnation needs a working disk to start.
    afterExit: (disk) => ({ ...disk, fail: false }),
    toFields: (disk) => ({ disk }),
    fromFields: ({ disk }) => disk,
    toObservation: (disk) => ({ kind: "disk-changed", disk }),
    fromObservation: ({ disk }) => disk,
    verb: ({ delayMs, fail, full }) =>
      fail ? "break" : full ? "fill" : delayMs > 0 ? "slow down" : "repair",
    label: ({ fail, full }) => (full ? "disk full" : fail ? "disk failing" : "slow disk"),
    event({ delayMs, fail, full }) {
      const faults = [
        ...(full ? ["is full"] : []),
        ...(fail ? ["will fail the next write"] : []),
        ...(delayMs > 0 ? [`takes ${delayMs} ms longer for each sync`] : []),
      ];
      return faults.length === 0 ? "has a healthy disk" : `has a disk that ${formatList(faults)}`;
    },
    command: {
      help: "inject disk faults into a node; without options, clear them",
      done: ({ delayMs, fail, full }) => (delayMs > 0 || fail || full ? "set" : "sound"),
    },
    dropdown: {
      title: "Disk",
      values: [0, 20, 100, 500, FULL, FAILING],
      encode: ({ delayMs, fail, full }) => (fail ? FAILING : full ? FULL : delayMs),
      decode: (value) => ({
        delayMs: Math.max(0, value),
        fail: value === FAILING,
        full: value === FULL,
      }),
      format: ({ delayMs, fail, full }) =>
        fail ? "fails once" : full ? "full" : delayMs > 0 ? `+${delayMs} ms` : "healthy",
    },
  },
  clock: {
    // Outside this range, timers would fire constantly or practically never.
    parameters: { rate: { usage: "<rate>", help: "clock rate", range: [0.01, 100] } },
    none: { rate: 1 },
    toFields: ({ rate }) => ({ clockRate: rate }),
    fromFields: ({ clockRate }) => ({ rate: clockRate }),
    toObservation: ({ rate }) => ({ kind: "clock-changed", rate }),
    fromObservation: ({ rate }) => ({ rate }),
    verb: ({ rate }) => (rate === 1 ? "set right" : rate > 1 ? "speed up" : "slow down"),
    label: ({ rate }) => (rate > 1 ? "fast clock" : "slow clock"),
    event({ rate }) {
      if (rate === 1) return "has a clock that runs at normal speed";
      const times = Number((rate > 1 ? rate : 1 / rate).toFixed(2));
      return `has a clock that runs ${times} times too ${rate > 1 ? "fast" : "slow"}`;
    },
    command: {
      help: "set the clock rate of a node (1 is normal, 1.2 is 20% fast)",
      done: ({ rate }) => `runs at ${rate}`,
    },
    dropdown: {
      title: "Clock",
      values: [0.5, 0.9, 1, 1.1, 2, 10],
      encode: ({ rate }) => rate,
      decode: (rate) => ({ rate }),
      format: ({ rate }) => `${rate}×`,
    },
  },
};
