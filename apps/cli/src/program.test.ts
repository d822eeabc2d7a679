/** Tests the exit codes, requests and output of `raft-client` against a fake node. */
import { status as Status } from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { EXIT } from "./exit-code.ts";
import { run } from "./testing/run.ts";

import { bytes, clientOf, statusError, type Kv } from "./testing/serve.ts";

describe("exit codes", () => {
  test("a successful put prints OK and exits with 0", async () => {
    const client = await clientOf({
      put: (_call, done) => done(null, { header: { revision: 2n } }),
    });
    expect(await client(["put", "fruit", "pear"])).toMatchObject({
      exitCode: EXIT.ok,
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
    const client = await clientOf({ put: (_call, done) => done(rejection) });
    const result = await client(["put", "", "pear"]);
    expect(result.exitCode).toBe(EXIT.failed);
    expect(result.stderr).toContain("invalid argument: etcdserver: key is not provided");
  });

  test("a put with an unknown outcome exits with 2 and is not retried", async () => {
    let calls = 0;
    const put: Kv["put"] = (_call, done) => {
      calls += 1;
      done(statusError(Status.UNAVAILABLE, "etcdserver: request timed out", "unknown"));
    };
    const client = await clientOf({ put });
    const result = await client(["put", "fruit", "pear"]);
    expect(result.exitCode).toBe(EXIT.unknown);
    expect(result.stderr).toContain("may have taken effect");
    expect(calls).toBe(1);
  });

  test("after a timeout, put exits with 2 and get exits with 1", async () => {
    const client = await clientOf({ put: () => {}, range: () => {} });
    const shortTimeout = ["--timeout", "200ms"];
    expect((await client([...shortTimeout, "put", "a", "b"])).exitCode).toBe(EXIT.unknown);
    expect((await client([...shortTimeout, "get", "a"])).exitCode).toBe(EXIT.failed);
  });

  test("after Ctrl-C, put exits with 2 and get exits with 1", async () => {
    let interruption = new AbortController();
    const interrupt = (): void => interruption.abort();
    const client = await clientOf({ put: interrupt, range: interrupt });
    const put = await client(["put", "fruit", "pear"], { signal: interruption.signal });
    expect(put).toMatchObject({ exitCode: EXIT.unknown });
    expect(put.stderr).toContain("It may have taken effect");
    interruption = new AbortController();
    const get = await client(["get", "fruit"], { signal: interruption.signal });
    expect(get.exitCode).toBe(EXIT.failed);
  });

  test("a put above the node's message size limit exits with 1 and is not retried", async () => {
    const { endpoint } = await clientOf();
    const put = ["--endpoints", `${endpoint},127.0.0.1:1`, "--output", "json", "put", "large"];
    const { exitCode, output } = await run(put, { input: "x".repeat(5_000_000) });
    expect(exitCode).toBe(EXIT.failed);
    expect(JSON.parse(output)).toMatchObject({ outcome: "failed", attempts: 1 });
  });

  test.each(["127.0.0.1:99999", "here", "a/b:1", "300.1.1.1:7101"])(
    "the invalid endpoint %s exits with 64",
    async (endpoint) => {
      const { exitCode, stderr } = await run(["--endpoints", endpoint, "get", "fruit"]);
      expect(exitCode).toBe(EXIT.usage);
      expect(stderr).toContain(`expected host:port,host:port…, got '${endpoint}'`);
    },
  );

  test("a refused connection exits with 1 and names the endpoint", async () => {
    const result = await run(["--endpoints", "127.0.0.1:1", "put", "a", "b"]);
    expect(result.exitCode).toBe(EXIT.failed);
    expect(result.stderr).toMatch(/ECONNREFUSED.*127\.0\.0\.1:1/);
  });

  test.each([
    [[], "expected a command or --action"],
    [["sing"], "unknown command 'sing'"],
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
    const result = await run(argv);
    expect(result.exitCode).toBe(EXIT.usage);
    expect(result.stderr).toContain(text);
  });

  test.each([["--help"], ["put", "--help"], ["member", "--help"]])(
    "help requested with %s prints the usage and exits with 0",
    async (...argv) => {
      const result = await run(argv);
      expect(result.exitCode).toBe(EXIT.ok);
      expect(result.output).toContain("Usage: raft-client");
    },
  );
});

describe("requests and output", () => {
  const stored: Kv["range"] = (call, done) => {
    const value = bytes("pear\u001B[31m");
    done(null, {
      header: { revision: 5n, raftTerm: 2n, memberId: 3n },
      kvs: [{ key: call.request.key, value, createRevision: 2n, modRevision: 5n, version: 3n }],
      count: 1n,
    });
  };

  test("get prints a value with control characters unchanged to a pipe, and in hexadecimal to a terminal", async () => {
    const client = await clientOf({ range: stored });
    const piped = await client(["get", "fruit"]);
    expect(piped.output).toBe("pear\u001B[31m\n");
    const shown = await client(["get", "fruit"], { terminal: true });
    expect(shown.output).toBe(`0x${Buffer.from("pear\u001B[31m").toString("hex")}\n`);
  });

  test("get --output json prints the response header and each key's revisions", async () => {
    const client = await clientOf({ range: stored });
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
    const { output, exitCode } = await run([...argv, "get", "a"]);
    // The error is a refused connection, or a timeout if that expires first.
    const code = expect.stringMatching(/^(unavailable|deadline exceeded)$/) as string;
    expect(JSON.parse(output)).toMatchObject({ outcome: "failed", code });
    expect(exitCode).toBe(EXIT.failed);
  });

  test("--action add, get and delete are equivalent to put, get and del", async () => {
    const requests: unknown[] = [];
    const methods: Partial<Kv> = {
      put: (call, done) => {
        requests.push(["put", call.request.key, call.request.value]);
        done(null, {});
      },
      range: (call, done) => {
        requests.push(["get", call.request.key]);
        done(null, { kvs: [{ key: call.request.key, value: bytes("V") }], count: 1n });
      },
      deleteRange: (call, done) => {
        requests.push(["del", call.request.key]);
        done(null, { deleted: 1n });
      },
    };
    const client = await clientOf(methods);
    const action = (...argv: string[]) => client(["--action", ...argv]);
    expect((await action("add", "--key", "K", "--value", "V")).output).toBe("OK\n");
    expect((await action("get", "--key", "K")).output).toBe("V\n");
    expect((await action("delete", "--key", "K")).output).toBe("1\n");
    expect(requests).toEqual([
      ["put", bytes("K"), bytes("V")],
      ["get", bytes("K")],
      ["del", bytes("K")],
    ]);
  });

  test("get --raw prints only the value's bytes, and fails for a missing key or a range", async () => {
    const value = Uint8Array.of(0, 255, 10, 27);
    const range: Kv["range"] = (call, done) => {
      const kvs = Buffer.from(call.request.key).toString() === "none" ? [] : [{ value }];
      done(null, { kvs });
    };
    const client = await clientOf({ range });
    const get = (...argv: string[]) => client(["get", "--raw", ...argv]);
    expect(await get("picture")).toMatchObject({ exitCode: EXIT.ok, bytes: Buffer.from(value) });
    expect(await get("none")).toMatchObject({
      exitCode: EXIT.failed,
      output: "",
      stderr: "no such key: none\n",
    });
    for (const more of ["--prefix", "--keys-only", "--output=json"]) {
      expect(await get("picture", more)).toMatchObject({ exitCode: EXIT.usage, output: "" });
    }
  });

  test("put reads the value from standard input if the argument is omitted", async () => {
    let value: Uint8Array | undefined;
    const put: Kv["put"] = (call, done) => {
      ({ value } = call.request);
      done(null, {});
    };
    await (
      await clientOf({ put })
    )(["put", "k"], { input: "from a pipe" });
    expect(value).toEqual(bytes("from a pipe"));
  });

  test("get translates --prefix and a range end into the requested key range", async () => {
    const ranges: unknown[] = [];
    const range: Kv["range"] = ({ request }, done) => {
      ranges.push([
        [...request.key],
        [...request.rangeEnd],
        request.serializable,
        request.revision,
      ]);
      done(null, {});
    };
    const client = await clientOf({ range });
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
    const txn: Kv["txn"] = (call, done) => {
      ({ request } = call);
      done(null, {
        succeeded: true,
        responses: [{ response: { case: "responsePut", value: {} } }],
      });
    };
    const conditions = ["--if", "value(fruit) != 'a pear'", "--if", "version(fruit) > 3"];
    const operations = ["--then", 'put fruit "red apple"', "--else", "del a/ --prefix"];
    const client = await clientOf({ txn });
    const { output } = await client(["txn", ...conditions, ...operations]);
    expect(output).toBe("SUCCESS\nOK\n");
    expect(request).toMatchObject({
      compare: [
        { result: 3, target: 3, key: bytes("fruit"), targetUnion: { value: bytes("a pear") } },
        { result: 1, target: 0, key: bytes("fruit"), targetUnion: { value: 3n } },
      ],
      success: [{ request: { value: { key: bytes("fruit"), value: bytes("red apple") } } }],
      failure: [{ request: { value: { key: bytes("a/"), rangeEnd: bytes("a0") } } }],
    });
  });

  test("txn reads a transaction in etcdctl's format from standard input", async () => {
    let request: unknown;
    const txn: Kv["txn"] = (call, done) => {
      ({ request } = call);
      done(null, {});
    };
    const client = await clientOf({ txn });
    const input = 'value(size) == 5\n\nput size 5"\n\nput size other\n';
    expect(await client(["txn"], { input })).toMatchObject({ output: "FAILURE\n", stderr: "" });
    expect(await client(["txn"])).toMatchObject({ exitCode: EXIT.usage });
    expect(request).toMatchObject({
      compare: [{ result: 0, targetUnion: { value: bytes("5") } }],
      success: [{ request: { value: { value: bytes('5"') } } }],
      failure: [{ request: { value: { value: bytes("other") } } }],
    });
  });

  test("status lists both reachable and unreachable endpoints", async () => {
    const client = await clientOf();
    const result = await run(["--endpoints", `${client.endpoint},127.0.0.1:1`, "status"]);
    expect(result.exitCode).toBe(EXIT.ok);
    expect(result.output).toMatch(/leader +4 +8 +0 +9/);
    expect(result.output).toContain("ECONNREFUSED");
    expect(result.output).toMatch(/\nNode 1 waits for its disk, 2\.1 s\n$/);
    const asJson = await client(["--output", "json", "status"]);
    expect(asJson.output).toContain('"Node 1 waits for its disk, 2.1 s"]');
    const unreachable = await run(["--endpoints", "127.0.0.1:1", "status"]);
    expect(unreachable.exitCode).toBe(EXIT.failed);
  });

  test("status --watch exits with 0 when it is interrupted", async () => {
    const client = await clientOf();
    const interruption = new AbortController();
    setImmediate(() => interruption.abort());
    const watched = await client(["status", "--watch"], { signal: interruption.signal });
    expect(watched).toMatchObject({ exitCode: EXIT.ok });
  });
});

test("member list prints the members, and member add sends the new member's address and id", async () => {
  const client = await clientOf();
  const listed = await client(["member", "list"]);
  expect(listed.output).toMatch(/^1 +node-1 +http:\/\/h:1 +voter$/m);
  const added = await client(["member", "add", "127.0.0.1:7106", "--id", "6", "--learner"]);
  expect(added.output).toMatch(/^6 +new +http:\/\/127.0.0.1:7106 +learner$/m);
});

test("member voters sets the voters and prints the member list", async () => {
  const client = await clientOf();
  const voters = (ids: string) => client(["member", "voters", ids]);
  expect((await voters("1,2")).output).toMatch(/^1 +node-1 +http:\/\/h:1 +voter$/m);
  expect(await voters("1,9")).toMatchObject({
    exitCode: EXIT.failed,
    stderr: expect.stringContaining("member not found") as string,
  });
  expect(await voters("1;2")).toMatchObject({ exitCode: EXIT.usage });
});

test("move-leader transfers leadership, and exits with 1 for an invalid target", async () => {
  const client = await clientOf();
  const move = (nodeId: string) => client(["move-leader", nodeId]);
  expect(await move("2")).toMatchObject({ exitCode: EXIT.ok, output: "Node 2 leads.\n" });
  expect(await move("9")).toMatchObject({
    exitCode: EXIT.failed,
    stderr: expect.stringContaining("bad leader transferee") as string,
  });
});
