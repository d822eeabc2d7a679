/** Tests the output of `get` for a range that takes many writes to print. */
import { expect, test } from "vitest";
import { startFakeNodeCli, utf8Bytes } from "../testing/serve.ts";

test("get prints each pair of a large range once and in order, as text, keys and JSON", async () => {
  const pairs = Array.from({ length: 3000 }, (_, at) => ({
    key: `key/${at}`,
    value: `\ufffd é ${at}`.repeat(at % 5),
  }));
  const kvs = pairs.map(({ key, value }) => ({
    key: utf8Bytes(key),
    value: utf8Bytes(value),
    version: 2n,
    lease: 2n ** 63n - 1n,
  }));
  const client = await startFakeNodeCli({
    range: (_call, done) => done(null, { header: { revision: 7n }, kvs, count: 3000n }),
  });
  const get = async (...options: readonly string[]): Promise<string> =>
    (await client(["get", "--prefix", "key/", ...options])).output;

  expect(await get()).toBe(pairs.map(({ key, value }) => `${key}=${value}\n`).join(""));
  expect(await get("--keys-only")).toBe(pairs.map(({ key }) => `${key}\n`).join(""));
  expect(JSON.parse(await get("--output", "json"))).toMatchObject({
    revision: 7,
    count: 3000,
    kvs: pairs.map((pair) => ({ ...pair, version: 2, lease: "7fffffffffffffff" })),
  });
});
