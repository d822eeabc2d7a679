/**
 * Finds the end of a JSON request and checks it against its limits, without parsing its values. The
 * scan stops at the first value that exceeds a limit. `JSON.parse` checks the rest of the syntax.
 */
import { ScalarType, type DescField, type DescMessage } from "@bufbuild/protobuf";
import { RequestCostCounter, type RequestLimits } from "./limits.ts";

/**
 * The maximum length of a number or an enum value, quoted or not. Converting a long string of digits
 * to a bigint takes more than linear time.
 */
export const SCALAR_LENGTH_MAX = 128;
/** The maximum length of a field name in JSON, even if each of its characters is escaped. */
const NAME_LENGTH_MAX = 512;
/** An integer with this many digits may exceed 2^53. */
const LARGE_INTEGER_LENGTH = 16;
/** The number of payload bytes that one base64 character encodes. */
const BYTES_PER_CHARACTER = 3 / 4;

const [QUOTE, BACKSLASH, COMMA, COLON, SPACE, LETTER_U] = [0x22, 0x5c, 0x2c, 0x3a, 0x20, 0x75];
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d];

export interface ScannedJson {
  /** The offset after the message. */
  readonly end: number;
  readonly fields: number;
  /** True if the message may contain an integer that a JavaScript number cannot represent. */
  readonly hasLargeInteger: boolean;
}

/**
 * Scans the message that begins at `start`.
 *
 * @throws StatusError if the message exceeds a limit, or Error if it is malformed
 */
export function scanJson(
  desc: DescMessage,
  body: Buffer,
  start: number,
  limits: RequestLimits,
): ScannedJson {
  const cost = new RequestCostCounter(desc.typeName, limits);
  const scanner = new JsonScanner(body, start, cost);
  scanner.object(desc, 1);
  return { end: scanner.at, fields: cost.fields, hasLargeInteger: scanner.hasLargeInteger };
}

/** Returns the offset of the first byte from `start` on that is not white space. */
export function skipSpace(body: Buffer, start: number): number {
  let at = start;
  while (at < body.length && body[at]! <= SPACE) at += 1;
  return at;
}

class JsonScanner {
  readonly #body: Buffer;
  readonly #cost: RequestCostCounter;
  at: number;
  hasLargeInteger = false;
  /** The length of the array that was scanned last. */
  #arrayLength = 0;

  constructor(body: Buffer, start: number, cost: RequestCostCounter) {
    this.#body = body;
    this.at = start;
    this.#cost = cost;
  }

