/** Compares a node's CPU time for puts on one lease, by an ordinary user and by root. */
import { Metadata } from "@grpc/grpc-js";
import { bytesOf, prefixEnd } from "@raftarium/bytes";
import { callUnary } from "@raftarium/grpc";
import { Permission_Type } from "@raftarium/protocol/auth";
import { Auth, Lease } from "@raftarium/protocol/etcd";
import { fill } from "../fill.ts";
import { cpuTimeUs } from "../node-stats.ts";
import { formatRatio, ratioOf } from "../ratio.ts";
import { alternate, startSingleNode, type RowContext } from "./row.ts";

const PUTS = 20_000;
const ROUNDS = 8;
const PASSWORD = "benchmark";

export async function measureLeasePuts({ directory }: RowContext): Promise<string> {
  await using node = await startSingleNode(directory);
  const { client } = node;
  for (const name of ["root", "app"]) {
    await callUnary(client, Auth.method.userAdd, { name, password: PASSWORD });
    await callUnary(client, Auth.method.roleAdd, { name });
    await callUnary(client, Auth.method.userGrantRole, { user: name, role: name });
  }
  const key = bytesOf("app/");
  const perm = { permType: Permission_Type.READWRITE, key, rangeEnd: prefixEnd(key) };
  await callUnary(client, Auth.method.roleGrantPermission, { name: "app", perm });
  await callUnary(client, Auth.method.authEnable, {});

  const attachKeys = async (name: string): Promise<number> => {
    const login = await callUnary(client, Auth.method.authenticate, { name, password: PASSWORD });
    const metadata = new Metadata();
    metadata.set("token", login.token);
    const grant = await callUnary(client, Lease.method.leaseGrant, { TTL: 3600n }, { metadata });
    const beforeUs = cpuTimeUs(node.process!.pid);
    await fill(client, PUTS, (at) => `app/${grant.ID}/${at}`, { lease: grant.ID, metadata });
    return cpuTimeUs(node.process!.pid) - beforeUs;
  };
  const subjects = [() => attachKeys("app"), () => attachKeys("root")] as const;
  // The first round only warms up the node.
  await alternate(1, ...subjects);
  return `${formatRatio(ratioOf(...(await alternate(ROUNDS, ...subjects))))} times root's CPU time`;
}
