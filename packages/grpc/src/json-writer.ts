/**
 * Converts protobuf wire bytes to protobuf's JSON mapping incrementally. protobuf-es would block
 * the event loop for a second on a message of a few megabytes. A property test checks that both
 * produce the same JSON.
 */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { viewAsBuffer } from "./service.ts";

/** The number of characters to produce before yielding a chunk. */
const CHUNK_LENGTH = 64 * 1024;

const SCALARS: Partial<Record<ScalarType, (reader: BinaryReader) => string>> = {
  [ScalarType.INT64]: (reader) => `"${reader.int64()}"`,
  [ScalarType.UINT64]: (reader) => `"${reader.uint64()}"`,
  [ScalarType.INT32]: (reader) => String(reader.int32()),
  [ScalarType.UINT32]: (reader) => String(reader.uint32()),
  [ScalarType.BOOL]: (reader) => String(reader.bool()),
  [ScalarType.STRING]: (reader) => JSON.stringify(reader.string()),
  [ScalarType.BYTES]: (reader) => `"${viewAsBuffer(reader.bytes()).toString("base64")}"`,
};

/**
 * Yields a message as chunks of JSON text. Field names are spelled as in the proto file, and fields
 * that are absent on the wire are omitted.
 */
export function* writeJson(
  desc: DescMessage,
  bytes: Uint8Array,
  before = "",
  after = "",
): Generator<string, void> {
  const writer = new JsonWriter();
  writer.text = before;
  yield* writer.message(desc, new BinaryReader(bytes), bytes.length);
  yield writer.text + after;
}

class JsonWriter {
  text = "";

  *message(desc: DescMessage, reader: BinaryReader, end: number): Generator<string, void> {
    this.text += "{";
    let last: DescField | undefined;
    while (reader.pos < end) {
      const [number, wireType] = reader.tag();
      const field = desc.fields.find((each) => each.number === number);
      if (field === undefined) {
        // Skip an unknown field from a newer version. etcd uses only length-delimited and varint
        // fields.
        if (wireType === WireType.LengthDelimited) reader.bytes();
        else reader.uint64();
        continue;
      }
      const isList = field.fieldKind === "list";
      if (field !== last) {
        this.#end(last);
        this.text += `${last === undefined ? "" : ","}"${field.name}":${isList ? "[" : ""}`;
      } else if (isList) this.text += ",";
      last = field;
      if (field.message !== undefined) {
        yield* this.message(field.message, reader, reader.uint32() + reader.pos);
      } else this.#scalars(field, reader, wireType);
      if (this.text.length < CHUNK_LENGTH) continue;
      yield this.text;
      this.text = "";
    }
    this.#end(last);
    this.text += "}";
  }

  #end(field: DescField | undefined): void {
    if (field?.fieldKind === "list") this.text += "]";
  }

  /** Writes one scalar value, or all values of a packed repeated field. */
  #scalars(field: DescField, reader: BinaryReader, wireType: WireType): void {
    const isPacked =
      wireType === WireType.LengthDelimited &&
      field.scalar !== ScalarType.STRING &&
      field.scalar !== ScalarType.BYTES;
    if (!isPacked) {
      this.text += scalar(field, reader);
      return;
    }
    const end = reader.uint32() + reader.pos;
    const values: string[] = [];
    while (reader.pos < end) values.push(scalar(field, reader));
    this.text += values.join(",");
  }
}

function scalar({ scalar: type, enum: enumDesc, name }: DescField, reader: BinaryReader): string {
  if (enumDesc !== undefined) {
    const number = reader.int32();
    const valueName = enumDesc.value[number]?.name;
    return valueName === undefined ? String(number) : `"${valueName}"`;
  }
  const write = SCALARS[type!];
  if (write === undefined)
    throw new TypeError(`${name}: the JSON writer does not support the type ${ScalarType[type!]}`);
  return write(reader);
}
