/** Tests the exit codes, requests and output of `raft-client` against a fake node. */
import { status as Status } from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { EXIT_CODE } from "./exit-code.ts";
import { runCli } from "./testing/run.ts";

import {
  utf8Bytes,
  startFakeNodeCli,
  statusError,
  type KvServiceHandlers,
} from "./testing/serve.ts";

describe("exit codes", () => {
  test("a successful put prints OK and exits with 0", async () => {
    const client = await startFakeNodeCli({
      put: (_call, done) => done(null, { header: { revision: 2n } }),
    });
    expect(await client(["put", "fruit", "pear"])).toMatchObject({
      exitCode: EXIT_CODE.ok,
      output: "OK\n",
      stderr: "",
    });
  });

  test("a put that the node rejects exits with 1", async () => {
    const rejection = statusError(
      Status.INVALID_ARGUMENT,
      "etcdserver: key is not provided",
      "failed",
    );
    const client = await startFakeNodeCli({ put: (_call, done) => done(rejection) });
    const result = await client(["put", "", "pear"]);
    expect(result.exitCode).toBe(EXIT_CODE.failed);
    expect(result.stderr).toContain("invalid argument: etcdserver: key is not provided");
  });

  test("a put with an unknown outcome exits with 2 and is not retried", async () => {
    let calls = 0;
    const put: KvServiceHandlers["put"] = (_call, done) => {
      calls += 1;
      done(statusError(Status.UNAVAILABLE, "etcdserver: request timed out", "unknown"));
    };
    const client = await startFakeNodeCli({ put });
    const result = await client(["put", "fruit", "pear"]);
    expect(result.exitCode).toBe(EXIT_CODE.unknown);
    expect(result.stderr).toContain("may have taken effect");
    expect(calls).toBe(1);
  });

  test("after a timeout, put exits with 2 and get exits with 1", async () => {
    const client = await startFakeNodeCli({ put: () => {}, range: () => {} });
    const shortTimeout = ["--timeout", "200ms"];
    expect((await client([...shortTimeout, "put", "a", "b"])).exitCode).toBe(EXIT_CODE.unknown);
    expect((await client([...shortTimeout, "get", "a"])).exitCode).toBe(EXIT_CODE.failed);
  });

  test("after Ctrl-C, put exits with 2 and get exits with 1", async () => {
    let interruption = new AbortController();
    const interrupt = (): void => interruption.abort();
    const client = await startFakeNodeCli({ put: interrupt, range: interrupt });
    const put = await client(["put", "fruit", "pear"], { signal: interruption.signal });
    expect(put).toMatchObject({ exitCode: EXIT_CODE.unknown });
    expect(put.stderr).toContain("It may have taken effect");
    interruption = new AbortController();
    const get = await client(["get", "fruit"], { signal: interruption.signal });
    expect(get.exitCode).toBe(EXIT_CODE.failed);
  });

  test("a put above the node's message size limit exits with 1 and is not retried", async () => {
    const { endpoint } = await startFakeNodeCli();
    const put = ["--endpoints", `${endpoint},127.0.0.1:1`, "--output", "json", "put", "large"];
    const { exitCode, output } = await runCli(put, { input: "x".repeat(5_000_000) });
    expect(exitCode).toBe(EXIT_CODE.failed);
    expect(JSON.parse(output)).toMatchObject({ outcome: "failed", attempts: 1 });
  });

  test.each(["127.0.0.1:99999", "here", "a/b:1", "300.1.1.1:7101"])(
    "the invalid endpoint %s exits with 64",
    async (endpoint) => {
      const { exitCode, stderr } = await runCli(["--endpoints", endpoint, "get", "fruit"]);
      expect(exitCode).toBe(EXIT_CODE.usage);
      expect(stderr).toContain(`expected host:port,host:port…, got '${endpoint}'`);
    },
  );

  test("a refused connection exits with 1 and names the endpoint", async () => {
    const result = await runCli(["--endpoints", "127.0.0.1:1", "put", "a", "b"]);
    expect(result.exitCode).toBe(EXIT_CODE.failed);
    expect(result.stderr).toMatch(/ECONNREFUSED.*127\.0\.0\.1:1/);
  });

  test.each([
    [[], "expected a command or --action"],
    [["sing"], "unknown command 'sing'"],
    [["import", "--from", "127.0.0.1:1"], "use raftarium import"],
    [["put"], "missing required argument 'key'"],
    [["put", "a", "1", "2"], "too many arguments for 'put'. Expected 2 arguments but got 3"],
    [["check-history", "a", "b"], "too many arguments for 'check-history'. Expected 1 argument"],
    [["status", "now"], "too many arguments for 'status'. Expected 0 arguments but got 1"],
    [["member", "remove", "1", "2"], "too many arguments for 'remove'. Expected 1 argument"],
    [["--timeout", "soon", "get", "a"], "expected a duration such as 500ms or 5s, got soon"],
    [["--endpoints", "nowhere", "get", "a"], "expected host:port,host:port…, got 'nowhere'"],
    [["--output", "xml", "get", "a"], "expected one of text, json, got xml"],
    [["get", "a", "--limit", "0"], "expected an integer of at least 1, got 0"],
    [["--action", "add", "--key", "k"], "--action add needs --value"],
    [["--action", "fly", "--key", "k"], "expected one of add, get, delete, got fly"],
    [["txn", "--if", "fruit is pear"], "cannot read the condition 'fruit is pear'"],
    [["txn", "--then", "put fruit"], "cannot read the operation 'put fruit'"],
    [["crash", "one"], "expected an integer of at least 1, got one"],
    [["partition", "1;2"], "expected node ids such as 1,2, got 1;2"],
    [["speed", "7"], "expected a number from 0.001 to 1, got 7"],
  ])("the invalid arguments %j exit with 64", async (argv, text) => {
    const result = await runCli(argv);
    expect(result.exitCode).toBe(EXIT_CODE.usage);
    expect(result.stderr).toContain(text);
  });

  test.each([["--help"], ["put", "--help"], ["member", "--help"]])(
    "help requested with %s prints the usage and exits with 0",
    async (...argv) => {
      const result = await runCli(argv);
      expect(result.exitCode).toBe(EXIT_CODE.ok);
      expect(result.output).toContain("Usage: raft-client");
    },
  );
});

