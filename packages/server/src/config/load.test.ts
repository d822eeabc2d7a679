/** Tests the parsing and validation of configuration files, and the output of `--check`. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { describeConfig } from "./report.ts";
import { ConfigError, loadConfig, parseConfig } from "./load.ts";

const good = `
cluster: demo
id: 1
listen: 127.0.0.1:7101
dataDir: .raftarium/node-1
peers: [{ id: 1, address: 127.0.0.1:7101 }, { id: 2, address: 127.0.0.1:7102 }]
`;

function errorsIn(source: string): string {
  try {
    parseConfig(source, "node.yaml");
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return "none";
}

describe("safe defaults", () => {
  const alone = good.replace(/, \{ id: 2.*\}/, "");

  test.each([
    ["several voters", good, false],
    ["several voters with bootstrap: true", `${good}bootstrap: true`, true],
    ["a sole voter", alone, true],
    ["a sole voter with bootstrap: false", `${alone}bootstrap: false`, false],
    ["a joining node", `${alone}join: true`, false],
  ])("whether an empty directory founds a cluster: %s", (_, source, founds) => {
    expect(parseConfig(source, "node.yaml").config.bootstrap).toBe(founds);
  });

  test.each(["0.0.0.0", "[::]", "10.0.0.1", "pi1"])(
    "listening on %s needs TLS or consent",
    (host) => {
      const source = good.replace(/listen: .*/, `listen: "${host}:7101"`);
      const parseWith = (RAFTARIUM_INSECURE: string | undefined, more = "") => {
        const context = { home: null, variables: { RAFTARIUM_INSECURE }, exists: () => true };
        return parseConfig(source + more, "node.yaml", context).config;
      };
      for (const value of [undefined, "", "0"])
        expect(() => parseWith(value)).toThrow("listen: expected a loopback address");
      expect(parseWith("1").insecure).toBe(true);
      expect(parseWith(undefined, "insecure: true").insecure).toBe(true);
      const tls = "tls: { certFile: a, keyFile: b, trustedCaFile: c }";
      expect(parseWith(undefined, tls).insecure).toBe(false);
    },
  );

  test.each(["replace-this-by-your-own", "replace-with-a-long-random-string"])(
    "the published token %s is rejected",
    (token) => {
      expect(errorsIn(`${good}attach: { token: ${token} }`)).toContain("token: expected a secret");
    },
  );

  test("the Kubernetes manifest requires certificates, and has no Secret", () => {
    const file = new URL("../../../../container/kubernetes.yaml", import.meta.url);
    const objects = parseAllDocuments(readFileSync(file, "utf8"));
    expect(objects.map((object) => object.get("kind"))).not.toContain("Secret");
    const map = objects.find((object) => object.get("kind") === "ConfigMap")!;
    const source = `${String(map.getIn(["data", "node.yaml"]))}id: 1`;
    expect(parseConfig(source, "node.yaml").config).toMatchObject({
      tls: { trustedCaFile: "/etc/tls/ca.crt", allowPlain: false },
      peerTls: { trustedCaFile: "/etc/tls/ca.crt" },
    });
  });
});

