/** Tests the parser for the conditions and requests of `raft-client txn`. */
import { describe, expect, test } from "vitest";
import { readTransaction } from "./input.ts";
import { parseCompare, parseOperation } from "./parser.ts";

const bytes = (text: string, encoding: BufferEncoding = "utf8"): Uint8Array =>
  Uint8Array.from(Buffer.from(text, encoding));

const latin = (text: string): string => Buffer.from(text).toString("latin1");

/** Parses a condition and returns its key, operator, target and operand. */
function read(text: string): readonly unknown[] {
  const { key, result = 0, target = 0, targetUnion } = parseCompare(text);
  const operand = targetUnion?.value;
  return [
    Buffer.from(key!).toString("latin1"),
    "=><!"[result],
    ["version", "create", "mod", "value", "lease"][target],
    operand instanceof Uint8Array ? Buffer.from(operand).toString() : operand,
  ];
}

describe("conditions", () => {
  test.each([
    // These cases use the syntax shown in etcd's manual.
    ['mod("key1") > "0"', ["key1", ">", "mod", 0n]],
    ['value("user1") = "bad"', ["user1", "=", "value", "bad"]],
    ['c("k") = "0"', ["k", "=", "create", 0n]],
    ['m("k") < "7"', ["k", "<", "mod", 7n]],
    ['ver("k") != "2"', ["k", "!", "version", 2n]],
    ['val("k") = "v"', ["k", "=", "value", "v"]],
    ['lease("k") = "1f"', ["k", "=", "lease", 31n]],
    ['lease("k") = "-00000000000001f"', ["k", "=", "lease", -31n]],
    // Unquoted operands and edge cases.
    ["value(size) == 5", ["size", "=", "value", "5"]],
    ["create(lock)=0", ["lock", "=", "create", 0n]],
    ["value(my key) = two words", ["my key", "=", "value", "two words"]],
    ['value("a) = b") = "c"', ["a) = b", "=", "value", "c"]],
    ["value(f(x)) = 3", ["f(x)", "=", "value", "3"]],
    ["value(a) = b) = c", ["a", "=", "value", "b) = c"]],
    [String.raw`value("\x66\x00") = "a\tb\n"`, ["f\0", "=", "value", "a\tb\n"]],
    [String.raw`value(a) = 'a\n'`, ["a", "=", "value", String.raw`a\n`]],
    ['value(inch) = 5"', ["inch", "=", "value", '5"']],
    ["value(a) = ", ["a", "=", "value", ""]],
    ["value(a) = <b>", ["a", "=", "value", "<b>"]],
  ])("the condition %s is parsed", (text, expected) => {
    expect(read(text)).toEqual(expected);
  });

  test.each([
    ["fruit is pear", "expected value(KEY), version(KEY)"],
    ["size(a) = 5", "expected value(KEY), version(KEY)"],
    ["value(a = 5", "expected value(KEY), version(KEY)"],
    ["version(a) >= 3", "got >=; for an integer N, write > N-1"],
    ["value(a) <> b", "got <>; write !="],
    ["value(a) === b", "expected =, !=, > or <, got ==="],
    ["version(a) = x", "expected an integer, got 'x'"],
    ["lease(a) = xyz", "expected a hexadecimal integer, got 'xyz'"],
    ["value(“size”) = 5", "expected straight quotes"],
    ["value(size) = “5”", "expected straight quotes (\" or '), got “5”"],
    ['value(a) = "b', 'expected a closing " in "b'],
    ['value(a) = "b" c', 'expected nothing after "b", got c'],
    [String.raw`value(a) = "\d"`, String.raw`got \d`],
  ])("the invalid condition %s is rejected", (text, reason) => {
    expect(() => parseCompare(text)).toThrow(`cannot read the condition '${text}': `);
    expect(() => parseCompare(text)).toThrow(reason);
  });
});

