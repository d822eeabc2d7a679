/**
 * A hand-written codec for AppendEntries and ReadIndex frames and their responses. They are the hot
 * path of writes and reads. The bytes are identical to those of the generated code, which handles
 * all other messages.
 */
import { knob } from "@raftarium/knobs";
import type {
  AppendEntries,
  AppendEntriesResponse,
  Entry,
  EntryKind,
  Message,
} from "@raftarium/raft";
import type { Envelope } from "./envelope.ts";
import { EntryKind as WireKind } from "../gen/raftarium/raft/v1/raft_pb.ts";
import { WireReader, WireWriter, lengthTag, numberFields, varintTag } from "../base/wire.ts";

const ENVELOPE = lengthTag(2);
const APPEND = lengthTag(12);
const RESPONSE = lengthTag(13);
const READ_INDEX = lengthTag(17);
const READ_INDEX_RESPONSE = lengthTag(18);
const ENTRY = lengthTag(4);
const DATA = lengthTag(4);

const ENVELOPE_NUMBERS = numberFields(1, 2, 3, 4, 5);
const APPEND_NUMBERS = numberFields(1, 2, 3, 5, 6);
const RESPONSE_NUMBERS = numberFields(1, 2, 3, 4, 5, 6, 7, 8, 9);
const READ_INDEX_NUMBERS = numberFields(1, 2, 3);

/**
 * Scratch arrays for the message being decoded, indexed by field number. They are reused because
 * allocating costs more than decoding.
 */
const ENVELOPE_VALUES = new Float64Array(10);
const APPEND_VALUES = new Float64Array(10);
const RESPONSE_VALUES = new Float64Array(10);
const READ_INDEX_VALUES = new Float64Array(10);

const KIND_NUMBERS: Readonly<Record<EntryKind, number>> = {
  command: WireKind.COMMAND,
  "no-op": WireKind.NO_OP,
  configuration: WireKind.CONFIGURATION,
};
const KINDS: readonly (EntryKind | undefined)[] = [undefined, "command", "no-op", "configuration"];

/** Upper bounds on the encoded size of an entry and of a frame, excluding their payloads. */
const ENTRY_BYTES_MAX = 40;
const FRAME_BYTES_MAX = 160;
/** Below this size, copying an entry is cheaper than writing it to the stream separately. */
export const ZERO_COPY_BYTES_MIN = knob("appendEncoder.zeroCopyBytesMin", 64 * 1024, [20, 500]);

/**
 * Encodes one of these requests or responses. Returns null for other messages, and for invalid
 * values so that the generic encoder reports the error.
 */
export function encodeAppendFrame(envelope: Envelope): Uint8Array<ArrayBuffer> | null {
  return writeFrame(envelope, Infinity)?.finish() ?? null;
}

/**
 * Encodes an AppendEntries request that has large entries as a list of buffers, which share the
 * data of those entries instead of copying it for every peer. Returns null for any other message.
 */
export function encodeLargeAppendFrame(envelope: Envelope): Uint8Array[] | null {
  const { message } = envelope;
  if (message.type !== "append-entries") return null;
  if (!message.entries.some(({ data }) => data.length >= ZERO_COPY_BYTES_MIN.value)) return null;
  return writeFrame(envelope, ZERO_COPY_BYTES_MIN.value)?.finishBuffers() ?? null;
}

function writeFrame(envelope: Envelope, sharedBytesMin: number): WireWriter | null {
  const { message } = envelope;
  let writer: WireWriter;
  if (message.type === "append-entries") {
    if (!Array.isArray(message.entries)) return null;
    writer = writeAppend(message, sharedBytesMin);
    writer.message(12, 0);
  } else if (message.type === "append-entries-response") {
    if ((message.diskFull ?? message.roomBytes ?? message.implied) !== undefined) return null;
    writer = writeResponse(message);
    writer.message(13, 0);
  } else if (message.type === "read-index" || message.type === "read-index-response") {
    writer = new WireWriter(FRAME_BYTES_MAX);
    if (message.type === "read-index-response") writer.number(3, message.index);
    writer.number(2, message.requestId);
    writer.number(1, message.term);
    writer.message(message.type === "read-index" ? 17 : 18, 0);
  } else return null;
  writer.number(5, envelope.sentAtUs);
  writer.number(4, envelope.sequence);
  writer.number(3, envelope.incarnation);
  writer.number(2, envelope.target);
  writer.number(1, envelope.source);
  writer.message(2, 0);
  return writer;
}

/**
 * Decodes one of these requests or responses. Returns null for any other, uncommon or malformed
 * frame, which the generated code then handles.
 */
