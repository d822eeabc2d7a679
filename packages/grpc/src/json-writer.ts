/**
 * Protobuf's JSON mapping, right from the wire's bytes and in steps: the library takes a second for some
 * megabytes, in which the node would stand still. A property test holds it to the library.
 */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { viewAsBuffer } from "./service.ts";

/** So many characters are made before others get their turn. */
const PIECE_LENGTH = 64 * 1024;

const SCALARS: Partial<Record<ScalarType, (reader: BinaryReader) => string>> = {
  [ScalarType.INT64]: (reader) => `"${reader.int64()}"`,
  [ScalarType.UINT64]: (reader) => `"${reader.uint64()}"`,
  [ScalarType.INT32]: (reader) => String(reader.int32()),
  [ScalarType.UINT32]: (reader) => String(reader.uint32()),
  [ScalarType.BOOL]: (reader) => String(reader.bool()),
  [ScalarType.STRING]: (reader) => JSON.stringify(reader.string()),
  [ScalarType.BYTES]: (reader) => `"${viewAsBuffer(reader.bytes()).toString("base64")}"`,
};

/** A message as JSON, in pieces. Names are the protos' own; fields that are left out stay so. */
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
        // Of a later version. etcd's numbers are of these two kinds.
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
      if (this.text.length < PIECE_LENGTH) continue;
      yield this.text;
      this.text = "";
    }
    this.#end(last);
    this.text += "}";
  }

  #end(field: DescField | undefined): void {
    if (field?.fieldKind === "list") this.text += "]";
  }

  /** One, or a list of numbers that came as one field. */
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

function scalar({ scalar: type, enum: words, name }: DescField, reader: BinaryReader): string {
  if (words !== undefined) {
    const number = reader.int32();
    const word = words.value[number]?.name;
    return word === undefined ? String(number) : `"${word}"`;
  }
  const write = SCALARS[type!];
  if (write === undefined) throw new TypeError(`${name}: ${ScalarType[type!]} is not written here`);
  return write(reader);
}
