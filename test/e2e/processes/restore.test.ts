/** Tests what a restore keeps: indexes, terms, the time and state on disk. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { freePorts } from "@raftarium/supervisor";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../../../apps/cli/src/testing/run.ts";
import { bytesOf, connectNodes, openSession } from "../../../apps/raftarium/libraries/client.ts";
import { startNode } from "../../../apps/raftarium/libraries/server.ts";
import { createLog } from "../../../packages/server/src/base/logger.ts";
import { restore as restoreNode } from "../../../packages/server/src/commands/restore.ts";
import { validateConfig } from "../../../packages/server/src/config/load.ts";
import { testUnless } from "../../support/requirements.ts";
import { bundledCommand } from "./bundled-command.ts";
import { startChildProcess } from "./spawn.ts";

const command = await bundledCommand();
const urlOf = (path: string): string => new URL(`../../../${path}`, import.meta.url).href;

/** Creates a folder for single-node clusters, which run the module in `source` or else the store. */
async function openFolder(source?: string) {
  const folder = mkdtempSync(join(tmpdir(), "restore-"));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const optionsOf = (name: string) => ({
    cluster: "shop",
    id: 1,
    listen: address,
    peers: [{ id: 1, address }],
    dataDir: join(folder, name),
    timing: { requestTimeoutMs: 120_000 },
  });
  const file = join(folder, "machine.mjs");
  writeFileSync(file, source ?? "");
  const { default: exported, stateMachineName } = await import(pathToFileURL(file).href);
  const stateMachine = stateMachineName ? { name: stateMachineName, create: exported } : exported;
  async function run(args: readonly string[], env = {}) {
    const running = startChildProcess(process.execPath, [command, ...args], folder, {
      ...process.env,
      ...env,
    });
    const [code] = await once(running.child, "close");
    return { code, output: running.output() };
  }
  const configOf = (name: string) => ({
    ...optionsOf(name),
    stateMachine: source ? file : "kv",
    log: { level: "silent" },
  });
  function restoreArguments(name: string): string[] {
    writeFileSync(join(folder, "node.json"), JSON.stringify(configOf(name)));
    return ["restore", "backup.db", "--config", "node.json"];
  }
  return {
    folder,
    address,
    run,
    restoreArguments,
    start: async (name: string, restoreFrom?: string) => {
      const node = await startNode({
        ...optionsOf(name),
        restoreFrom,
        stateMachine,
      });
      onTestFinished(() => node.stop());
      return node;
    },
    save: async () => {
      const backup = join(folder, "backup.db");
      const { exitCode, stderr } = await runCli([
        "--endpoints",
        address,
        "snapshot",
        "save",
        backup,
      ]);
      expect(exitCode, stderr).toBe(0);
    },
    /** Restores in this process, because the command takes a second to start. */
    restore: async (name: string, backup = "backup.db") => {
      const { config } = validateConfig(configOf(name), file);
      const operator = { confirm: () => Promise.resolve(true), warn() {} };
      await restoreNode(config, file, resolve(folder, backup), createLog("silent", 1), {
        operator,
      });
    },
    runRestore: async (name: string, env = {}) => {
      const { code, output } = await run([...restoreArguments(name), "--accept-data-loss"], env);
      expect(code, output).toBe(0);
      return output;
    },
  };
}

