/** Tests that the playground starts a whole cluster after it was killed at any moment. */
import { globSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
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
      prepare: createUsedCluster,
      async run(root) {
        const directory = await start(root);
        await directory.clear();
        directory.cleanUp();
      },
      async verify(root) {
        await expectFounded(root);
        const [old = ""] = globSync("aside-*", { cwd: root });
        expect(globSync("node-*/incarnation", { cwd: join(root, old) })).toHaveLength(2);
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
