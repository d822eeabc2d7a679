/** Tests how the UTF-8 conversions treat invalid input and byte order marks. */
import { expect, test } from "vitest";
import { bytesOf, codePointAt, decodedText } from "./text.ts";

test("a lone surrogate and an invalid byte become U+FFFD", () => {
  expect(decodedText(bytesOf("a\ud83db\ude00"))).toBe("a\ufffdb\ufffd");
  expect(decodedText(Uint8Array.of(0x61, 0xff, 0x62))).toBe("a\ufffdb");
});

test("a stored text keeps its byte order mark", () => {
  expect(decodedText(bytesOf("\ufeffé"))).toBe("\ufeffé");
});

test.each([
  ["a stored U+FFFD", [0xef, 0xbf, 0xbd], 0xfffd],
  ["a character before an invalid byte", [0xc3, 0xa9, 0xff], 0xe9],
  ["a truncated sequence", [0xef, 0xbf], -1],
  ["an overlong sequence", [0xc0, 0x80], -1],
  ["a surrogate", [0xed, 0xa0, 0x80], -1],
])("codePointAt tells %s from the decoder's replacement", (_name, bytes, point) => {
  expect(codePointAt(Uint8Array.of(0x61, ...bytes), 1)).toBe(point);
});