describe("requests and output", () => {
  const stored: KvServiceHandlers["range"] = (call, done) => {
    const value = utf8Bytes("pear\u001B[31m");
    done(null, {
      header: { revision: 5n, raftTerm: 2n, memberId: 3n },
      kvs: [{ key: call.request.key, value, createRevision: 2n, modRevision: 5n, version: 3n }],
      count: 1n,
    });
  };

  test("get prints a value with control characters unchanged to a pipe, and in hexadecimal to a terminal", async () => {
    const client = await startFakeNodeCli({ range: stored });
    const piped = await client(["get", "fruit"]);
    expect(piped.output).toBe("pear\u001B[31m\n");
    const shown = await client(["get", "fruit"], { terminal: true });
    expect(shown.output).toBe(`0x${Buffer.from("pear\u001B[31m").toString("hex")}\n`);
  });

  test("a line break is \\n on a terminal, hexadecimal with one warning in a pipe, and intact in JSON", async () => {
    const kvs = ["a", "b"].map((key) => ({
      key: utf8Bytes(key),
      value: utf8Bytes("on\n"),
      lease: 31n,
    }));
    const client = await startFakeNodeCli({ range: (_call, done) => done(null, { kvs }) });
    const get = ["get", "a", "c"];
    expect(await client(get, { terminal: true })).toMatchObject({
      output: "a=on\\n\nb=on\\n\n",
      stderr: "",
    });
    expect(await client(get)).toMatchObject({
      output: "a=0x6f6e0a\nb=0x6f6e0a\n",
      stderr: expect.stringMatching(/^warning: .*--output json.*\n$/),
    });
    const { output } = await client([...get, "--output", "json"]);
    expect(JSON.parse(output).kvs[0]).toMatchObject({ value: "on\n", lease: "1f" });
  });

  test("get --output json prints the response header and each key's revisions", async () => {
    const client = await startFakeNodeCli({ range: stored });
    const { output } = await client(["--output", "json", "get", "fruit"]);
    const revisions = { createRevision: 2, modRevision: 5, version: 3 };
    expect(JSON.parse(output)).toEqual({
      outcome: "ok",
      revision: 5,
      term: 2,
      nodeId: 3,
      kvs: [{ key: "fruit", value: "pear\u001B[31m", ...revisions }],
      count: 1,
      more: false,
    });
  });

  test("--output json prints a failure as JSON", async () => {
    const argv = ["--endpoints", "127.0.0.1:1", "--timeout", "20ms", "--output", "json"];
    const { output, exitCode } = await runCli([...argv, "get", "a"]);
    // The error is a refused connection, or a timeout if that expires first.
    const code = expect.stringMatching(/^(unavailable|deadline exceeded)$/) as string;
    expect(JSON.parse(output)).toMatchObject({ outcome: "failed", code });
    expect(exitCode).toBe(EXIT_CODE.failed);
  });

  test("--action add, get and delete are equivalent to put, get and del", async () => {
    const requests: unknown[] = [];
    const methods: Partial<KvServiceHandlers> = {
      put: (call, done) => {
        requests.push(["put", call.request.key, call.request.value]);
        done(null, {});
      },
      range: (call, done) => {
        requests.push(["get", call.request.key]);
        done(null, { kvs: [{ key: call.request.key, value: utf8Bytes("V") }], count: 1n });
      },
      deleteRange: (call, done) => {
        requests.push(["del", call.request.key]);
        done(null, { deleted: 1n });
      },
    };
    const client = await startFakeNodeCli(methods);
    const action = (...argv: string[]) => client(["--action", ...argv]);
    expect((await action("add", "--key", "K", "--value", "V")).output).toBe("OK\n");
    expect((await action("get", "--key", "K")).output).toBe("V\n");
    expect((await action("delete", "--key", "K")).output).toBe("1\n");
    expect(requests).toEqual([
      ["put", utf8Bytes("K"), utf8Bytes("V")],
      ["get", utf8Bytes("K")],
      ["del", utf8Bytes("K")],
    ]);
  });

  test("get --raw prints only the value's bytes, and fails for a missing key or a range", async () => {
    const value = Uint8Array.of(0, 255, 10, 27);
    const range: KvServiceHandlers["range"] = (call, done) => {
      const kvs = Buffer.from(call.request.key).toString() === "none" ? [] : [{ value }];
      done(null, { kvs });
    };
    const client = await startFakeNodeCli({ range });
    const get = (...argv: string[]) => client(["get", "--raw", ...argv]);
    expect(await get("picture")).toMatchObject({
      exitCode: EXIT_CODE.ok,
      bytes: Buffer.from(value),
    });
    expect(await get("none")).toMatchObject({
      exitCode: EXIT_CODE.failed,
      output: "",
      stderr: "no such key: none\n",
    });
    for (const more of ["--prefix", "--keys-only", "--output=json"]) {
      expect(await get("picture", more)).toMatchObject({ exitCode: EXIT_CODE.usage, output: "" });
    }
  });

  test("put reads the value from standard input if the argument is omitted", async () => {
    let value: Uint8Array | undefined;
    const put: KvServiceHandlers["put"] = (call, done) => {
      ({ value } = call.request);
      done(null, {});
    };
    await (
      await startFakeNodeCli({ put })
    )(["put", "k"], { input: "from a pipe" });
    expect(value).toEqual(utf8Bytes("from a pipe"));
  });

  test("get translates --prefix and a range end into the requested key range", async () => {
    const ranges: unknown[] = [];
    const range: KvServiceHandlers["range"] = ({ request }, done) => {
      ranges.push([
        [...request.key],
        [...request.rangeEnd],
        request.serializable,
        request.revision,
      ]);
      done(null, {});
    };
    const client = await startFakeNodeCli({ range });
    await client(["get", "ab", "--prefix", "--serializable", "--rev", "7"]);
    await client(["get", "", "--prefix"]);
    await client(["get", "a", "c"]);
    expect(ranges).toEqual([
      [[97, 98], [97, 99], true, 7n],
      [[0], [0], false, 0n],
      [[97], [99], false, 0n],
    ]);
  });

  test("txn builds its request from --if, --then and --else", async () => {
    let request: unknown;
    const txn: KvServiceHandlers["txn"] = (call, done) => {
      ({ request } = call);
      done(null, {
        succeeded: true,
        responses: [{ response: { case: "responsePut", value: {} } }],
      });
    };
    const conditions = ["--if", "value(fruit) != 'a pear'", "--if", "version(fruit) > 3"];
    const operations = ["--then", 'put fruit "red apple"', "--else", "del a/ --prefix"];
    const client = await startFakeNodeCli({ txn });
    const { output } = await client(["txn", ...conditions, ...operations]);
    expect(output).toBe("SUCCESS\nOK\n");
    expect(request).toMatchObject({
      compare: [
        {
          result: 3,
          target: 3,
          key: utf8Bytes("fruit"),
          targetUnion: { value: utf8Bytes("a pear") },
        },
        { result: 1, target: 0, key: utf8Bytes("fruit"), targetUnion: { value: 3n } },
      ],
      success: [{ request: { value: { key: utf8Bytes("fruit"), value: utf8Bytes("red apple") } } }],
      failure: [{ request: { value: { key: utf8Bytes("a/"), rangeEnd: utf8Bytes("a0") } } }],
    });
  });

  test("txn reads a transaction in etcdctl's format from standard input", async () => {
    let request: unknown;
    const txn: KvServiceHandlers["txn"] = (call, done) => {
      ({ request } = call);
      done(null, {});
    };
    const client = await startFakeNodeCli({ txn });
    const input = 'value(size) == 5\n\nput size 5"\n\nput size other\n\n';
    expect(await client(["txn"], { input })).toMatchObject({ output: "FAILURE\n", stderr: "" });
    expect(await client(["txn"])).toMatchObject({ exitCode: EXIT_CODE.usage });
    expect(request).toMatchObject({
      compare: [{ result: 0, targetUnion: { value: utf8Bytes("5") } }],
      success: [{ request: { value: { value: utf8Bytes('5"') } } }],
      failure: [{ request: { value: { value: utf8Bytes("other") } } }],
    });
  });

  test("status lists both reachable and unreachable endpoints", async () => {
    const client = await startFakeNodeCli();
    const result = await runCli(["--endpoints", `${client.endpoint},127.0.0.1:1`, "status"]);
    expect(result.exitCode).toBe(EXIT_CODE.ok);
    expect(result.output).toMatch(/leader +4 +8 +0 +9/);
    expect(result.output).toContain("ECONNREFUSED");
    expect(result.output).toMatch(/\nNode 1 waits for its disk, 2\.1 s\n$/);
    const asJson = await client(["--output", "json", "status"]);
    expect(asJson.output).toContain('"Node 1 waits for its disk, 2.1 s"]');
    const unreachable = await runCli(["--endpoints", "127.0.0.1:1", "status"]);
    expect(unreachable.exitCode).toBe(EXIT_CODE.failed);
  });

  test("status --watch exits with 0 when it is interrupted", async () => {
    const client = await startFakeNodeCli();
    const interruption = new AbortController();
    setImmediate(() => interruption.abort());
    const watched = await client(["status", "--watch"], { signal: interruption.signal });
    expect(watched).toMatchObject({ exitCode: EXIT_CODE.ok });
  });
});