test("the index, the term and the time continue after each of several restores, although the clock goes back", async () => {
  const { start, save, restore } = await openFolder(`
    import { defineStateMachine } from "${urlOf("apps/raftarium/libraries/server.ts")}";
    export default defineStateMachine({
      name: "contexts",
      initial: () => ({}),
      apply: (state, command, { index, term, timeMs }) => ({ index, term, timeMs }),
    });`);
  const realNow = Date.now.bind(Date);
  const clock = vi.spyOn(Date, "now");
  onTestFinished(() => clock.mockRestore());
  let saved = { index: 0, term: 0, timeMs: 1 };
  let lost = saved;
  for (const round of [0, 1, 2, 3]) {
    clock.mockImplementation(() => realNow() - round * 3_600_000);
    if (round > 0) await restore(`data-${round}`);
    const node = await start(`data-${round}`);
    const first = (await node.propose(null)) as typeof saved;
    expect(first.index).toBeGreaterThan(lost.index);
    expect(first.term).toBeGreaterThan(lost.term);
    expect(first.timeMs).toBeGreaterThanOrEqual(saved.timeMs);
    await save();
    [saved, lost] = [first, (await node.propose(null)) as typeof saved];
    await node.stop();
  }
});

test("restore --check verifies the backup and writes nothing, and --recover is refused", async () => {
  const { folder, start, save, run, restoreArguments } = await openFolder();
  await (await start("old")).waitForLeader();
  await save();
  const restore = (flag: string) => run([...restoreArguments("new"), flag]);
  expect(await restore("--check")).toMatchObject({
    code: 0,
    output: expect.stringContaining("is an intact snapshot"),
  });
  expect(await restore("--recover")).toMatchObject({ code: 64 });
  truncateSync(join(folder, "backup.db"), 400);
  expect(await restore("--check")).toMatchObject({
    code: 1,
    output: expect.stringContaining("is corrupt"),
  });
  expect(existsSync(join(folder, "new"))).toBe(false);
});

/** Saves a backup, and writes the files of two nodes. Nothing dials their addresses. */
async function openTwoNodes(host: string) {
  const opened = await openFolder();
  await (await opened.start("old")).waitForLeader();
  await opened.save();
  const peers = [1, 2].map((id) => ({ id, address: `${host}:${id}` }));
  for (const { id } of peers) {
    const config = { cluster: "new", id, listen: `127.0.0.1:${id}`, peers, dataDir: `new-${id}` };
    writeFileSync(join(opened.folder, `node${id}.json`), JSON.stringify(config));
  }
  async function expectRefusal(...flags: string[]): Promise<string[]> {
    const before = readdirSync(opened.folder);
    const { code, output } = await opened.run([
      "restore",
      "backup.db",
      "--config",
      "node1.json",
      ...flags,
    ]);
    expect([code, readdirSync(opened.folder)]).toEqual([64, before]);
    return [...output.matchAll(/raftarium (restore .*)$/gm)].map((match) => match[1]!);
  }
  return { ...opened, expectRefusal };
}

test("a restore needs the file of every local node, and prints the command that has them", async () => {
  const { run, expectRefusal } = await openTwoNodes("127.0.0.1");
  const line = "restore backup.db --config node1.json node2.json";
  expect(await expectRefusal("--bump-revision", "7")).toEqual([`${line} --bump-revision 7`]);
  const keep = "--unsafe-keep-revisions";
  expect(await expectRefusal(keep)).toEqual([`${line} ${keep}`]);
  expect(await run(line.split(" "))).toEqual({
    code: 0,
    output: expect.stringMatching(/^node 1 .*\nnode 2 .*Start the nodes/s),
  });
});

test("a restore without a backup does not take a configuration file for it", async () => {
  const { run } = await openTwoNodes("127.0.0.1");
  expect(await run(["restore", "--config", "node1.json", "node2.json"])).toEqual({
    code: 64,
    output: expect.stringContaining("expected a backup, found the configuration file node2.json"),
  });
});

test("a restore on several hosts prints each host's command, and changes nothing without it", async () => {
  const { run, expectRefusal } = await openTwoNodes("host.invalid");
  const commands = await expectRefusal();
  expect(commands).toEqual(
    [1, 2].map((id) => expect.stringMatching(`--config node${id}.json --bump-revision \\d+$`)),
  );
  expect(await run(commands[1]!.split(" "))).toMatchObject({ code: 0 });
});

