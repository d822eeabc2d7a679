/**
 * A program on the JSON API that only reads and writes, and logs in if `ETCDCTL_USER` is set. The
 * optional argument is the kind of finding whose bug is enabled.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { print } from "../../../test/support/command.ts";

const REQUEST_TIMEOUT_MS = 3000;
const INTERVAL_MS = 500;
const KEY = btoa("counters/visits");

const bug = process.argv[2];
const endpoints = (process.env["ETCD_ENDPOINTS"] ?? "").split(",");
const [name, password] = (process.env["ETCDCTL_USER"] ?? "").split(":");
let token: string | undefined;

async function call(path: string, request: object): Promise<{ token?: string }> {
  const response = await fetch(`http://${endpoints[0]}/v3/${path}`, {
    method: "POST",
    headers: { "grpc-metadata-hasleader": "true", ...(token && { authorization: token }) },
    body: JSON.stringify(request),
    signal: bug === "stuck-on-frozen-node" ? null : AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  const text = await response.text();
  if (response.status === 401 && bug !== "calls-not-resumed") token = undefined;
  if (!response.ok) throw new Error(text);
  return JSON.parse(text) as { token?: string };
}

for (;;) {
  try {
    if (name !== "") token ??= (await call("auth/authenticate", { name, password })).token;
    await call("kv/range", { key: KEY });
    await call("kv/put", { key: KEY, value: btoa(String(Date.now())) });
  } catch (error) {
    endpoints.push(endpoints.shift()!);
    if (bug === "busy-loop") continue;
    print(`retrying: ${(error as Error).message}`);
  }
  await sleep(INTERVAL_MS);
}