test("member list prints the members, and member add sends the new member's address and id", async () => {
  const client = await startFakeNodeCli();
  const listed = await client(["member", "list"]);
  expect(listed.output).toMatch(/^1 +node-1 +http:\/\/h:1 +voter$/m);
  const added = await client(["member", "add", "127.0.0.1:7106", "--id", "6", "--learner"]);
  expect(added.output).toMatch(/^6 +new +http:\/\/127.0.0.1:7106 +learner$/m);
  expect(added.stderr).toContain(
    'cluster: "a: b"\nid: 6\nlisten: "127.0.0.1:7106"\ndataDir: node-6\njoin: true',
  );
  expect(added.stderr).toContain('- { id: 6, address: "127.0.0.1:7106" }');
  expect(added.stderr).toContain(`--endpoints ${client.endpoint} member promote 6`);
});

test("member add warns only if a remote member could not reach a loopback address", async () => {
  // The fake node dials no member.
  const client = await startFakeNodeCli();
  const remote = await client(["member", "add", "host.invalid:7101", "--id", "2"]);
  expect(remote.stderr).toContain("node 2 cannot reach the loopback address of node 1.");
  const local = await client(["member", "add", "[::1]:7102", "--id", "2"]);
  expect(local.stderr).not.toContain("warning");
});

test("member voters sets the voters and prints the member list", async () => {
  const client = await startFakeNodeCli();
  const voters = (ids: string) => client(["member", "voters", ids]);
  expect((await voters("1,2")).output).toMatch(/^1 +node-1 +http:\/\/h:1 +voter$/m);
  expect(await voters("1,9")).toMatchObject({
    exitCode: EXIT_CODE.failed,
    stderr: expect.stringContaining("member not found") as string,
  });
  expect(await voters("1;2")).toMatchObject({ exitCode: EXIT_CODE.usage });
});

test("move-leader transfers leadership, and exits with 1 for an invalid target", async () => {
  const client = await startFakeNodeCli();
  const move = (nodeId: string) => client(["move-leader", nodeId]);
  expect(await move("2")).toMatchObject({ exitCode: EXIT_CODE.ok, output: "Node 2 leads.\n" });
  expect(await move("9")).toMatchObject({
    exitCode: EXIT_CODE.failed,
    stderr: expect.stringContaining("bad leader transferee") as string,
  });
});
