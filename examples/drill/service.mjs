/**
 * A service that registers its address in etcd under a lease, with a bug for `raftarium drill` to
 * find. `--fixed` enables the fix. It uses etcd's JSON API, so it needs no library.
 */
import { setTimeout as sleep } from "node:timers/promises";

const isFixed = process.argv.includes("--fixed");
const endpoints = (process.env.ETCD_ENDPOINTS ?? "127.0.0.1:7101").split(",");

/** Sends a request. After an error, the next request goes to the next endpoint. */
async function call(path, request) {
  try {
    const response = await fetch(`http://${endpoints[0]}/v3/${path}`, {
      method: "POST",
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(1500),
    });
    const body = await response.json();
    if (!response.ok || body.error) throw new Error((body.error ?? body).message);
    return body;
  } catch (error) {
    endpoints.push(endpoints.shift());
    throw error;
  }
}

async function register() {
  const { ID } = await call("lease/grant", { TTL: 5 });
  await call("kv/put", { key: btoa("services/orders/1"), value: btoa("10.0.0.1:8080"), lease: ID });
  console.log("registered services/orders/1");
  return ID;
}

let lease = null;
for (;;) {
  try {
    lease ??= await register();
    const { result } = await call("lease/keepalive", { ID: lease });
    // The bug: renewing an expired lease is not an error. The response only lacks a TTL.
    if (isFixed && !result.TTL) lease = null;
  } catch (error) {
    console.log(`retrying: ${error.message}`);
  }
  await sleep(1000);
}