describe("configuration schema", () => {
  test("omitted settings get their defaults", () => {
    const { config } = parseConfig(good, "node.yaml");
    expect(config.timing.heartbeatMs).toBe(50);
    expect(config.features).toEqual({
      preVote: true,
      preVoteTieBreak: true,
      checkQuorum: true,
      leaseReads: false,
      priority: 0,
      stopOnDivergence: true,
    });
    expect(config.stateMachine).toBe("kv");
  });

  test("the error for an unknown key lists the valid keys", () => {
    expect(errorsIn(`${good}tming: {}\n`)).toContain(
      "tming: unknown key; expected one of cluster,",
    );
    expect(errorsIn(`${good}timing: { heartbeat: 5 }\n`)).toContain(
      "timing.heartbeat: unknown key; expected one of tickMs, heartbeatMs,",
    );
    expect(errorsIn(good.replace("{ id: 2,", "{ id: 2, zone: a,"))).toContain(
      "peers[1].zone: unknown key; expected one of id, address",
    );
  });

  test("the error for an invalid value gives its path, the expected value and the actual value", () => {
    expect(errorsIn(good.replace("id: 1\n", "id: one\n"))).toContain(
      'id: expected a whole number from 1 to 2^53 - 1, got "one"',
    );
    expect(errorsIn(good.replace("id: 1\n", "id: 0\n"))).toContain(
      "id: expected a whole number from 1 to 2^53 - 1, got 0",
    );
    expect(errorsIn(good.replace("listen: 127.0.0.1:7101", "listen: here"))).toContain(
      'listen: expected an address such as 127.0.0.1:7101, got "here"',
    );
    expect(errorsIn(good.replace("cluster: demo\n", ""))).toContain(
      "cluster: expected the cluster's name, got nothing",
    );
    expect(errorsIn(`${good}timing: 5\n`)).toContain("timing: expected a mapping, got 5");
    expect(errorsIn(`${good}features: { preVote: maybe }\n`)).toContain(
      'features.preVote: expected true or false, got "maybe"',
    );
  });

  test.each([
    ["127.0.0.1:99999", "an address with a port from 0 to 65535"],
    ["here", "an address such as 127.0.0.1:7101"],
    ["%zz:7102", "an address such as 127.0.0.1:7101"],
    ["300.1.1.1:7102", "an address such as 127.0.0.1:7101"],
    ["[1::2::3]:7102", "an address such as 127.0.0.1:7101"],
    ["node-2:7101,:7102", "an address such as 127.0.0.1:7101"],
  ])("the invalid address %s produces exactly one error", (found, expected) => {
    const message = errorsIn(good.replace("127.0.0.1:7102", `"${found}"`));
    expect(message).toBe(
      `cannot use node.yaml:\n  peers[1].address: expected ${expected}, got "${found}"`,
    );
  });

  test.each(["[::1]:7102", "node-2.example:7102", "localhost:0", "my_node:7102"])(
    "%s is accepted as a peer address",
    (address) => {
      expect(errorsIn(good.replace("127.0.0.1:7102", `"${address}"`))).toBe("none");
    },
  );

  test("request and append size limits may not exceed what fits in a peer message", () => {
    const limits = "limits: { requestBytesMax: 4194305, bytesPerAppendMax: 4194305 }\n";
    const expected = "expected a whole number from 1 to 4194304, got 4194305";
    expect(errorsIn(good + limits)).toContain(`limits.requestBytesMax: ${expected}`);
    expect(errorsIn(good + limits)).toContain(`limits.bytesPerAppendMax: ${expected}`);
  });

  test("all errors in a file are reported together", () => {
    const message = errorsIn(
      good.replace("id: 1\n", "id: x\n").replace("cluster: demo", "cluster: 7"),
    );
    expect(message).toContain('id: expected a whole number from 1 to 2^53 - 1, got "x"');
    expect(message).toContain("cluster: expected the cluster's name, got 7");
  });

  test("settings that contradict each other are rejected", () => {
    expect(errorsIn(`${good}timing: { heartbeatMs: 200 }\n`)).toContain(
      "timing.electionTimeoutMinMs: expected at least twice timing.heartbeatMs (400), got 300",
    );
    // In 10 ms ticks, the next two cases round to 2 and 3 ticks, and to 30 and 30 ticks.
    expect(errorsIn(`${good}timing: { heartbeatMs: 15, electionTimeoutMinMs: 30 }\n`)).toContain(
      "timing.electionTimeoutMinMs: expected at least twice timing.heartbeatMs (40), got 30",
    );
    expect(errorsIn(`${good}timing: { electionTimeoutMaxMs: 301 }\n`)).toContain(
      "timing.electionTimeoutMaxMs: expected at least one timing.tickMs (10) more than " +
        "timing.electionTimeoutMinMs (300), got 301",
    );
    expect(errorsIn(good.replace("{ id: 2,", "{ id: 1,"))).toContain(
      "peers[1].id: expected a unique value, got 1, which peers[0] also has",
    );
    expect(errorsIn(good.replace("id: 1\n", "id: 9\n"))).toContain(
      "peers: expected node 9 itself in the list (or join: true), got 1, 2",
    );
  });

  test("a file that is missing, is not YAML or is not a mapping is rejected", () => {
    expect(errorsIn("a: [1")).toContain("cannot use node.yaml:\n  not YAML:");
    expect(errorsIn("[]")).toContain("the file: expected a mapping, got []");
    expect(errorsIn("")).toContain("the file: expected a mapping, got null");
    expect(() => loadConfig("no-such-file.yaml")).toThrow(
      "cannot use no-such-file.yaml:\n  expected a readable file",
    );
  });
});

