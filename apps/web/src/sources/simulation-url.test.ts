/** Tests for encoding simulated runs as URLs. */
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { encodeRunUrl, decodeRunUrl } from "./simulation-url.ts";

const read = (search: string) => decodeRunUrl(new URLSearchParams(search));
const compress = (text: string): string => deflateRawSync(text).toString("base64url");

test("a simulated run survives a round trip through its URL", async () => {
  const actions = [{ atUs: 1_500_000, action: { kind: "crash", nodeId: 1 } }] as const;
  const shared = {
    run: { seed: 7, nodeCount: 3, actions },
    atUs: 2_000_000,
    traceHash: "ab",
    speed: 0.2,
  };
  const url = (await encodeRunUrl(shared, "http://localhost/")) ?? "";
  expect(await read(new URL(url).search)).toEqual(shared);
});

test("only a new run has longer hops, and its link keeps them", async () => {
  for (const search of ["simulate=42", "simulate&at=1", "simulate&without=one-vote"]) {
    expect((await read(search)).run.extraDelayMs, search).toBeUndefined();
    expect((await read(search)).run.appliesWholeBatches, search).toBeUndefined();
  }
  for (const search of ["", "simulate", "simulate&nodes=3", "simulate&theme=dark"]) {
    const url = await encodeRunUrl(await read(search), "http://localhost/");
    expect((await read(new URL(url!).search)).run, search).toMatchObject({
      extraDelayMs: 20,
      appliesWholeBatches: true,
    });
  }
});

test("the PreVote tie-break is on only in a new run and in a link that names it", async () => {
  const url = await encodeRunUrl(await read("simulate"), "http://localhost/");
  expect((await read(new URL(url!).search)).run.preVoteTieBreak).toBe(true);
  expect((await read("simulate=42&delay=20&apply=whole")).run.preVoteTieBreak).toBeUndefined();
  await expect(read("simulate=42&tiebreak=1")).rejects.toThrow("'tiebreak' to be on, got 1");
});

test("stale nodes end their calls only in a new run and in a link that says so", async () => {
  const url = await encodeRunUrl(await read("simulate"), "http://localhost/");
  expect((await read(new URL(url!).search)).run.endsStaleCalls).toBe(true);
  expect((await read("simulate=42&tiebreak=on")).run.endsStaleCalls).toBeUndefined();
});

test("a simulation URL that would take too much time or memory to open is rejected immediately", async () => {
  const late = compress('[{"atUs":1e15,"action":{"kind":"heal"}}]');
  const many = compress(`[${" ".repeat(2 * 1024 * 1024)}]`);
  await expect(read("simulate&at=1000000000")).rejects.toThrow(
    "expected a moment within 21600 seconds, got 1000000000",
  );
  await expect(read(`simulate&actions=${late}`)).rejects.toThrow("within 21600 seconds");
  await expect(read(`simulate&actions=${many}`)).rejects.toThrow("more than 1048576 bytes");
  await expect(read("simulate&nodes=300000")).rejects.toThrow("from 1 to 9");
  await expect(read("simulate&speed=0")).rejects.toThrow("from 0.001 to 1, got 0");
  const run = { seed: 7, nodeCount: 3, actions: [] };
  expect(await encodeRunUrl({ run, atUs: 1e15, traceHash: null }, "http://localhost/")).toBeNull();
});
