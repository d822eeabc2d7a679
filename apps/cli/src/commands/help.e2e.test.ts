/** Tests the help, suggestions, global options and shell completion of `raft-client`. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Server } from "@grpc/grpc-js";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { Auth, Maintenance } from "@raftarium/protocol/etcd";
import { Command } from "commander";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { EXIT_CODE } from "../exit-code.ts";
import { processIo } from "../io.ts";
import { runCli } from "../testing/run.ts";
import { unimplementedHandlers } from "../testing/serve.ts";
import { addGlobalOptions, globalOptionsOf } from "./global.ts";

describe("help and global options", () => {
  test("--version prints the version, and a command's help lists the global options", async () => {
    expect((await runCli(["--version"])).output).toMatch(/^raftarium \d+\.\d+\.\d+\n$/);
    const help = await runCli(["help", "get"]);
    expect(help).toMatchObject({ exitCode: EXIT_CODE.ok, stderr: "" });
    expect(help.output).toMatch(/^Usage: raft-client get[^]*Global Options:[^]*--endpoints/);
    expect(help.output).not.toContain("--action");
    expect((await runCli(["help", "member", "add"])).output).toMatch(
      /^Usage: raft-client member add/,
    );
  });

  test.each([
    ["check-history", ["--output", "--timeout"]],
    ["recording", ["--output"]],
    ["completion", []],
  ])("the help of %s lists only the global options that it accepts", async (name, accepted) => {
    const [, section = ""] = (await runCli(["help", name])).output.split("Global Options:");
    expect(section.match(/(?<=^ {2})--[\w-]+/gm) ?? []).toEqual(accepted);
  });

  test("the help lists every command under a topic", async () => {
    const { output } = await runCli(["--help"]);
    expect(output).toMatch(/^Key-value commands:\n {2}put /m);
    expect(output).toMatch(/^Playground network:\n {2}link /m);
    expect(output).not.toMatch(/^Commands:/m);
  });

  test.each([
    "lease keep-alive 1f",
    "lock job",
    "elect job me",
    "elect job",
    "watch fruit",
    "snapshot save FILE",
    "--recording FILE --playground http://ADDRESS",
  ])("%s honors --timeout and --output json if the server never responds", async (typed) => {
    const server = createServer((socket) => socket.on("error", () => {})).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const file = join(mkdtempSync(join(tmpdir(), "cli-")), "file");
    const args = typed.replace("ADDRESS", address).replace("FILE", file).split(" ");
    const flags = ["--endpoints", address, "--timeout", "50ms", "--output", "json"];
    const { exitCode, output } = await runCli([...args, ...flags]);
    expect(JSON.parse(output)).toMatchObject({ outcome: "failed" });
    expect(exitCode).toBe(EXIT_CODE.failed);
  });

  test("status waits for 2 s by default, and for longer with --timeout", async () => {
    const timeoutsMs: number[] = [];
    const server = new Server();
    onTestFinished(() => server.forceShutdown());
    addService(server, Maintenance, {
      ...unimplementedHandlers(Maintenance),
      status(call, done) {
        timeoutsMs.push(Number(call.getDeadline()) - Date.now());
        done(null, {});
      },
    });
    const status = ["--endpoints", await bindGrpcServer(server), "status"];
    await runCli([...status, "--timeout", "10m"]);
    await runCli(status);
    expect(timeoutsMs[0]).toBeGreaterThan(300_000);
    expect(timeoutsMs[1] ?? 0).toBeLessThanOrEqual(2000);
  });

  test("status has 2 s more for the login, unless --timeout is given", async () => {
    const timeoutsMs: number[] = [];
    const server = new Server();
    onTestFinished(() => server.forceShutdown());
    addService(server, Auth, {
      ...unimplementedHandlers(Auth),
      authenticate(call, done) {
        timeoutsMs.push(Number(call.getDeadline()) - Date.now());
        done(null, { token: "t" });
      },
    });
    // With a stopped clock, the time to connect is not subtracted from the timeout.
    const clock = vi.spyOn(performance, "now").mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    const status = ["--endpoints", await bindGrpcServer(server), "--user", "ann:pw", "status"];
    await runCli(status);
    await runCli([...status, "--timeout", "3s"]);
    expect(timeoutsMs[0]).toBeGreaterThan(2000);
    expect(timeoutsMs[0]).toBeLessThanOrEqual(4000);
    expect(timeoutsMs[1]).toBeLessThanOrEqual(3000);
  });

  test("a refused connection is retried for 2 s by default, and for longer with --timeout", async () => {
    let nowMs = 0;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 500));
    onTestFinished(() => clock.mockRestore());
    const get = ["--endpoints", "127.0.0.1:1", "--output", "json", "get", "a"];
    const attemptsOf = async (argv: readonly string[]): Promise<number> =>
      (JSON.parse((await runCli(argv)).output) as { attempts: number }).attempts;
    expect(await attemptsOf(get)).toBeLessThanOrEqual(4);
    expect(await attemptsOf([...get, "--timeout", "30s"])).toBeGreaterThan(4);
  });

  test.each([
    ["statsu", "Did you mean status?"],
    ["gte", "Did you mean get?"],
    ["hlep", "Did you mean help?"],
    ["get fruit --prefx", "Did you mean --prefix?"],
    ["--endpoint h:1 get fruit", "Did you mean --endpoints?"],
    ["member lst", "Did you mean list?"],
    ["help member ad", "Did you mean add?"],
    ["user add ann", "(use etcdctl user, which works with this cluster)"],
    ["--cert a.crt get fruit", "expected a certificate and its key"],
    ["--cacert /nowhere/ca.crt get fruit", "expected a readable file"],
  ])("the command line '%s' exits with 64 and prints: %s", async (typed, hint) => {
    const { exitCode, stderr } = await runCli(typed.split(" "));
    expect(exitCode).toBe(EXIT_CODE.usage);
    expect(stderr).toContain(hint);
  });

  test("a --timeout without a unit prints a warning that it means milliseconds for calls but seconds for check-history", async () => {
    const get = ["--endpoints", "127.0.0.1:1", "get", "a", "--timeout"];
    expect((await runCli([...get, "50"])).stderr).toContain(
      "warning: --timeout 50 is 50 ms for a call, but 50 s for check-history; write 50ms or 50s\n",
    );
    expect((await runCli([...get, "50ms"])).stderr).not.toContain("warning");
  });

  test("--endpoints overrides RAFTARIUM_ENDPOINTS, which overrides ETCDCTL_ENDPOINTS", async () => {
    const env = { RAFTARIUM_ENDPOINTS: "127.0.0.1:2", ETCDCTL_ENDPOINTS: "http://127.0.0.1:3" };
    const endpointUsed = async (environment: Parameters<typeof runCli>[1], ...argv: string[]) => {
      const { output } = await runCli(
        [...argv, "--timeout", "50ms", "--output", "json", "get", "a"],
        environment,
      );
      return (JSON.parse(output) as { endpoint: string }).endpoint;
    };
    expect(await endpointUsed({ env }, "--endpoints", "127.0.0.1:1")).toBe("127.0.0.1:1");
    expect(await endpointUsed({ env })).toBe("127.0.0.1:2");
    expect(await endpointUsed({ env: { ...env, RAFTARIUM_ENDPOINTS: "" } })).toBe("127.0.0.1:3");
    expect(await runCli(["get", "a"], { env: { ETCDCTL_ENDPOINTS: "nowhere" } })).toMatchObject({
      exitCode: EXIT_CODE.usage,
      stderr: expect.stringContaining("error: ETCDCTL_ENDPOINTS: expected host:port") as string,
    });
  });

  test("TLS environment variables apply only if endpoints are given explicitly", () => {
    const env = { ETCDCTL_CACERT: "ca.crt" };
    const cacertOf = (more: object, ...argv: string[]): string | undefined => {
      const program = new Command().exitOverride();
      addGlobalOptions(program);
      program.parse(argv, { from: "user" });
      return globalOptionsOf(program, { env: { ...env, ...more }, printError() {} }).cacert;
    };
    expect(cacertOf({})).toBeUndefined();
    expect(cacertOf({}, "--endpoints", "h:1")).toBe("ca.crt");
    expect(cacertOf({ ETCDCTL_ENDPOINTS: "https://h:1" })).toBe("ca.crt");
  });

  test("the SIGINT handler is not installed before the first request begins", async () => {
    const accesses: string[] = [];
    const environment = {
      get signal() {
        accesses.push("signal");
        return AbortSignal.abort();
      },
      get input() {
        accesses.push("input");
        return "value";
      },
    };
    await runCli(["put", "fruit"], environment);
    expect(accesses).toEqual(["input", "signal"]);
    const before = process.listenerCount("SIGINT");
    const io = processIo();
    expect(process.listenerCount("SIGINT")).toBe(before);
    expect(io.signal.aborted).toBe(false);
    expect(process.listenerCount("SIGINT")).toBe(before + 1);
    process.removeAllListeners("SIGINT");
  });

  test("the bash completion script completes commands and options, and falls back to files", async () => {
    const { output: script } = await runCli(["completion", "bash"]);
    const typed = (...words: string[]): string =>
      `COMP_WORDS=(raft-client ${words.join(" ")}); COMP_CWORD=${words.length}; _raft_client; ` +
      'echo "${COMPREPLY[*]}"';
    const lines = [typed("ge"), typed("member", "'pro'"), typed("get", "--ke"), typed("get", "''")];
    const output = execFileSync("bash", ["-c", `${script}\n${lines.join("\n")}`], {
      encoding: "utf8",
    });
    expect(output.split("\n")).toEqual(["get", "promote", "--keys-only --key", "", ""]);
  });

  test.each(["zsh", "fish"])(
    "the %s completion script includes the descriptions of commands",
    async (shell) => {
      const { output } = await runCli(["completion", shell]);
      expect(output).toContain("raft-client");
      expect(output).toMatch(/promote.*Promote a learner to a voting member/);
    },
  );
});
