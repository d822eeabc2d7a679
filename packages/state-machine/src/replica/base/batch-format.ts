/**
 * The log encoding of a batch: commands that the leader has run on its tip, with their results and
 * effects. A large batch spans several entries, which are called its parts.
 *
 *     entry:    0 12  flags  term  serial  first number  offset  a slice of the body
 *     body:     time  count  commands  effects
 *     command:  kind  bytes  [result]  [timer key]
 *
 * Numbers are varints, and byte strings have their length before them. `effects` is a JSON array with one
 * item for each command that reached the state machine (see effects/format.ts). The timer key is JSON too.
 */
import { ByteReader, ByteWriter, EMPTY, allocatePooled } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import type { Term } from "@raftarium/raft";
import type { EffectsJson } from "../../effects/format.ts";
import { fromUtf8, toUtf8 } from "../../values/encoding.ts";

/**
 * Numbers a definition's commands and session entries, without gaps within a cluster version. Before
 * cluster version 5, and for a byte-level state machine, it equals the log index.
 */
export type CommandNumber = number & { readonly brand: "CommandNumber" };

export const toCommandNumber = (value: number): CommandNumber => value as CommandNumber;

export const BATCH_TYPE = 12;
/** A larger body is divided, so that its entries fit every limit of the transport. */
const PART_BYTES_MAX = knob("batch.partBytesMax", 1024 * 1024, [150, 600]);

const [IS_LAST, FREES_SPACE] = [1, 2];
const [SKIPPED, EXECUTED, FIRED] = [0, 1, 2];

export interface BatchHeader {
  /** The term of the tip. A part counts only in an entry of that term. */
  readonly term: Term;
  /** Tells the batches of one term apart, because a discarded tip's successor reuses its numbers. */
  readonly serial: number;
  readonly firstNumber: CommandNumber;
  /** True if a cluster with full disks accepts every command of the batch. */
  readonly freesSpace: boolean;
}

export interface BatchPart extends BatchHeader {
  /** The position of `data` in the body. */
  readonly offset: number;
  readonly isLast: boolean;
  readonly data: Uint8Array;
}

export interface BatchCommand {
  /** A command or a session entry, as sessions/commands.ts encodes it. */
  readonly bytes: Uint8Array;
  /** Null if the session layer has handled the command, as it does a duplicate. */
  readonly result: Uint8Array | null;
  /** The key of the timer that has fired the command, or null if a client has proposed it. */
  readonly timerKey: string | null;
}

export interface BatchBody {
  readonly timeMs: number;
  readonly commands: readonly BatchCommand[];
  /** The JSON text of the effects, which only a replica needs to parse. */
  readonly effects: Uint8Array;
}

/** The most bytes that a body takes before its commands, and a command besides its byte strings. */
const OVERHEAD_BYTES_MAX = 24;

/** Collects the commands of one batch. */
export class BatchWriter {
  /** The approximate size of the body. */
  bytes = OVERHEAD_BYTES_MAX;
  readonly #commands: BatchCommand[] = [];
  readonly #effects: string[] = [];

  get count(): number {
    return this.#commands.length;
  }

  /** @param effects is missing if the command has no result */
  add(command: BatchCommand, effects?: string): void {
    this.#commands.push(command);
    this.bytes += OVERHEAD_BYTES_MAX + command.bytes.length + (command.result?.length ?? 0);
    if (effects === undefined) return;
    this.#effects.push(effects);
    this.bytes += effects.length;
  }

  /** Returns the log entries. */
  finish(header: BatchHeader, timeMs: number): Uint8Array[] {
    const writer = this.bytes <= SCRATCH_BYTES_MAX ? scratch : new ByteWriter(this.bytes);
    writer.clear();
    writer.varint(timeMs).varint(this.count);
    for (const { bytes, result, timerKey } of this.#commands) {
      writer.byte(result === null ? SKIPPED : timerKey === null ? EXECUTED : FIRED).bytes(bytes);
      if (result !== null) writer.bytes(result);
      if (timerKey !== null) writer.bytes(toUtf8(JSON.stringify(timerKey)));
    }
    const body = writer.raw(toUtf8(`[${this.#effects.join()}]`)).view();
    const entries: Uint8Array[] = [];
    for (let offset = 0; offset < body.length; offset += PART_BYTES_MAX.value) {
      const data = body.subarray(offset, offset + PART_BYTES_MAX.value);
      entries.push(encodePart(header, offset, offset + data.length === body.length, data));
    }
    return entries;
  }
}

/** Ordinary batches share one buffer for their bodies, because allocating one costs microseconds. */
const SCRATCH_BYTES_MAX = 256 * 1024;
const scratch = /* @__PURE__ */ new ByteWriter();
const headerWriter = /* @__PURE__ */ new ByteWriter();

function encodePart(
  { term, serial, firstNumber, freesSpace }: BatchHeader,
  offset: number,
  isLast: boolean,
  data: Uint8Array,
): Uint8Array {
  headerWriter.clear();
  const flags = (isLast ? IS_LAST : 0) | (freesSpace ? FREES_SPACE : 0);
  headerWriter.byte(0).byte(BATCH_TYPE).byte(flags);
  const head = headerWriter.varint(term).varint(serial).varint(firstNumber).varint(offset).view();
  const entry = allocatePooled(head.length + data.length);
  entry.set(head);
  entry.set(data, head.length);
  return entry;
}

export function readBatchPart(entry: Uint8Array): BatchPart {
  const reader = new ByteReader(entry, 2);
  const flags = reader.byte();
  return {
    term: reader.varint(),
    serial: reader.varint(),
    firstNumber: toCommandNumber(reader.varint()),
    offset: reader.varint(),
    isLast: (flags & IS_LAST) !== 0,
    freesSpace: (flags & FREES_SPACE) !== 0,
    data: entry.subarray(reader.position),
  };
}

/** Decodes a body. Given only its start, this returns the commands that end there. */
export function readBatchBody(body: Uint8Array): BatchBody {
  const reader = new ByteReader(body);
  const timeMs = reader.varint();
  const commands = reader.list(reader.varint(), (): BatchCommand => {
    const kind = reader.byte();
    const bytes = reader.bytes();
    // A session keeps the result, which must not keep the whole entry alive.
    const result = kind === SKIPPED ? null : reader.bytes(true);
    const key = kind === FIRED ? reader.bytes() : EMPTY;
    const timerKey = key.length === 0 ? null : (JSON.parse(fromUtf8(key)) as string);
    return { bytes, result, timerKey };
  });
  if (reader.failed) commands.pop();
  return { timeMs, commands, effects: body.subarray(reader.position) };
}

export function parseEffects({ effects }: BatchBody): readonly EffectsJson[] {
  return JSON.parse(fromUtf8(effects)) as EffectsJson[];
}

/** The parts of a batch whose last part is not applied yet. Snapshots include them. */
export interface PartialBatch {
  readonly term: Term;
  readonly serial: number;
  readonly parts: readonly Uint8Array[];
}

export const sizeOfParts = (parts: readonly Uint8Array[]): number =>
  parts.reduce((sum, part) => sum + part.length, 0);
