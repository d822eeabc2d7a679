/** Tests that the playground starts a whole cluster after it was killed at any moment. */
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RecordedDirectory, checkKills, type FileCall } from "@raftarium/disk/testing";
import { hasFounders } from "@raftarium/server/data-dir/founders";
import { expect, test } from "vitest";
import { prepareClusterDirectory } from "../cluster-directory.ts";

const OPTIONS = {
  port: 0,
  portGiven: true,
  anyPorts: true,
  nodes: 2,
  leaseReads: false,
  prefer: null,
};

const start = (dataDir: string) =>
  prepareClusterDirectory({ ...OPTIONS, dataDir, freshDir: dataDir });

/** Omits the steps inside a node's directory, which the server's own tests interrupt. */
const isStep = ({ name, path }: FileCall): boolean =>
  /^(?:rename|rm|mkdir)$/.test(name) && !/\/|\.yaml\.new$/.test(path);

async function expectFounded(root: string): Promise<void> {
  const { dataDirOf, cleanUp } = await start(root);
  cleanUp();
  expect([1, 2].map(dataDirOf).map(hasFounders)).toEqual([true, true]);
}

/** Creates a cluster whose nodes have run. */
async function createUsedCluster(root: string): Promise<void> {
  const { dataDirOf, cleanUp } = await start(root);
  for (const id of [1, 2]) writeFileSync(join(dataDirOf(id), "incarnation"), "1\n");
  cleanUp();
}

test("a first start that is killed is completed by the next one", async () => {
  const run = async (root: string) => (await start(root)).cleanUp();
  expect(await checkKills({ run, verify: expectFounded }, isStep)).toBeGreaterThan(3);
});

test("a Start over that is killed leaves the old cluster or a new one, and the old data in one place", async () => {
  const count = await checkKills(
    {
      async prepare(root) {
        await createUsedCluster(root);
        // A recovery has dropped node 3, and left its files.
        for (const suffix of ["", ".yaml"])
          cpSync(join(root, `node-2${suffix}`), join(root, `node-3${suffix}`), { recursive: true });
      },
      async run(root) {
        const directory = await start(root);
        await directory.clear();
        directory.cleanUp();
      },
      async verify(root) {
        await expectFounded(root);
        const [old = ""] = globSync("aside-*", { cwd: root });
        expect(globSync("node-*/incarnation", { cwd: join(root, old) })).toHaveLength(3);
        expect(readdirSync(join(root, old))).toContain("members.json");
      },
    },
    isStep,
  );
  expect(count).toBeGreaterThan(8);
});

test("a Start over that cannot move a node's data leaves the directory as it was", async () => {
  const root = mkdtempSync(join(tmpdir(), "raftarium-cluster-directory-"));
  await createUsedCluster(root);
  const directory = await start(root);
  const before = readdirSync(root);
  using recorded = new RecordedDirectory(root);
  recorded.faults = {
    onCall: ({ name, path }) => (name === "rename" && path === "node-2" ? "EBUSY" : undefined),
  };
  await expect(directory.clear()).rejects.toThrow("EBUSY");
  expect(readdirSync(root)).toEqual(before);
});

/** Returns a cluster directory in which a killed Start over has moved `names`. */
async function interruptMove(names: readonly string[]) {
  const root = mkdtempSync(join(tmpdir(), "raftarium-cluster-directory-"));
  await createUsedCluster(root);
  const staging = join(root, ".aside.part");
  mkdirSync(staging);
  for (const name of names) renameSync(join(root, name), join(staging, name));
  return { root, staging, read: (name: string) => readFileSync(join(root, name), "utf8") };
}

test("a killed Start over is not undone over the files that an earlier release has written since", async () => {
  const { root, staging, read } = await interruptMove(["node-1", "node-1.yaml"]);
  cpSync(staging, root, { recursive: true });
  writeFileSync(join(root, "node-1/incarnation"), "2\n");
  await expectFounded(root);
  expect(["node-1/incarnation", "aside-1/node-1/incarnation"].map(read)).toEqual(["2\n", "1\n"]);
});

test("the undo of a killed Start over reunites the cluster, and overwrites no file of the user", async () => {
  const { root, staging, read } = await interruptMove(["node-1"]);
  writeFileSync(join(root, ".DS_Store"), "outer");
  writeFileSync(join(staging, ".DS_Store"), "inner");
  await expectFounded(root);
  expect([".DS_Store", "aside-1/.DS_Store"].map(read)).toEqual(["outer", "inner"]);
});
