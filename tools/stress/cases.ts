/**
 * Generates expensive requests from a seed. Most shapes are derived from a method's descriptor, so a
 * new method or field is covered without a change here.
 */
import { ScalarType, type DescField, type DescMessage, type DescMethod } from "@bufbuild/protobuf";
import { httpPathsOf } from "@raftarium/grpc";
import { createRandom } from "@raftarium/node";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Health } from "@raftarium/protocol/health";
import { Lock } from "@raftarium/protocol/lock";
import {
  MembershipService,
  SessionService,
  StateMachineService,
} from "@raftarium/protocol/machine";
import { ServerReflection } from "@raftarium/protocol/reflection";
import type { Field, Message } from "./messages.ts";

const MIB = 1024 * 1024;

const ETCD_SERVICES = [KV, Watch, Lease, Lock, Election, Cluster, Maintenance, Auth];
const OTHER_SERVICES = [
  StateMachineService,
  SessionService,
  MembershipService,
  Health,
  ServerReflection,
];
const METHODS = [...ETCD_SERVICES, ...OTHER_SERVICES].flatMap(({ methods }) => methods);

export type Encoding = "grpc" | "gzip" | "json";

export interface StressCase {
  /** Identifies the case, such as `Txn wide json`. */
  readonly name: string;
  readonly method: DescMethod;
  readonly encoding: Encoding;
  readonly message: Message;
  /** The number of messages in each call of a streaming method. */
  readonly messageCount: number;
  /** The number of calls that are made at the same time. */
  readonly callCount: number;
  /** True if the request exceeds a limit, so that no call may succeed. */
  readonly mustBeRejected: boolean;
  readonly target: "leader" | "follower";
}

/** The data that a cluster holds before the first case. */
export const INITIAL_DATA = {
  smallPrefix: "small/",
  largePrefix: "large/",
  largeBytes: MIB,
} as const;

interface Shape {
  readonly message: Message;
  /** The approximate size of one call's request or response, which limits the number of calls. */
  readonly bytes: number;
  readonly mustBeRejected?: true;
  readonly messageCount?: number;
}

interface Context {
  readonly method: DescMethod;
  /** Returns an integer from `min` to `max`. */
  readonly between: (min: number, max: number) => number;
}

type ShapeBuilder = (context: Context) => Shape | null;

const isText = ({ scalar }: DescField): boolean =>
  scalar === ScalarType.BYTES || scalar === ScalarType.STRING;
const isInteger = ({ scalar }: DescField): boolean =>
  scalar === ScalarType.INT64 || scalar === ScalarType.UINT64;
const isList = ({ fieldKind }: DescField): boolean => fieldKind === "list";

/** Returns the paths to the fields that match, in a message and in those nested in it. */
function pathsTo(
  desc: DescMessage,
  matches: (field: DescField) => boolean,
  depth = 3,
): DescField[][] {
  return desc.fields.flatMap((field) => [
    ...(matches(field) ? [[field]] : []),
    ...(field.message === undefined || depth === 1
      ? []
      : pathsTo(field.message, matches, depth - 1).map((path) => [field, ...path])),
  ]);
}

/**
 * Returns a message in which only the first string or bytes field is set, which makes most requests
 * valid.
 */
function minimal(desc: DescMessage): Message {
  const first = desc.fields.find((field) => isText(field) && !isList(field));
  return first === undefined ? [] : [{ name: first.name, value: "x" }];
}

/** Returns a minimal request in which a random matching field has the given content, or null if none matches. */
function withField(
  { method, between }: Context,
  matches: (field: DescField) => boolean,
  content: (field: DescField) => Omit<Field, "name">,
): Message | null {
  const paths = pathsTo(method.input, matches);
  if (paths.length === 0) return null;
  const build = ([field, ...rest]: DescField[]): Message => [
    ...minimal(field!.parent).filter(({ name }) => name !== field!.name),
    { name: field!.name, ...(rest.length === 0 ? content(field!) : { value: build(rest) }) },
  ];
  return build(paths[between(0, paths.length - 1)]!);
}