describe("operations", () => {
  const put = (key: string, value: string) => ({
    request: { case: "requestPut", value: { key: bytes(key), value: bytes(value, "latin1") } },
  });

  test.each([
    ['put size 5"', put("size", '5"')],
    ['put key1 "overwrote-key1"', put("key1", "overwrote-key1")],
    [String.raw`put "my key" "a\n\x00\xff\u0041\""`, put("my key", 'a\n\0\u00FFA"')],
    [String.raw`put a b\n`, put("a", String.raw`b\n`)],
    [`put a '{"b": "c"}'`, put("a", '{"b": "c"}')],
    ['put a {"b":1}', put("a", '{"b":1}')],
    ["put it's -5", put("it's", "-5")],
    ['put a "--prefix"', put("a", "--prefix")],
    ["put -- --a -b", put("--a", "-b")],
    ["put a --x", put("a", "--x")],
    ["put --x --prev-kv", put("--x", "--prev-kv")],
    ["put a it’s", put("a", latin("it’s"))],
    ["put a '“b”'", put("a", latin("“b”"))],
    ['put a ""', put("a", "")],
  ])("the request %s is parsed", (text, expected) => {
    expect(parseOperation(text)).toMatchObject(expected);
  });

  test("get and del in a transaction accept the options of the commands", () => {
    expect(parseOperation("get a --prefix --limit=3 --order DESCEND").request).toMatchObject({
      case: "requestRange",
      value: { key: bytes("a"), rangeEnd: bytes("b"), limit: 3n, sortOrder: 2 },
    });
    expect(parseOperation("del a c --range --prev-kv").request).toMatchObject({
      case: "requestDeleteRange",
      value: { key: bytes("a"), rangeEnd: bytes("c"), prevKv: true },
    });
  });

  test("a key that looks like an option is taken literally", () => {
    expect(parseOperation("get --x --prefix").request).toMatchObject({
      value: { key: bytes("--x"), rangeEnd: bytes("--y") },
    });
    expect(parseOperation("del --x").request).toMatchObject({ value: { key: bytes("--x") } });
  });

  test.each([
    ["put size “6”", "expected straight quotes (\" or '), got “6”"],
    ["get a –prefix", "expected an option with --, got –prefix"],
    ["get a --prefx", "unknown option '--prefx'"],
    ["put a --prefix", "unknown option '--prefix'"],
    ["put a", "expected put KEY VALUE"],
    ["put a --lease=abc", "expected put KEY VALUE"],
    ["put a b c", "too many arguments"],
    ['put a "b', 'expected a closing " in "b'],
    ["put a 'it's'", "expected a space after 'it', got s"],
    ["put a b --lease=mine", "expected a hexadecimal lease id"],
    ["put a b --lease=8000000000000000", "expected a hexadecimal lease id"],
    ["get a --limit x", "expected an integer of at least 1, got x"],
    ["pet a", "unknown command 'pet'"],
    ["", "expected put, get or del"],
  ])("the invalid request %s is rejected", (text, reason) => {
    expect(() => parseOperation(text)).toThrow(`cannot read the operation '${text}': `);
    expect(() => parseOperation(text)).toThrow(reason);
  });
});

describe("from standard input", () => {
  async function* linesOf(text: string): AsyncGenerator<Uint8Array> {
    yield* text.split(/(?<=\n)/).map((line) => bytes(line));
  }
  async function counts(text: string): Promise<readonly number[]> {
    const { compare, success, failure } = await readTransaction(
      { readLines: () => linesOf(text), inputTerminal: true },
      null,
    );
    return [compare.length, success.length, failure.length];
  }

  test("each section of a transaction ends at an empty line or at the end of a terminal's input", async () => {
    expect(await counts("value(a) = 1\n\nput a 2\nget a\n\ndel a\n")).toEqual([1, 2, 1]);
    expect(await counts("\nput a 2\n\n\n")).toEqual([0, 1, 0]);
  });

  test("etcdctl's prompts and comments in a transaction are ignored", async () => {
    const session =
      'compares:\nmod("key1") > "0"\n\nsuccess requests (get, put, del):\nput key1 "x"\n\n' +
      "# failure requests (get, put, delete):\nput key1 created\n\n";
    expect(await counts(session)).toEqual([1, 1, 1]);
  });

  test("an empty transaction or an invalid line is rejected", async () => {
    await expect(counts("")).rejects.toThrow("got nothing (or use --if, --then and --else)");
    await expect(counts("value(a) = 1\nput a 2\n")).rejects.toThrow("the condition 'put a 2'");
  });
});
