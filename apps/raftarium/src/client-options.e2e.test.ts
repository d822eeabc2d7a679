/** Checks the effect of the client's options on a real store, in each place that accepts them. */
import { runCli, type CliRunResult } from "@raftarium/app-cli/testing/run";
import type { Outcome, RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Cluster, Lease } from "@raftarium/protocol/etcd";
import { startCluster } from "@raftarium/server/embedded";
import { beforeAll, beforeEach, describe, expect, test } from "vitest";

const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** The order of the keys differs for each sort target. An @ precedes a lease's ID. */
const PUTS = ["b=0", "c=1", "c=1", "c=1", "a=4", "ab=2@a1", "b=3"];
const STORED = "a=4 ab=2@a1 b=3 c=1";

let client: RaftClient;
let endpoint: string;
/** The revision of the first of `PUTS`. */
let first: number;

async function valueOf<Value>(call: Promise<Outcome<Value>>): Promise<Value> {
  const result = await call;
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}

beforeAll(async () => {
  const cluster = await startCluster({ nodes: 1 });
  const connection = connectNodes(cluster.endpoints, { timeoutMs: 60_000 });
  client = connection.client;
  endpoint = cluster.endpoints[0]!;
  for (const ID of [0xa1n, 0x10n])
    await valueOf(client.call(Lease.method.leaseGrant, { ID, TTL: 3000n }));
  return async () => {
    connection.close();
    await cluster.stop();
  };
});

let seededRevision = -1n;

beforeEach(async () => {
  if ((await valueOf(client.range(ALL_KEYS))).header!.revision === seededRevision) return;
  await valueOf(client.deleteRange(ALL_KEYS));
  for (const put of PUTS) {
    const [key = "", value = "", lease = "0"] = put.split(/[=@]/);
    seededRevision = (await valueOf(client.put({ key, value, lease: BigInt(`0x${lease}`) })))
      .header!.revision;
  }
  first = Number(seededRevision) - PUTS.length + 1;
});

async function readStore(): Promise<string> {
  const { kvs } = await valueOf(client.range(ALL_KEYS));
  const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
  return kvs
    .map(
      ({ key, value, lease }) =>
        `${decode(key)}=${decode(value)}${lease === 0n ? "" : `@${lease.toString(16)}`}`,
    )
    .join(" ");
}

/** Splits a command line, in which FIRST stands for `first`. */
const split = (line: string): string[] => line.replace("FIRST", `${first}`).split(" ");
const run = (
  args: readonly string[],
  environment?: Parameters<typeof runCli>[1],
): Promise<CliRunResult> => runCli(["--endpoints", endpoint, ...args], environment);

type Place = (args: string[], ...globals: string[]) => Promise<CliRunResult>;

const READ_PLACES: Record<string, Place> = {
  "a command": (args, ...globals) => run([...globals, ...args]),
  "txn --then": (args, ...globals) => run([...globals, "txn", "--then", args.join(" ")]),
  "txn --once --else": (args, ...globals) =>
    run([
      ...globals,
      "txn",
      "--once",
      "--if",
      "version(a) = 9",
      "--then",
      "del c",
      "--else",
      args.join(" "),
    ]),
  "txn's standard input": (args, ...globals) =>
    run([...globals, "txn"], { input: `\n${args.join(" ")}\n\n\n` }),
};
const WRITE_PLACES: Record<string, Place> = {
  ...READ_PLACES,
  "a command with --once": (args, ...globals) => run([...globals, ...args, "--once"]),
};

/** Returns the pairs in JSON output, at any depth. */
const listPairs = (output: string): string =>
  [...output.matchAll(/"key":"(\w+)"(?:,"value":"(\w*)")?/g)]
    .map(([, key, value = ""]) => `${key}=${value}`)
    .join(" ");