const emptyValueOf = (field: DescField): Field["value"] =>
  field.message === undefined ? (isText(field) ? "" : 0) : [];

function nest(depth: number, inner: Message, wrap: (inner: Message) => Message): Message {
  let message = inner;
  for (let level = 0; level < depth; level += 1) message = wrap(message);
  return message;
}

const GENERIC_SHAPES: Readonly<Record<string, ShapeBuilder>> = {
  many: ({ method }) => ({ message: minimal(method.input), bytes: 0 }),
  wide(context) {
    const count = context.between(500_000, 1_000_000);
    const message = withField(context, isList, (field) => ({ value: emptyValueOf(field), count }));
    return message && { message, bytes: 3 * count, mustBeRejected: true };
  },
  "unknown-fields"({ between }) {
    const count = between(200_000, 500_000);
    return { message: [{ name: "z", value: 0, count }], bytes: 6 * count, mustBeRejected: true };
  },
  "fields-at-limit": ({ method }) => ({
    message: [...minimal(method.input), { name: "z", value: 0, count: 4000 }],
    bytes: MIB / 4,
  }),
  deep: ({ between }) => ({
    message: nest(between(200, 1000), [], (inner) => [{ name: "z", value: inner }]),
    bytes: 8000,
  }),
  large(context) {
    const bytes = context.between(MIB, 1.4 * MIB);
    const message = withField(context, isText, () => ({ value: "x".repeat(bytes) }));
    return message && { message, bytes };
  },
  "too-large"(context) {
    const bytes = context.between(3 * MIB, 9 * MIB);
    const message = withField(context, isText, () => ({ value: "x".repeat(bytes) }));
    return message && { message, bytes, mustBeRejected: true };
  },
  "long-number"(context) {
    const bytes = context.between(MIB / 2, MIB);
    const message = withField(context, isInteger, () => ({ value: BigInt(bytes) }));
    return message && { message, bytes, mustBeRejected: true };
  },
  "long-stream"({ method, between }) {
    if (method.methodKind !== "bidi_streaming") return null;
    const messageCount = between(100_000, 200_000);
    return { message: [], messageCount, bytes: 100 * messageCount };
  },
};

const text = (name: string, value: string): Field => ({ name, value });
const ALL_KEYS = [text("key", "\0"), text("range_end", "\0")];
const SMALL_KEYS = [
  text("key", INITIAL_DATA.smallPrefix),
  text("range_end", `${INITIAL_DATA.smallPrefix}~`),
];
const BY_VALUE = [
  { name: "sort_order", value: 2 },
  { name: "sort_target", value: 4 },
];
const LARGE_KEY = text("key", `${INITIAL_DATA.largePrefix}0`);

function operation(kind: string, request: Message, count = 1): Field {
  return { name: "success", value: [{ name: `request_${kind}`, value: request }], count };
}
const PUT = operation("put", [text("key", "x")]);

/** Returns `rows` nested txns with `columns` operations each. Two levels allow 64 by 64 at most. */
function grid(rows: number, columns: number, inner: (index: number) => Field): Message {
  return Array.from({ length: rows }, (_row, row) =>
    operation(
      "txn",
      Array.from({ length: columns }, (_column, column) => inner(columns * row + column)),
    ),
  );
}

const only =
  (method: DescMethod, build: (context: Context) => Shape): ShapeBuilder =>
  (context) =>
    context.method === method ? build(context) : null;
const txn = (build: (context: Context) => Shape): ShapeBuilder => only(KV.method.txn, build);
const inTxn = (inner: Message): Message => [operation("txn", inner)];
const putOf = (index: number): Field => operation("put", [text("key", `x${index}`)]);
/** The nominal size of a large response. */
const LARGE = 8 * MIB;