export function decodeAppendFrame(bytes: Uint8Array): Envelope | null {
  const reader = new WireReader(bytes);
  const end = bytes.length;
  if (reader.varint() !== ENVELOPE || reader.lengthEnd(end) !== end) return null;
  const values = ENVELOPE_VALUES.fill(0);
  const tag = reader.numbers(end, ENVELOPE_NUMBERS, values);
  const message = readMessage(tag, reader, end);
  if (message === null) return null;
  // Fall back to the generated decoder if another message follows, because in protobuf the last
  // member of a oneof wins.
  if (reader.numbers(end, ENVELOPE_NUMBERS, values) !== 0 || !reader.ok) return null;
  return {
    source: values[1]!,
    target: values[2]!,
    incarnation: values[3]!,
    sequence: values[4]!,
    sentAtUs: values[5]!,
    message,
  };
}

function readMessage(tag: number, reader: WireReader, parentEnd: number): Message | null {
  if (tag === APPEND) return readAppend(reader, parentEnd);
  if (tag === RESPONSE) return readResponse(reader, parentEnd);
  if (tag !== READ_INDEX && tag !== READ_INDEX_RESPONSE) return null;
  const values = READ_INDEX_VALUES.fill(0);
  if (reader.numbers(reader.lengthEnd(parentEnd), READ_INDEX_NUMBERS, values) !== 0) return null;
  return tag === READ_INDEX
    ? { type: "read-index", term: values[1]!, requestId: values[2]! }
    : { type: "read-index-response", term: values[1]!, requestId: values[2]!, index: values[3]! };
}

function writeAppend(message: AppendEntries, sharedBytesMin: number): WireWriter {
  const { entries } = message;
  let capacity = FRAME_BYTES_MAX;
  for (const { data } of entries) {
    capacity += ENTRY_BYTES_MAX + (data.length < sharedBytesMin ? data.length : 0);
  }
  const writer = new WireWriter(capacity);
  writer.number(6, message.readRound);
  writer.number(5, message.leaderCommit);
  for (let at = entries.length - 1; at >= 0; at -= 1) {
    const { index, term, kind, data } = entries[at] as Entry;
    const { length } = writer;
    if (data.length < sharedBytesMin) writer.data(4, data);
    else writer.sharedData(4, data);
    writer.number(3, KIND_NUMBERS[kind]);
    writer.number(2, term);
    writer.number(1, index);
    writer.message(4, length);
  }
  writer.number(3, message.prevLogTerm);
  writer.number(2, message.prevLogIndex);
  writer.number(1, message.term);
  return writer;
}

function readAppend(reader: WireReader, parentEnd: number): AppendEntries {
  const end = reader.lengthEnd(parentEnd);
  const entries: Entry[] = [];
  const values = APPEND_VALUES.fill(0);
  for (;;) {
    const tag = reader.numbers(end, APPEND_NUMBERS, values);
    if (tag === 0) break;
    if (tag === ENTRY) entries.push(readEntry(reader, end));
    else reader.ok = false;
  }
  return {
    type: "append-entries",
    term: values[1]!,
    prevLogIndex: values[2]!,
    prevLogTerm: values[3]!,
    entries,
    leaderCommit: values[5]!,
    readRound: values[6]!,
  };
}

const NO_DATA = new Uint8Array(0);

/**
 * Decodes one entry. Entries are numerous, and reading their fields one by one is faster than
 * `WireReader.numbers`.
 */
function readEntry(reader: WireReader, parentEnd: number): Entry {
  const end = reader.lengthEnd(parentEnd);
  let [index, term] = [0, 0];
  let kind: EntryKind | undefined;
  let data: Uint8Array = NO_DATA;
  while (reader.at < end && reader.ok) {
    const tag = reader.varint();
    if (tag === varintTag(1)) index = reader.varint();
    else if (tag === varintTag(2)) term = reader.varint();
    else if (tag === varintTag(3)) kind = KINDS[reader.varint()];
    else if (tag === DATA) data = reader.data(end);
    else reader.ok = false;
  }
  if (reader.at !== end || kind === undefined) reader.ok = false;
  return { index, term, kind: kind ?? "no-op", data };
}

function writeResponse(message: AppendEntriesResponse): WireWriter {
  const writer = new WireWriter(FRAME_BYTES_MAX);
  writer.number(9, message.priority);
  writer.bool(8, message.heartbeat);
  writer.number(7, message.readRound);
  writer.number(6, message.rejectedIndex);
  writer.number(5, message.hintTerm);
  writer.number(4, message.hintIndex);
  writer.number(3, message.matchIndex);
  writer.bool(2, message.success);
  writer.number(1, message.term);
  return writer;
}

function readResponse(reader: WireReader, parentEnd: number): AppendEntriesResponse {
  const values = RESPONSE_VALUES.fill(0);
  const other = reader.numbers(reader.lengthEnd(parentEnd), RESPONSE_NUMBERS, values);
  if (other !== 0) reader.ok = false;
  return {
    type: "append-entries-response",
    term: values[1]!,
    success: values[2] !== 0,
    matchIndex: values[3]!,
    hintIndex: values[4]!,
    hintTerm: values[5]!,
    rejectedIndex: values[6]!,
    readRound: values[7]!,
    heartbeat: values[8] !== 0,
    priority: values[9]!,
  };
}