describe.each(Object.entries(WRITE_PLACES))("in %s", (_, place) => {
  test.each([
    ["put ab 9", "a=4 ab=9 b=3 c=1", ""],
    ["put ab 9 --prev-kv", "a=4 ab=9 b=3 c=1", "ab=2"],
    ["put ab 9 --lease 10", "a=4 ab=9@10 b=3 c=1", ""],
    ["put ab 9 --ignore-lease", "a=4 ab=9@a1 b=3 c=1", ""],
    ["put ab --ignore-value --lease 10", "a=4 ab=2@10 b=3 c=1", ""],
    ["del a", "ab=2@a1 b=3 c=1", ""],
    ["del a --prefix --prev-kv", "b=3 c=1", "a=4 ab=2"],
    ["del ab --from-key", "a=4", ""],
    ["del ab c --range", "a=4 c=1", ""],
  ])("%s stores %s", async (line, stored, printed) => {
    const { exitCode, output, stderr } = await place(split(line), "--output", "json");
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
    expect(listPairs(output)).toBe(printed);
    expect(await readStore()).toBe(stored);
  });

  test.each([
    ["del a c", 64, "expected one key, got two"],
    ["del a c --prefix", 64, "got both"],
    ["del a c --from-key", 64, "got both"],
    ["del a --prefix --from-key", 64, "cannot be used with"],
    ["put a 9 --ignore-value", 64, "--ignore-value"],
    ["put a 9 --lease xyz", 64, "xyz"],
    ["put a 9 --lease 77", 1, "lease not found"],
    ["put new 9 --ignore-lease", 1, "key not found"],
    ["put ab 9 --ignore-lease --lease 10", 1, "lease is provided"],
  ])("%s exits with %i and stores nothing", async (line, exitCode, reason) => {
    expect(await place(split(line))).toMatchObject({
      exitCode,
      output: "",
      stderr: expect.stringContaining(reason) as string,
    });
    expect(await readStore()).toBe(STORED);
  });
});

describe.each(Object.entries(READ_PLACES))("in %s", (_, place) => {
  test.each([
    ["get a", "a=4", 1],
    ["get a --prefix", "a=4 ab=2", 2],
    ["get ab c", "ab=2 b=3", 2],
    ["get b --rev FIRST", "b=0", 1],
    ["get a --from-key --limit 3", "a=4 ab=2 b=3", 4],
    ["get a --prefix --keys-only", "a= ab=", 2],
    ["get a --prefix --count-only", "", 2],
    ["get a --from-key --order descend", "c=1 b=3 ab=2 a=4", 4],
    ["get a --from-key --sort-by value", "c=1 ab=2 b=3 a=4", 4],
    ["get a --from-key --sort-by create", "b=3 c=1 a=4 ab=2", 4],
    ["get a --from-key --sort-by mod", "c=1 a=4 ab=2 b=3", 4],
    ["get a --from-key --sort-by modify --order ascend", "c=1 a=4 ab=2 b=3", 4],
    ["get ab --from-key --sort-by version --order descend", "c=1 b=3 ab=2", 3],
  ])("%s finds %s", async (line, pairs, count) => {
    const { exitCode, output } = await place(split(line), "--output", "json");
    expect([exitCode, listPairs(output)]).toEqual([0, pairs]);
    expect(output).toContain(`"count":${count}`);
  });
});

test.each([
  ["value(b)", "2", "3", "4"],
  ["val(b)", "2", "3", "4"],
  ["version(c)", "2", "3", "4"],
  ["ver(c)", "2", "3", "4"],
  ["create(b)", -1, 0, 1],
  ["c(b)", -1, 0, 1],
  ["mod(b)", 5, 6, 7],
  ["m(b)", 5, 6, 7],
  ["lease(ab)", "a0", "a1", "a2"],
])("the conditions on %s choose the branch of a transaction", async (target, ...operands) => {
  const [below, same, above] = operands.map((each) =>
    typeof each === "number" ? first + each : each,
  );
  const choose = async (...conditions: string[]): Promise<string> => {
    const flags = conditions.flatMap((condition) => ["--if", `${target} ${condition}`]);
    const { exitCode, output } = await run(["txn", ...flags, "--then", "get a", "--else", "get c"]);
    // A condition that does not hold is no failure of the command.
    expect(exitCode).toBe(0);
    return output;
  };
  expect(
    await choose(
      `= ${same}`,
      `== ${same}`,
      `> ${below}`,
      `< ${above}`,
      `!= ${below}`,
      `!= ${above}`,
    ),
  ).toMatch(/^SUCCESS\na\b/);
  expect(await choose(`!= ${same}`, `= ${same}`)).toMatch(/^FAILURE\nc\b/);
});

