/**
 * Builds requests as protobuf or JSON without the generated code, which would take seconds for
 * millions of fields and cannot write invalid requests.
 */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";

/** A message, as its fields in order. */
export type Message = readonly Field[];

export interface Field {
  /** The name in the proto file. A name that the message does not have makes an unknown field. */
  readonly name: string;
  /**
   * A string is ASCII text, and a number is an integer or enum value. A bigint stands for an
   * oversized integer with that many digits.
   */
  readonly value: string | number | bigint | Message;
  /** How often the field is repeated. Defaults to 1. */
  readonly count?: number;
}

const UNKNOWN_FIELD_NUMBER = 99;

const fieldOf = (desc: DescMessage | undefined, name: string): DescField | undefined =>
  desc?.fields.find((field) => field.name === name);

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
  return Buffer.from([...bytes, rest]);
}

export function toProtobuf(desc: DescMessage | undefined, message: Message): Buffer {
  const fields = message.map(({ name, value, count = 1 }) => {
    const field = fieldOf(desc, name);
    const tag = (field?.number ?? UNKNOWN_FIELD_NUMBER) * 8;
    let parts: Buffer[];
    if (typeof value === "number") parts = [varint(tag), varint(value)];
    else if (typeof value === "bigint")
      parts = [varint(tag), Buffer.alloc(Number(value), 0x81), varint(1)];
    else {
      const bytes =
        typeof value === "string" ? Buffer.from(value) : toProtobuf(field?.message, value);
      parts = [varint(tag + 2), varint(bytes.length), bytes];
    }
    const one = Buffer.concat(parts);
    return Buffer.alloc(one.length * count, one);
  });
  return Buffer.concat(fields);
}

export function toJson(desc: DescMessage | undefined, message: Message): string {
  const members = [...new Set(message.map(({ name }) => name))].map((name) => {
    const fields = message.filter((each) => each.name === name);
    const field = fieldOf(desc, name);
    const isList = field?.fieldKind === "list";
    const texts = fields.map(({ value, count = 1 }) => {
      const text = `${isList ? "" : `"${name}":`}${jsonValueOf(field, value)}`;
      return `${text},`.repeat(count - 1) + text;
    });
    return isList ? `"${name}":[${texts.join(",")}]` : texts.join(",");
  });
  return `{${members.join(",")}}`;
}

function jsonValueOf(field: DescField | undefined, value: Field["value"]): string {
  if (typeof value === "bigint") return `"${"1".repeat(Number(value))}"`;
  if (typeof value === "number")
    return String(field?.scalar === ScalarType.BOOL ? value > 0 : value);
  if (typeof value !== "string") return toJson(field?.message, value);
  return `"${field?.scalar === ScalarType.BYTES ? Buffer.from(value).toString("base64") : value}"`;
}