function connect(address: string) {
  const { client, close } = connectNodes([address], { timeoutMs: 60_000 });
  onTestFinished(close);
  const open = async () => {
    const opened = await openSession(client);
    return opened.outcome === "ok" ? opened.value : expect.fail(opened.message);
  };
  return { client, open };
}

test("a put in a session from before a restore fails, also after a second restore", async () => {
  const { address, start, save, restore } = await openFolder();
  const { client, open } = connect(address);
  let node = await start("data");
  await client.put({ key: bytesOf("saved") });
  await save();
  for (const name of ["first", "second"]) {
    const old = await open();
    await node.stop();
    await restore(name);
    node = await start(name);
    // One of these would get the old session's id if the indexes repeated.
    for (let count = 0; count < 8; count += 1) {
      const session = await open();
      expect(session.id).toBeGreaterThan(old.id);
      expect(await session.put({ key: bytesOf("theirs") })).toMatchObject({ outcome: "ok" });
    }
    expect(await old.put({ key: bytesOf("mine") })).toMatchObject({ outcome: "failed" });
  }
});

test("a session of an earlier cluster at the same address can neither write nor close another session", async () => {
  const { address, start } = await openFolder();
  const { open } = connect(address);
  // A session's id is its index, and an early request can overtake the leader's own second entry.
  async function startSettled(name: string) {
    const node = await start(name);
    await expect.poll(() => node.status().commitIndex).toBe(2);
    return node;
  }
  const first = await startSettled("first");
  const old = await open();
  await first.stop();
  await startSettled("second");
  const session = await open();
  expect(session.id).toBe(old.id);
  expect(await session.put({ key: "theirs" })).toMatchObject({ outcome: "ok" });
  const refusal = { outcome: "failed", code: "failed precondition" };
  expect(await old.put({ key: "mine" })).toMatchObject(refusal);
  expect(await old.close()).toMatchObject({ code: "failed precondition" });
  expect(await session.put({ key: "theirs" })).toMatchObject({ outcome: "ok" });
});