test.each([
  ["get new", 0, "no such key: new"],
  ["get --raw new", 1, "no such key: new"],
  ["get --raw a", 0, "4"],
  ["get --raw --rev FIRST b", 0, "0"],
  ["get --raw --prefix a", 64, "--raw prints a single value"],
  ["del new", 0, "0"],
  ["lease keep-alive --once a1", 0, "lives for 3000 s"],
  ["lease keep-alive --once 77", 1, "has ended"],
  ["lease timetolive --keys a1", 0, "keys: ab"],
  ["lease timetolive 77", 0, "has ended"],
  ["lease revoke 77", 1, "lease not found"],
  ["compact 999999", 1, "future revision"],
])("%s exits with %i, and says %s", async (line, code, text) => {
  const { exitCode, output, stderr } = await run(split(line));
  expect(output + stderr).toContain(text);
  expect(exitCode).toBe(code);
  expect(await readStore()).toBe(STORED);
});

test.each([
  ["lock held --ttl 77", ""],
  ["elect held me --ttl 77", "me"],
])("%s stores its key with that lease until it is interrupted", async (line, value) => {
  const interrupt = new AbortController();
  const result = run(split(line), { signal: interrupt.signal });
  await expect.poll(readStore).toMatch(new RegExp(`held/\\w+=${value}@`));
  const ID = BigInt(`0x${(await readStore()).split("@").at(-1)}`);
  const lease = await valueOf(client.call(Lease.method.leaseTimeToLive, { ID }));
  expect(lease.grantedTTL).toBe(77n);
  interrupt.abort();
  await result;
  expect(await readStore()).toBe(STORED);
});

test("lease grant, lease revoke and compact change what they name", async () => {
  const { id } = JSON.parse((await run(split("--output json lease grant 77"))).output) as {
    id: string;
  };
  const lease = await valueOf(client.call(Lease.method.leaseTimeToLive, { ID: BigInt(`0x${id}`) }));
  expect(lease.grantedTTL).toBe(77n);
  await run(split(`put c 1 --lease ${id}`));
  await run(split(`lease revoke ${id}`));
  expect(await readStore()).toBe("a=4 ab=2@a1 b=3");

  await run(split("compact FIRST"));
  const readAt = async (revision: number) =>
    (await client.range({ key: "b", revision: BigInt(revision) })).outcome;
  expect([await readAt(first - 1), await readAt(first)]).toEqual(["failed", "ok"]);
  expect(await run(split(`watch b --rev ${first - 1}`))).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("Read the keys again") as string,
  });
});

test("member add and remove store the ID, the role and the address", async () => {
  // The node dials its members, so their address is its own port under another name.
  const address = endpoint.replace("127.0.0.1", "localhost");
  const listAdded = async () =>
    (await valueOf(client.call(Cluster.method.memberList, {}))).members.slice(1);
  expect(await run(split(`member add ${address} --learner --id 7`))).toMatchObject({ exitCode: 0 });
  expect(await listAdded()).toMatchObject([
    { ID: 7n, isLearner: true, peerURLs: [`http://${address}`] },
  ]);
  expect(await run(split("member remove 7"))).toMatchObject({ exitCode: 0 });
  expect(await listAdded()).toEqual([]);
});