  /**
   * Scans an object, and returns its width as `elementsMax` defines it. `desc` is undefined inside
   * an unknown field.
   */
  object(desc: DescMessage | undefined, depth: number): number {
    this.#cost.checkDepth(depth);
    this.#expect(OPEN_OBJECT);
    if (this.#accept(CLOSE_OBJECT)) return 0;
    let longest = 0;
    let widestNested = 0;
    do {
      const field = this.#name(desc);
      this.#expect(COLON);
      const isList = this.#peek() === OPEN_ARRAY && field?.fieldKind === "list";
      const width = isList ? this.#array(field, depth) : this.#value(field, depth);
      if (isList) longest = Math.max(longest, this.#arrayLength);
      widestNested = Math.max(widestNested, width);
      this.#cost.checkElements(longest + widestNested);
    } while (this.#accept(COMMA));
    this.#expect(CLOSE_OBJECT);
    return longest + widestNested;
  }

  /** Scans an array, and returns the width of its widest element. */
  #array(field: DescField | undefined, depth: number): number {
    this.#expect(OPEN_ARRAY);
    let length = 0;
    let widest = 0;
    if (this.#accept(CLOSE_ARRAY)) this.#cost.addField();
    else {
      do {
        length += 1;
        widest = Math.max(widest, this.#value(field, depth));
        if (field !== undefined) this.#cost.checkElements(length + widest);
      } while (this.#accept(COMMA));
      this.#expect(CLOSE_ARRAY);
    }
    this.#arrayLength = length;
    return widest;
  }

  #value(field: DescField | undefined, depth: number): number {
    this.#cost.addField();
    const first = this.#peek();
    if (first === OPEN_OBJECT) return this.object(field?.message, depth + 1);
    if (first === OPEN_ARRAY) {
      this.#cost.checkDepth(depth + 1);
      return this.#array(undefined, depth + 1);
    }
    const length = first === QUOTE ? this.#string() : this.#literal();
    const mayBeLong =
      first === QUOTE &&
      (field === undefined ||
        field.scalar === ScalarType.STRING ||
        field.scalar === ScalarType.BYTES);
    if (length > SCALAR_LENGTH_MAX && !mayBeLong) {
      const subject = field === undefined ? "a number" : `the value of ${field.name}`;
      throw new Error(`${subject} has more than ${SCALAR_LENGTH_MAX} characters`);
    }
    return 0;
  }

  /** Scans the name of a member, and returns its field if it has one. */
  #name(desc: DescMessage | undefined): DescField | undefined {
    if (this.#peek() !== QUOTE) throw this.#unexpected("a field name");
    const start = this.at;
    const length = this.#string();
    if (desc === undefined || length > NAME_LENGTH_MAX) return undefined;
    const text = this.#body.toString("latin1", start + 1, this.at - 1);
    const name = text.includes("\\") ? (JSON.parse(`"${text}"`) as string) : text;
    return desc.fields.find((field) => field.name === name || field.jsonName === name);
  }

  /** Scans a string, and returns its length including escapes. */
  #string(): number {
    const body = this.#body;
    const start = this.at + 1;
    let end = body.indexOf(QUOTE, start);
    if (end < 0) end = body.length;
    let characters = end - start;
    // Only a string with escapes is read byte by byte. An escape counts as one character, because
    // some encoders escape the `/` or the `+` of base64.
    if (body.subarray(start, end).includes(BACKSLASH)) {
      const charactersMax = this.#cost.payloadBytesLeft / BYTES_PER_CHARACTER;
      [end, characters] = [start, 0];
      for (
        ;
        characters <= charactersMax && end < body.length && body[end] !== QUOTE;
        characters += 1
      ) {
        if (body[end] !== BACKSLASH) end += 1;
        else end += body[end + 1] === LETTER_U ? "\\u0000".length : 2;
      }
    }
    this.#cost.addPayload(characters * BYTES_PER_CHARACTER);
    this.at = Math.min(end, body.length);
    this.#expect(QUOTE);
    return end - start;
  }

  /** Scans a number, `true`, `false` or `null`, and returns its length. */
  #literal(): number {
    const start = this.at;
    while (this.at - start <= SCALAR_LENGTH_MAX && isLiteralByte(this.#body[this.at])) this.at += 1;
    const length = this.at - start;
    if (length === 0) throw this.#unexpected("a value");
    if (length >= LARGE_INTEGER_LENGTH) this.hasLargeInteger = true;
    return length;
  }

  #peek(): number | undefined {
    this.at = skipSpace(this.#body, this.at);
    return this.#body[this.at];
  }

  #accept(byte: number): boolean {
    if (this.#peek() !== byte) return false;
    this.at += 1;
    return true;
  }

  #expect(byte: number): void {
    if (!this.#accept(byte)) throw this.#unexpected(`'${String.fromCodePoint(byte)}'`);
  }

  #unexpected(expected: string): Error {
    const byte = this.#body[this.at];
    const found = byte === undefined ? "the end" : JSON.stringify(String.fromCodePoint(byte));
    return new Error(`expected ${expected} at position ${this.at}, found ${found}`);
  }
}

/** Returns true for letters, digits, signs and the decimal point. */
function isLiteralByte(byte = 0): boolean {
  const lowerCase = byte | 0x20;
  const isLetter = lowerCase >= 0x61 && lowerCase <= 0x7a;
  return (
    isLetter || (byte >= 0x30 && byte <= 0x39) || byte === 0x2b || byte === 0x2d || byte === 0x2e
  );
}