/** Valid requests that cost far more than their size, and combinations of width and depth. */
const KV_SHAPES: Readonly<Record<string, ShapeBuilder>> = {
  "full-range": only(KV.method.range, () => ({ message: ALL_KEYS, bytes: LARGE })),
  "sorted-range": only(KV.method.range, () => ({
    message: [...ALL_KEYS, ...BY_VALUE],
    bytes: LARGE,
  })),
  "full-range-stream": only(KV.method.rangeStream, () => ({ message: ALL_KEYS, bytes: LARGE })),
  "large-value": only(KV.method.range, () => ({ message: [LARGE_KEY], bytes: MIB / 2 })),
  "kept-value": only(KV.method.put, () => ({
    message: [LARGE_KEY, { name: "ignore_value", value: 1 }, { name: "prev_kv", value: 1 }],
    bytes: MIB / 4,
  })),
  "full-ranges": txn(() => ({ message: [operation("range", ALL_KEYS, 128)], bytes: 2 * LARGE })),
  "small-key-ranges": txn(() => ({
    message: [operation("range", SMALL_KEYS, 128)],
    bytes: 2 * LARGE,
  })),
  "put-and-full-ranges": txn(() => ({
    message: [PUT, operation("range", ALL_KEYS, 127)],
    bytes: 2 * LARGE,
  })),
  "put-and-small-key-ranges": txn(() => ({
    message: [PUT, operation("range", SMALL_KEYS, 127)],
    bytes: 4 * LARGE,
  })),
  "large-values": txn(() => ({ message: [operation("range", [LARGE_KEY], 128)], bytes: LARGE })),
  "nested-large-values": txn(() => ({
    message: grid(64, 64, () => operation("range", [LARGE_KEY])),
    bytes: LARGE,
  })),
  "nested-puts": txn(() => ({ message: grid(64, 64, putOf), bytes: LARGE / 2 })),
  "deep-and-wide": txn(() => {
    const count = operation("range", [LARGE_KEY, { name: "count_only", value: 1 }]);
    const message = nest(16, grid(48, 48, putOf), (inner) => [operation("txn", inner), count]);
    return { message, bytes: LARGE / 2 };
  }),
  "too-deep": txn(({ between }) => ({
    message: nest(between(60, 500), [PUT], inTxn),
    bytes: 20_000,
    mustBeRejected: true,
  })),
  tree: txn(() => ({
    message: nest(11, [], (inner) => [operation("txn", inner, 3)]),
    bytes: 4 * MIB,
    mustBeRejected: true,
  })),
};

export interface CaseScale {
  /** The most bytes that the calls of one case send or receive together. */
  readonly bytesMax: number;
  readonly callsMax: number;
}

/**
 * Yields one case for each method, each shape that applies to it and each encoding. The seed chooses
 * the order, the fields, the sizes, the number of calls and the node.
 *
 * @param isWanted selects cases by name, without changing the cases that it selects
 */
export function* generateCases(
  seed: number,
  scale: CaseScale,
  isWanted: (name: string) => boolean,
): Generator<StressCase> {
  const random = createRandom(seed);
  const plans = METHODS.flatMap((method) =>
    Object.entries({ ...GENERIC_SHAPES, ...KV_SHAPES }).flatMap(([shape, build]) =>
      encodingsOf(method).map((encoding) => {
        const name = `${method.parent.name}.${method.name} ${shape} ${encoding}`;
        return { name, method, build, encoding, caseSeed: random.integer(0, 2 ** 31) };
      }),
    ),
  ).toSorted((left, right) => left.caseSeed - right.caseSeed);
  for (const { name, method, build, encoding, caseSeed } of plans) {
    if (!isWanted(name)) continue;
    const own = createRandom(caseSeed);
    const between = (min: number, max: number): number =>
      own.integer(Math.floor(min), Math.floor(max));
    const shape = build({ method, between });
    if (shape === null) continue;
    const { message, bytes, messageCount = 1, mustBeRejected = false } = shape;
    const callsMax = Math.max(1, Math.min(scale.callsMax, scale.bytesMax / bytes));
    const callCount = between(Math.ceil(callsMax / 2), callsMax);
    const target = between(0, 2) === 0 ? "follower" : "leader";
    yield { name, method, encoding, message, messageCount, callCount, mustBeRejected, target };
  }
}

function encodingsOf(method: DescMethod): Encoding[] {
  return httpPathsOf(method).length > 0 ? ["grpc", "gzip", "json"] : ["grpc", "gzip"];
}