describe("a restore of a state machine on disk", () => {
  const documentOf = (key: string) => Buffer.from(JSON.stringify({ key, text: "text" }));

  /** Stores one document before the backup and one after it, in a database outside the data directory. */
  async function openUsedDatabase() {
    const opened = await openFolder(`
      import { documents } from "${urlOf("examples/sqlite/documents.mjs")}";
      export const stateMachineName = "documents";
      export default function create() {
        const machine = documents(process.env.TRIAL_DATABASE ?? import.meta.dirname + "/live.db").create();
        let isDamaged = process.env.DAMAGED !== undefined;
        return {
          ...machine,
          snapshot: () => machine.snapshot().map((row) => {
            if (process.env.CRASH !== undefined) process.kill(process.pid, "SIGKILL");
            if (process.env.FAIL !== undefined) throw new Error("a full disk");
            if (isDamaged) throw new Error("a damaged page");
            return row;
          }),
          restore: (index) => ((isDamaged = false), machine.restore(index)),
        };
      }`);
    await using node = await opened.start("live");
    await node.propose(documentOf("before"));
    await opened.save();
    await node.propose(documentOf("after"));
    async function keysIn(name: string): Promise<string[]> {
      await using started = await opened.start(name);
      const keys = ["before", "after"];
      const answers = await Promise.all(keys.map((key) => started.query(documentOf(key))));
      return keys.filter((_, at) => Buffer.from(answers[at] as Uint8Array).toString() !== "null");
    }
    return { ...opened, keysIn, storedIndex: await lastCommandIndexOf(opened.folder) };
  }

  async function lastCommandIndexOf(folder: string): Promise<number> {
    const machine = (await import(pathToFileURL(join(folder, "machine.mjs")).href)).default();
    const index = machine.storedIndex();
    machine.close();
    return index;
  }

  const copyIn = (output: string): string => /^warning: .* its copy: (.+)$/m.exec(output)![1]!;

  test("changes nothing without a terminal and a flag, also under restoreFrom", async () => {
    const { folder, run, restoreArguments, start, keysIn } = await openUsedDatabase();
    const refusal = "expected a state machine without data";
    expect(await run(restoreArguments("trial"))).toEqual({
      code: 1,
      output: expect.stringContaining(refusal),
    });
    await expect(start("trial", join(folder, "backup.db"))).rejects.toThrow(refusal);
    expect(existsSync(join(folder, "trial"))).toBe(false);
    expect(await keysIn("live")).toEqual(["before", "after"]);
  });

  test("needs no consent after a kill or a failure, but only for the database that it wrote", async () => {
    const { run, restoreArguments, keysIn } = await openUsedDatabase();
    const restore = (env = {}) => run(restoreArguments("trial"), env);
    const trial = { TRIAL_DATABASE: "trial.db" };
    expect(await restore({ ...trial, CRASH: "1" })).toMatchObject({ output: "" });
    expect((await restore({ ...trial, FAIL: "1" })).output).toContain("a full disk");
    expect((await restore()).output).toContain("expected a state machine without data");
    expect(await restore(trial)).toEqual({ code: 0, output: expect.stringContaining("Start the") });
    expect(await keysIn("live")).toEqual(["before", "after"]);
  });

  test("saves the existing state in a backup that outlives the trial's directory", async () => {
    const { folder, restore, runRestore, keysIn } = await openUsedDatabase();
    const copy = copyIn(await runRestore("trial"));
    expect(await keysIn("trial")).toEqual(["before"]);
    rmSync(join(folder, "trial"), { recursive: true });
    await restore("undone", copy);
    expect(await keysIn("undone")).toEqual(["before", "after"]);
  });

  test("saves the data that was loaded into a database by hand, and asks only if it cannot", async () => {
    const { folder, restore, run, restoreArguments, keysIn } = await openUsedDatabase();
    {
      using database = new DatabaseSync(join(folder, "live.db"));
      database.exec("UPDATE raft SET stored_index = 0");
    }
    expect(await run(restoreArguments("trial"), { DAMAGED: "1" })).toMatchObject({ code: 1 });
    const { output } = await run(restoreArguments("trial"));
    expect(await keysIn("trial")).toEqual(["before"]);
    await restore("undone", copyIn(output));
    expect(await keysIn("undone")).toEqual(["before", "after"]);
  });

  test("saves the existing state also if the backup has a higher index", async () => {
    const { folder, restore, runRestore, start, save, keysIn } = await openUsedDatabase();
    const files = readdirSync(folder).filter((name) => name.startsWith("live.db"));
    for (const name of files) copyFileSync(join(folder, name), join(folder, `old-${name}`));
    const node = await start("live");
    await node.propose(documentOf("later"));
    await save();
    await node.stop();
    const output = await runRestore("new", { TRIAL_DATABASE: "old-live.db" });
    await restore("undone", copyIn(output));
    expect(await keysIn("undone")).toEqual(["before", "after"]);
  });

  test("saves the database of each node that has its own module", async () => {
    const { folder, run, restore, keysIn } = await openUsedDatabase();
    const peers = (await freePorts(2)).map((port, at) => ({
      id: at + 1,
      address: `127.0.0.1:${port}`,
    }));
    for (const { id, address } of peers) {
      mkdirSync(join(folder, `${id}`));
      for (const name of readdirSync(folder).filter((each) => /^(live\.db|machine)/.test(each)))
        copyFileSync(join(folder, name), join(folder, `${id}`, name));
      const config = {
        cluster: "shop",
        id,
        listen: address,
        peers,
        dataDir: `${id}/data`,
        stateMachine: "./machine.mjs",
      };
      writeFileSync(join(folder, `${id}/node.json`), JSON.stringify(config));
    }
    {
      using database = new DatabaseSync(join(folder, "2/live.db"));
      database.exec("DELETE FROM documents WHERE key = 'before'");
    }
    const configs = ["--config", "1/node.json", "2/node.json"];
    const { output } = await run(["restore", "backup.db", ...configs, "--accept-data-loss"]);
    const copies = output
      .split("\n")
      .filter((line) => line.includes("its copy"))
      .map(copyIn);
    const keys = [];
    for (const [at, copy] of copies.entries()) {
      await restore(`undone-${at}`, copy);
      keys.push(await keysIn(`undone-${at}`));
    }
    expect(keys, output).toEqual([["before", "after"], ["after"]]);
  });

  test("leaves a stopped node the log from which it rebuilds its replaced database", async () => {
    const { folder, restore, keysIn } = await openUsedDatabase();
    await restore("trial");
    for (const suffix of ["", "-wal", "-shm"])
      rmSync(join(folder, `live.db${suffix}`), { force: true });
    expect(await keysIn("live")).toEqual(["before", "after"]);
  });

  test("only warns if the existing state cannot be read", async () => {
    const { folder, runRestore, keysIn } = await openUsedDatabase();
    expect(await runRestore("new", { DAMAGED: "1" })).toMatch(
      /^warning: .*no copy was saved.*a damaged page/m,
    );
    expect(readdirSync(folder, { recursive: true }).join()).not.toContain("replaced");
    expect(await keysIn("new")).toEqual(["before"]);
  });

  test("changes nothing if no copy can be written, and falls back to the data directory", async () => {
    const { folder, run, runRestore, restoreArguments, keysIn, storedIndex } =
      await openUsedDatabase();
    const name = `replaced-${storedIndex}.backup`;
    // A directory in place of the file makes the write fail, even for root.
    for (const path of [`new.${name}`, `new/${name}`])
      mkdirSync(join(folder, `${path}.part`), { recursive: true });
    expect(await run([...restoreArguments("new"), "--accept-data-loss"])).toEqual({
      code: 1,
      output: expect.stringContaining("expected to save a copy"),
    });
    expect(await keysIn("live")).toEqual(["before", "after"]);
    rmSync(join(folder, "new"), { recursive: true });
    expect(copyIn(await runRestore("new"))).toBe(join(folder, "new", name));
  });

  testUnless(process.platform === "linux" ? undefined : "script(1) needs Linux")(
    "asks on a terminal, and writes nothing unless the answer is yes",
    async () => {
      const { folder, restore, restoreArguments, keysIn, storedIndex } = await openUsedDatabase();
      const line = [process.execPath, command, ...restoreArguments("new")].map(
        (word) => `'${word}'`,
      );
      const answer = async (text: string) => {
        const terminal = startChildProcess(
          "script",
          ["-qefc", line.join(" "), "/dev/null"],
          folder,
        );
        await expect.poll(() => terminal.output()).toContain("Replace that state? [y/N]");
        terminal.child.stdin!.write(text);
        return terminal.ended;
      };
      for (const text of ["\n", "no\n", "\u0004"]) expect(await answer(text)).toBe(1);
      expect(existsSync(join(folder, "new"))).toBe(false);
      expect(await keysIn("live")).toEqual(["before", "after"]);
      expect(await answer("y\n")).toBe(0);
      expect(await keysIn("new")).toEqual(["before"]);
      await restore("undone", `new.replaced-${storedIndex}.backup`);
      expect(await keysIn("undone")).toEqual(["before", "after"]);
    },
  );

  test("gives a node that refuses to start on the old cluster's database", async () => {
    const { runRestore, start, keysIn } = await openUsedDatabase();
    const output = await runRestore("trial", { TRIAL_DATABASE: "trial/documents.db" });
    expect(output).not.toContain("warning: this restore");
    await expect(start("trial")).rejects.toThrow("which may belong to another node");
    expect(await keysIn("live")).toEqual(["before", "after"]);
  });
});
