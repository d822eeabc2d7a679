/**
 * Checks a protobuf request against its limits without decoding it. The scan creates no messages,
 * and stops at the first field that exceeds a limit, so its time does not depend on the request's size.
 */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { RequestCostCounter, type RequestLimits } from "./limits.ts";

const WireType = { Varint: 0, Bit64: 1, LengthDelimited: 2, StartGroup: 3, Bit32: 5 } as const;
const VARINT_BYTES_MAX = 10;
const TAG_MAX = 2 ** 32 - 1;

/**
 * Returns the number of fields in a request.
 *
 * @throws StatusError if the request exceeds a limit, or Error if it is malformed
 */
export function scanProtobuf(desc: DescMessage, bytes: Uint8Array, limits: RequestLimits): number {
  const cost = new RequestCostCounter(desc.typeName, limits);
  new ProtobufScanner(bytes, cost).message(desc, bytes.length, 1);
  return cost.fields;
}

export class ProtobufScanner {
  readonly #bytes: Uint8Array;
  readonly #cost: RequestCostCounter;
  #at = 0;

  constructor(bytes: Uint8Array, cost: RequestCostCounter) {
    this.#bytes = bytes;
    this.#cost = cost;
  }

  /** Scans the message that ends at `end`, and returns its width as `elementsMax` defines it. */
  message(desc: DescMessage, end: number, depth: number): number {
    this.#cost.checkDepth(depth);
    /** The length of each list so far, by field number. */
    let lengths: number[] | null = null;
    let longest = 0;
    let widestNested = 0;
    while (this.#at < end) {
      const tag = this.#tag();
      const field = fieldOf(desc, tag >>> 3);
      let elements = 1;
      if (field === undefined) this.#skip(tag, end, depth);
      else if (isPacked(field, tag)) elements = this.#packed(wireTypeOf(field), end);
      // Reject a wrong wire type: the generated decoder ignores wire types, so it would read
      // different fields than this scan.
      else if ((tag & 7) !== wireTypeOf(field))
        throw new Error(`wrong wire type ${tag & 7} for the field ${field.name}`);
      else if (field.message === undefined) this.#skip(tag, end, depth);
      else {
        const width = this.message(field.message, this.#lengthEnd(end), depth + 1);
        widestNested = Math.max(widestNested, width);
      }
      if (field?.fieldKind === "list") {
        lengths ??= [];
        const length = (lengths[field.number] ?? 0) + elements;
        lengths[field.number] = length;
        longest = Math.max(longest, length);
      }
      this.#cost.checkElements(longest + widestNested);
    }
    if (this.#at > end) throw new Error("premature EOF");
    return longest + widestNested;
  }

  #tag(): number {
    this.#cost.addField();
    const tag = this.#varint();
    if (tag > TAG_MAX || tag < 8) throw new Error("illegal tag");
    return tag;
  }

  /** Scans a packed list, and returns its length. */
  #packed(wireType: number, end: number): number {
    const listEnd = this.#lengthEnd(end);
    let length = 0;
    for (; this.#at < listEnd; length += 1) {
      this.#cost.addField();
      this.#skip(wireType, listEnd, 0);
    }
    if (this.#at > listEnd) throw new Error("premature EOF");
    return length;
  }

  #skip(tag: number, end: number, depth: number): void {
    switch (tag & 7) {
      case WireType.Varint:
        this.#varint();
        return;
      case WireType.Bit64:
        this.#at += 8;
        return;
      case WireType.Bit32:
        this.#at += 4;
        return;
      case WireType.LengthDelimited: {
        const valueEnd = this.#lengthEnd(end);
        this.#cost.addPayload(valueEnd - this.#at);
        this.#at = valueEnd;
        return;
      }
      case WireType.StartGroup:
        this.#cost.checkDepth(depth + 1);
        // The tag that ends a group is the one that started it, with the next wire type.
        for (let inner = this.#tag(); inner !== tag + 1; inner = this.#tag())
          this.#skip(inner, end, depth + 1);
        return;
      default:
        throw new Error(`illegal wire type ${tag & 7}`);
    }
  }

  #lengthEnd(end: number): number {
    const length = this.#varint();
    if (length > end - this.#at) throw new Error("premature EOF");
    return this.#at + length;
  }

  /** Reads a varint. Values above 2^53 are rounded, which is harmless for tags and lengths. */
  #varint(): number {
    let value = 0;
    for (let count = 0, scale = 1; count < VARINT_BYTES_MAX; count += 1, scale *= 0x80) {
      const byte = this.#bytes[this.#at];
      if (byte === undefined) throw new Error("premature EOF");
      this.#at += 1;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new Error("invalid varint");
  }
}

function fieldOf({ fields }: DescMessage, number: number): DescField | undefined {
  // Most messages number their fields consecutively.
  const guess = fields[number - 1];
  return guess?.number === number ? guess : fields.find((field) => field.number === number);
}

function isPacked(field: DescField, tag: number): boolean {
  return (
    field.fieldKind === "list" &&
    (tag & 7) === WireType.LengthDelimited &&
    wireTypeOf(field) !== WireType.LengthDelimited
  );
}

function wireTypeOf({ fieldKind, message, scalar }: DescField): number {
  if (message !== undefined || fieldKind === "map") return WireType.LengthDelimited;
  if (scalar === ScalarType.STRING || scalar === ScalarType.BYTES) return WireType.LengthDelimited;
  if (scalar === undefined) return WireType.Varint;
  return FIXED_WIRE_TYPES[scalar] ?? WireType.Varint;
}

const FIXED_WIRE_TYPES: Readonly<Partial<Record<ScalarType, number>>> = {
  [ScalarType.DOUBLE]: WireType.Bit64,
  [ScalarType.FIXED64]: WireType.Bit64,
  [ScalarType.SFIXED64]: WireType.Bit64,
  [ScalarType.FLOAT]: WireType.Bit32,
  [ScalarType.FIXED32]: WireType.Bit32,
  [ScalarType.SFIXED32]: WireType.Bit32,
};