const bomb = Array.from({ length: 12 }, (_, at) => {
  return `a${at}: &a${at} [${
    at === 0
      ? "x"
      : Array(9)
          .fill(`*a${at - 1}`)
          .join(", ")
  }]\n`;
}).join("");

describe("hand-written files", () => {
  const pathContext = {
    home: "/users/ann",
    variables: { HOME: "/users/ann", POD: "raft-0" },
    exists: (path: string): boolean => path === "~/old" || path === "$OLD",
  };
  const read = (source: string) => parseConfig(source, "node.yaml", pathContext);
  const withDataDir = (dataDir: string): string => good.replace(".raftarium/node-1", dataDir);

  test("a key without a value keeps its default", () => {
    const gaps = "timing:\n  # heartbeatMs: 20\nmetrics:\nlimits:\n  segmentBytes:\n";
    expect(read(good + gaps).config).toEqual(read(good).config);
    expect(errorsIn(`${good}tming:\n`)).toContain("tming: unknown key");
    expect(errorsIn(good.replace("id: 1\n", "id:\n"))).toContain("to 2^53 - 1, got nothing");
  });

  test.each([
    ["~/raft", join("/users/ann", "raft")],
    ["$HOME/raft", "/users/ann/raft"],
    ["${HOME}/raft", "/users/ann/raft"],
    ["data/$POD", "data/raft-0"],
    ["./~/raft", "./~/raft"],
    ["cost$/a~b", "cost$/a~b"],
    [String.raw`a\$HOME/b\$`, "a$HOME/b$"],
  ])("dataDir: %s expands to %s", (written, expected) => {
    expect(read(withDataDir(written))).toMatchObject({
      config: { dataDir: expected },
      warnings: [],
    });
  });

  test("a path with an unset variable or with ~user is rejected", () => {
    expect(() => read(withDataDir("${NONE}/raft"))).toThrow(
      "dataDir: expected ${NONE} to be set, got nothing",
    );
    expect(() => read(withDataDir("~bob/raft"))).toThrow(
      "dataDir: expected an absolute path, or ~/",
    );
  });

  test("a path with ~ is rejected if there is no home directory", () => {
    const homeless = { ...pathContext, home: null };
    expect(() => parseConfig(withDataDir("~/raft"), "node.yaml", homeless)).toThrow(
      "dataDir: expected a home directory for ~/raft, found none; set HOME",
    );
    expect(parseConfig(good, "node.yaml", homeless).warnings).toEqual([]);
  });

  test("an existing directory whose literal name contains ~ or $ is used, with a warning", () => {
    for (const name of ["~/old", "$OLD"]) {
      const { config, warnings } = read(withDataDir(name));
      expect(config.dataDir).toBe(name);
      expect(warnings.join()).toContain("a directory with this literal name exists and is used");
    }
  });

  test.each([
    ["a repeated key", `${good}dataDir: other\n`, "line 7: duplicate key dataDir"],
    [
      "tabs",
      "peers:\n\t- 1\n\t- 2\n",
      "line 2: the line is indented with a tab; YAML requires spaces",
    ],
    ["two documents", `---${good}---${good}`, "line 7: a second document begins here"],
    [
      "a non-breaking space",
      good.replace("id: 1", "id:\u00A01"),
      "line 3: found a non-ASCII space",
    ],
    [
      "a list that contains itself",
      good.replace("peers: [", "peers: &p [*p, "),
      "line 6: the alias *p refers to",
    ],
    [
      "a mapping that merges itself",
      `a: &a\n  <<: *a\n${good}`,
      "line 2: the alias *a refers to a value that contains it",
    ],
    ["exponential alias expansion", bomb, "not YAML: Excessive alias count"],
    [
      "excessive nesting",
      `a: ${"[".repeat(100_000)}`,
      "line 1: lists or mappings are nested too deeply",
    ],
    ["a Markdown code fence", `\`\`\`yaml${good}\`\`\`\n`, "line 1: ``` is a Markdown code fence"],
  ])("a file with %s produces a single error line", (_label, source, sentence) => {
    const message = errorsIn(source);
    expect(message).toContain(`\n  ${sentence}`);
    expect(message.split("\n")).toHaveLength(2);
  });

  test.each([
    ["datadir", "dataDir"],
    ["data_dir", "dataDir"],
    ["heartbeatMs", "timing.heartbeatMs"],
  ])("the error for the key %s suggests %s", (written, expected) => {
    expect(errorsIn(`${good}${written}: 1\n`)).toContain(`Did you mean ${expected}?`);
  });

  test.each([
    [good.replace("id: 1", "id:1"), 'line 3: expected a space after "id:"'],
    [`${good}log:\n  level:info`, 'line 8: expected a space after "level:"'],
    [`${good}log:\n\u00A0 level: info`, "line 8: found a non-ASCII space"],
    ["peers:\n\u00A0 - id: 1\n\u00A0 - id: 2", "line 2: found a non-ASCII space"],
  ])("a wrong space is named, whether or not the file is valid YAML: %#", (source, cause) => {
    expect(errorsIn(source)).toContain(cause);
    expect(errorsIn(source)).not.toMatch(/duplicate key|not YAML/);
  });

  test("an unknown key that resembles no valid key gets no suggestion", () => {
    expect(errorsIn(`${good}remarks: 1\n`)).not.toContain("Did you mean");
  });

  test("a configuration can be written as JSON", () => {
    const json = JSON.stringify(read(good).explicit, null, "\t");
    expect(read(json)).toEqual(read(good));
  });

  test.each([
    [
      good.replace("listen: 127.0.0.1:7101", "listen: 127.0.0.1:7111"),
      "its peers dial 127.0.0.1:7101",
    ],
    [
      good.replace("address: 127.0.0.1:7101", "address: 10.0.0.1:7101"),
      "is reachable only from this host",
    ],
    [good.replace("address: 127.0.0.1:7101", 'address: "[::1]:7101"'), "accepts only IPv4"],
    [good.replace("cluster: demo", "cluster: “demo”"), "curly quotes"],
  ])("a valid but suspicious setting produces a warning (%#)", (source, warning) => {
    const { warnings } = read(source);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  test.each([
    ["[::]:7101", 'write "[::]:7101" in quotes'],
    ["fd00::2:7101", '"[::1]:7101", with its brackets'],
  ])("the error for the IPv6 address %s shows how to write it", (listen, advice) => {
    expect(() => read(good.replace("listen: 127.0.0.1:7101", `listen: ${listen}`))).toThrow(advice);
  });

  test("a stateMachine module that does not exist is rejected", () => {
    const missing = (name: string) => () => read(`${good}stateMachine: ${name}\n`);
    expect(missing("KV")).toThrow(
      /stateMachine: expected kv \(the built-in store\) or a module, got KV: .*[\\/]KV: no such file/,
    );
    expect(missing("./mine.js")).toThrow("mine.js: no such file");
    const there = `${good}stateMachine: load.ts\n`;
    expect(parseConfig(there, import.meta.filename).config.stateMachine).toBe("load.ts");
  });

  test("listening on all interfaces produces no warning", () => {
    expect(
      read(good.replace("listen: 127.0.0.1", "insecure: true\nlisten: 0.0.0.0")).warnings,
    ).toEqual([]);
  });
});

describe("files on disk", () => {
  let directory = "";
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), "raftarium-config-"));
  });

  const source = good.replace(".raftarium/node-1", "data/café");
  const swapped = (bytes: Buffer): Buffer => Buffer.from(bytes).swap16();
  const load = (bytes: Uint8Array | string) => {
    const file = join(directory, "node.yaml");
    writeFileSync(file, bytes);
    return loadConfig(file);
  };

  test.each([
    ["UTF-8 with a BOM", Buffer.from(`\uFEFF${source}`)],
    ["UTF-16 with a BOM", Buffer.from(`\uFEFF${source}`, "utf16le")],
    ["big-endian UTF-16 with a BOM", swapped(Buffer.from(`\uFEFF${source}`, "utf16le"))],
    ["CRLF line endings", Buffer.from(source.replaceAll("\n", "\r\n"))],
    ["CR line endings", Buffer.from(source.replaceAll("\n", "\r"))],
  ])("a configuration file in %s is read correctly", (_label, bytes) => {
    expect(load(bytes).config.dataDir).toBe("data/café");
  });

  test("a file above 256 KiB is rejected without being parsed", () => {
    expect(() => load(`${source}#${" ".repeat(256 * 1024)}`)).toThrow(
      "expected at most 256 KiB, got more",
    );
  });

  test.each([
    ["Latin-1", Buffer.from(source, "latin1"), 5],
    ["UTF-16 without a BOM", Buffer.from("id: 1\n", "utf16le"), 1],
  ])("the error for a file in %s names the file and the line", (_label, bytes, line) => {
    expect(() => load(bytes)).toThrow(
      new RegExp(`node.yaml.*line ${line}: expected UTF-8 text, .*; save the file as UTF-8$`, "s"),
    );
  });

  test.each([
    [{ autoCompactionRetention: "8h" }, 1, 28_800_000],
    [{ autoCompactionRetention: "0s" }, 1, Infinity],
    [{ autoCompactionRetention: "0.0h0m" }, 1, Infinity],
    [{ autoCompactionRetention: 1 }, 1, 3_600_000],
    [{ autoCompactionMode: "periodic", autoCompactionRetention: "1h30m10s" }, 1, 5_410_000],
    [{ autoCompactionMode: "revision", autoCompactionRetention: 1000 }, 1000, 0],
    [{ autoCompactionMode: "revision", autoCompactionRetention: "0" }, 1, Infinity],
  ])("etcd's auto-compaction settings %o set the history limits", (settings, revisions, ms) => {
    const lines = Object.entries(settings).map(([key, value]) => `${key}: ${value}\n`);
    const { limits } = load(`${source}${lines.join("")}`).config;
    const { historyRevisionsMax, historyMsMin } = limits;
    expect([historyRevisionsMax, Math.min(historyMsMin, 1e15)]).toEqual([
      revisions,
      Math.min(ms, 1e15),
    ]);
  });

  test("auto-compaction flags override the file, and invalid flags are rejected", () => {
    const file = join(directory, "node.yaml");
    writeFileSync(file, `${source}autoCompactionRetention: 1h\n`);
    const { config } = loadConfig(file, { autoCompactionRetention: "2h" });
    expect(config.limits.historyMsMin).toBe(7_200_000);
    const refused = (flags: Record<string, string>) => () => loadConfig(file, flags);
    expect(refused({ autoCompactionRetention: "soon" })).toThrow("expected a duration such as 8h");
    expect(refused({ autoCompactionMode: "revision" })).toThrow("expected a number of revisions");
  });

  test("--check prints the effective configuration", () => {
    const text = describeConfig("node.yaml", load(`${good}timing: { heartbeatMs: 40 }\n`));
    expect(text).toMatch(/^node.yaml is valid: node 1 of cluster demo\n/);
    expect(text).toContain(`${resolve(".raftarium/node-1")} (new)`);
    expect(text).toMatch(/peers +node 2 at 127\.0\.0\.1:7102\n/);
    expect(text).toMatch(/Set in the file:\n {2}timing\.heartbeatMs: 40\n\nDefaults:\n/);
    expect(text).toContain("  timing.tickMs: 10\n");
  });

  test.each([
    ["", "127.0.0.1:7101"],
    ["metrics: { listen: 127.0.0.1:9101 }", "127.0.0.1:9101 and 127.0.0.1:7101"],
  ])("--check with '%s' says that metrics are served at %s", (setting, addresses) => {
    const text = describeConfig("node.yaml", load(good + setting));
    expect(/^ +metrics +(.*)/m.exec(text)?.[1]).toBe(addresses);
  });
});
